//! The libraries for Python and TypeScript pass the cases of `proto/clients/cases` against nodes of
//! this build.

use std::path::Path;
use std::process::Command;

#[test]
fn the_client_libraries_pass_their_shared_cases() -> anyhow::Result<()> {
    let clients = Path::new(env!("CARGO_MANIFEST_DIR")).join("../proto/clients");
    let pytest = clients.join(".venv/bin/pytest");
    if !pytest.exists() {
        eprintln!("skipped: the tools of the client libraries; run `proto/clients/install`");
        return Ok(());
    }
    let output = Command::new(pytest)
        .arg(concat!("--programs=", env!("CARGO_BIN_EXE_programs")))
        .current_dir(clients)
        .output()?;
    let said = [output.stdout, output.stderr].concat();
    let said = String::from_utf8_lossy(&said);
    assert!(output.status.success(), "{said}");
    for line in said.lines().filter(|line| line.starts_with("SKIPPED")) {
        eprintln!("skipped: {line}");
    }
    Ok(())
}
