//! Serves the console of a running node, so that you can work on pages without building the node.
//!
//! `cargo run -p journey-console --example serve -- 127.0.0.1:7701 127.0.0.1:7790`

#![expect(clippy::print_stdout, reason = "prints the console's URL")]

use anyhow::Context as _;
use journey_console::{Console, ConsoleOptions};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let mut arguments = std::env::args().skip(1);
    let api_address = arguments
        .next()
        .context("usage: serve API_ADDRESS LISTEN_ADDRESS")?;
    let listen = arguments.next().context("the listen address is missing")?;
    let console = Console::new(&ConsoleOptions {
        api_address,
        dialer: journey_client::Dialer::default(),
        asks_for_token: false,
        session_key: [7; 16],
        is_demo: false,
        memory: journey_transport::MemoryPool::default(),
        public_url: None,
        sign_in: journey_console::SignInOptions::default(),
    })?;
    let listener = tokio::net::TcpListener::bind(&listen).await?;
    println!("http://{listen}{}", console.open_path(None));
    axum::serve(listener, console.router()).await?;
    Ok(())
}
