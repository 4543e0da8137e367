//! Every kind of connector passes the same suite, and messages fall back between them. The
//! counterparts are Python libraries, so `conformance/suite.py` has the steps.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::Context as _;
use journey_delivery::{KINDS, Kind};
use journey_test_env::real_data;
use tests::{free_address, has_tool, tool};

use crate::world::World;

/// The Python packages that the fixtures import.
const PACKAGES: &str =
    "aiosmtpd, firebase_admin, moto, sendgrid, standardwebhooks, twilio, openapi_core";

fn scripts() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("it/conformance")
}

/// The suite sends messages. `text_scoring.rs` tests the kind that takes only calls.
fn message_kinds() -> impl Iterator<Item = &'static Kind> {
    KINDS.iter().copied().filter(|it| it.takes_messages)
}

#[test]
fn every_kind_has_a_fixture_and_a_line_in_the_reference() -> anyhow::Result<()> {
    let page = std::fs::read_to_string(scripts().join("../../../docs/channels/delivery.md"))?;
    for kind in KINDS {
        let fixture = scripts().join(format!("kind_{}.py", kind.name.replace('-', "_")));
        let is_covered = fixture.is_file() || !kind.takes_messages;
        assert!(is_covered, "write {}", fixture.display());
        let row = format!("| `{}` |", kind.name);
        assert!(page.contains(&row), "add {row} to delivery.md");
    }
    Ok(())
}

#[tokio::test]
async fn every_kind_passes_the_suite() -> anyhow::Result<()> {
    let probe = format!("import {PACKAGES}");
    if !has_tool("the providers' libraries", "python3", &["-c", &probe])
        || !has_tool("http_ece", "node", &["-e", "require('http_ece')"])
    {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let openapi = real_data("provider_apis/twilio_api_v2010.json.gz");
    let mut script = tool("python3")
        .arg("-B")
        .arg(scripts().join("suite.py"))
        .arg(directory.path())
        .arg(free_address()?)
        .args(message_kinds().map(|it| it.name))
        .envs(openapi.map(|path| ("TWILIO_OPENAPI", path)))
        .env("PYTHONPATH", scripts().join("../mail/providers"))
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
    let programs = env!("CARGO_BIN_EXE_programs");
    let (address, http) = (world.node.address(), world.node.http());
    writeln!(input, "{address}\n{http}\n{programs}")?;
    assert!(script.wait()?.success(), "{:#?}", world.node.warnings());
    assert_eq!(world.node.errors(), Vec::<String>::new());
    let mut warnings = world.node.warnings();
    warnings.retain(|line| line.contains("the provider rejects the sender"));
    for kind in message_kinds() {
        let connector = format!("{}_strict", kind.name.replace('-', "_"));
        let is_logged = warnings.iter().any(|line| line.contains(&connector));
        assert!(is_logged, "{connector}: {warnings:#?}");
    }
    let mut warnings = world.node.warnings();
    warnings.retain(|line| line.contains("the provider drops messages"));
    let is_logged_once = warnings.len() == 1 && warnings[0].contains("30034");
    assert!(is_logged_once, "{warnings:#?}");
    let mut with_address = world.node.log_lines();
    with_address.retain(|line| line.contains("@shop.example") || line.contains("+1415"));
    assert_eq!(with_address, Vec::<String>::new());
    Ok(())
}
