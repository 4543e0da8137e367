//! Email providers: presets, the SES API, OAuth, receipts and `connector test`. The counterparts
//! are Python libraries, so `providers/scenario.py` has the steps.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::Stdio;

use anyhow::Context as _;
use tests::{free_address, has_tool, tool};

use crate::world::World;

#[tokio::test]
async fn providers_send_and_report_receipts() -> anyhow::Result<()> {
    for package in ["aiosmtpd", "moto", "sendgrid", "standardwebhooks"] {
        if !has_tool(package, "python3", &["-c", &format!("import {package}")]) {
            return Ok(());
        }
    }
    let directory = tempfile::tempdir()?;
    let mut script = tool("python3")
        .arg("-B")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("it/mail/providers/scenario.py"))
        .arg(directory.path())
        .arg(env!("CARGO_BIN_EXE_programs"))
        .arg(free_address()?)
        .env("no_proxy", "*")
        .env("AWS_EC2_METADATA_DISABLED", "true")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    // If the node does not start, the script ends because its input is closed.
    let mut input = script.stdin.take().context("no input")?;
    let mut output = BufReader::new(script.stdout.take().context("no output")?);
    let mut config = String::new();
    output.read_line(&mut config)?;
    let world = World::start_in(directory, &["--config", config.trim()]).await?;
    writeln!(input, "{} {}", world.node.address(), world.node.http())?;
    assert!(script.wait()?.success(), "{:#?}", world.node.warnings());
    assert_eq!(world.node.errors(), Vec::<String>::new());
    // Each of the five providers' webhooks has rejected requests, and has warned once.
    let mut warnings = world.node.warnings();
    warnings.retain(|line| line.contains("receipt request rejected"));
    assert_eq!(warnings.len(), 5, "{warnings:#?}");
    let log = world.node.log_lines().concat();
    assert!(!log.contains("the-password") && !log.contains("token-1"));
    Ok(())
}
