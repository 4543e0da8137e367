//! The programs in the API guide equal the files in `tests/documents`, and they run if their
//! packages are installed.

use tests::{has_tool, tool};

use super::{Block, blocks, page};
use crate::world::World;

const PAGE: &str = "docs/data/api.md";

/// A client with what runs it.
struct Client {
    file: &'static str,
    /// The word after its fence.
    language: &'static str,
    program: &'static str,
    /// Ends with 0 where everything that it needs is there.
    probe: [&'static str; 2],
    needs: &'static str,
}

const CLIENTS: [Client; 2] = [
    Client {
        file: "first_client.py",
        language: "python",
        program: "python3",
        probe: ["-c", "import grpc, grpc_reflection"],
        needs: "python3 with grpcio and grpcio-reflection",
    },
    Client {
        file: "first_client.js",
        language: "js",
        program: "node",
        probe: [
            "-e",
            "require('@grpc/grpc-js'); require('grpc-js-reflection-client')",
        ],
        needs: "node with @grpc/grpc-js, @grpc/proto-loader and grpc-js-reflection-client",
    },
];

fn block<'b>(blocks: &'b [Block], words: &str) -> &'b str {
    let found = blocks.iter().find(|block| block.words == words);
    &found
        .unwrap_or_else(|| panic!("{PAGE} has no `{words}`"))
        .text
}

#[tokio::test]
async fn the_first_clients_print_what_the_page_says() -> anyhow::Result<()> {
    let blocks = blocks(PAGE, &page(PAGE)?);
    for Client {
        file,
        language,
        program,
        probe,
        needs,
    } in CLIENTS
    {
        let path = format!("tests/documents/{file}");
        assert_eq!(
            block(&blocks, language),
            page(&path)?,
            "{PAGE} shows {path}"
        );
        if !has_tool(needs, program, &probe) {
            continue;
        }
        let world = World::with_journeys(block(&blocks, "yaml")).await?;
        let address = world.node.address().trim_start_matches("http://");
        let output = tool("timeout")
            .args(["60", program])
            .arg(super::root().join(&path))
            .arg(address)
            .output()?;
        let said = String::from_utf8_lossy(&output.stdout);
        assert_eq!(said, block(&blocks, "text"), "{path}: {output:?}");
    }
    Ok(())
}
