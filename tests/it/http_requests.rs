//! The samples in `cluster/integrations` on a real node. `http_requests/samples.py` plays Slack, a CRM
//! and a model, and compares the node's requests with those of `slack-sdk` and `openai`.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;

use anyhow::Context as _;
use serde_json::json;
use tests::{has_tool, tool};
use tokio::task::block_in_place;

use crate::world::{World, programs};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/it/http_requests/samples.py");

#[tokio::test(flavor = "multi_thread")]
async fn the_samples_send_what_the_providers_clients_send() -> anyhow::Result<()> {
    let probe = "import importlib.metadata as it; it.version('openai'); it.version('slack_sdk')";
    if !has_tool("openai and slack-sdk", "python3", &["-c", probe]) {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let mut script = tool("python3")
        .arg(SCRIPT)
        .arg(directory.path())
        .env("no_proxy", "127.0.0.1")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let mut config = String::new();
    let stdout = script.stdout.take().context("the script has no output")?;
    block_in_place(|| BufReader::new(stdout).read_line(&mut config))?;
    let url = "https://links.shop.example";
    let world =
        World::start_in(directory, &["--config", config.trim(), "--public-url", url]).await?;

    let journeyctl = programs().command("journeyctl");
    let words = [journeyctl.get_program()].into_iter();
    let words = words.chain(journeyctl.get_args());
    let words: Vec<_> = words.map(|it| it.to_string_lossy()).collect();
    let node = json!({ "journeyctl": words, "address": world.node.address() });
    let stdin = script.stdin.as_mut().context("the script has no input")?;
    writeln!(stdin, "{node}")?;
    let status = block_in_place(|| script.wait())?;
    let log = world.node.log().join("\n");
    assert!(
        status.success(),
        "the script failed; the node's log:\n{log}"
    );
    assert!(!log.contains("s3cret"), "{log}");
    Ok(())
}
