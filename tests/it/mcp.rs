//! `journeyctl mcp` on a real node. `mcp/agent.js` drives it with the official TypeScript client,
//! and runs the protocol's conformance suite.

use serde_json::json;
use tests::{NodeProcess, has_tool, tool};

use crate::world::programs;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/it/mcp/agent.js");

#[test]
fn an_agent_reads_and_publishes_only_approved_canaries() -> anyhow::Result<()> {
    let probe = "require.resolve('@modelcontextprotocol/conformance/package.json')";
    if !has_tool("@modelcontextprotocol/conformance", "node", &["-e", probe]) {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let token = directory.path().join("admin.token");
    std::fs::write(&token, "the-admin-token-of-the-mcp-test")?;
    let secured =
        programs().with_environment("JOURNEY__AUTH__ADMIN_TOKEN_FILE", &token.to_string_lossy());
    let data = directory.path().join("data");
    let node = NodeProcess::start(&secured, &data, &["--partitions", "2"])?;

    let journeyctl = programs().command("journeyctl");
    let words = std::iter::once(journeyctl.get_program()).chain(journeyctl.get_args());
    let words: Vec<_> = words.map(|it| it.to_string_lossy()).collect();
    let status = tool("node")
        .arg(SCRIPT)
        .arg(json!({ "journeyctl": words, "address": node.address() }).to_string())
        .current_dir(directory.path())
        .status()?;
    let log = node.log().join("\n");
    assert!(
        status.success(),
        "the script failed; the node's log:\n{log}"
    );
    Ok(())
}
