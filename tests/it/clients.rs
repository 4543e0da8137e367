//! The libraries for Python and TypeScript pass the cases of `proto/clients/cases` against nodes of
//! this build.

use std::path::Path;
use std::process::Command;

#[test]
fn the_client_libraries_pass_their_shared_cases() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let clients = Path::new(env!("CARGO_MANIFEST_DIR")).join("../proto/clients");
    let pytest = clients.join(".venv/bin/pytest");
    if !pytest.exists() {
        tests::missing_tool("proto/clients/.venv");
        return Ok(());
    }
    let slow = if tests::slow_tests_wanted() { "1" } else { "" };
    let output = Command::new(pytest)
        .arg(concat!("--programs=", env!("CARGO_BIN_EXE_programs")))
        .env("RUN_SLOW_TESTS", slow)
        .current_dir(clients)
        .output()?;
    let said = [output.stdout, output.stderr].concat();
    let said = String::from_utf8_lossy(&said);
    assert!(output.status.success(), "{said}");
    // A case is skipped only for a missing tool. Its line is `SKIPPED [count] file:line: tool`.
    for line in said.lines().filter(|line| line.starts_with("SKIPPED")) {
        tests::missing_tool(line.split_once(": ").map_or(line, |(_, tool)| tool));
    }
    Ok(())
}
