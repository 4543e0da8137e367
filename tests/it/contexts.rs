//! Clusters by name, and the completion of commands, as people use them in their shells.

use std::path::Path;
use std::process::Command;

use tests::ClosedPort;

use crate::world::{World, programs};

/// `journeyctl` with a configuration directory of its own.
fn ctl(home: &Path, environment: &[(&str, &str)], arguments: &[&str]) -> (i32, String) {
    let output = programs()
        .command("journeyctl")
        .args(arguments)
        .env("XDG_CONFIG_HOME", home)
        .envs(environment.iter().copied())
        .output()
        .unwrap();
    let said = [output.stdout, output.stderr].concat();
    (
        output.status.code().unwrap(),
        String::from_utf8(said).unwrap(),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_is_named_once_and_used_from_then_on() -> anyhow::Result<()> {
    let world = World::start().await?;
    let (home, address) = (world.directory.path(), world.node.address());
    let closed = ClosedPort::bind()?;
    let closed_url = format!("http://{}", closed.address());
    let nobody = closed_url.as_str();
    let fine = |arguments: &[&str]| {
        let (code, said) = ctl(home, &[], arguments);
        assert_eq!(code, 0, "{arguments:?}: {said}");
        said
    };
    fine(&["config", "set-context", "test", "--address", nobody]);
    fine(&["config", "set-context", "shop", "--address", address]);
    fine(&["config", "set-context", "shop", "--workspace", "shop"]);
    let (code, said) = ctl(home, &[], &["config", "current-context"]);
    assert_eq!(code, 1, "{said}");
    fine(&["--context", "shop", "journey", "list"]);
    fine(&["config", "use-context", "shop"]);
    assert_eq!(fine(&["config", "current-context"]), "shop\n");
    fine(&["journey", "list"]);
    let listed = fine(&["config", "get-contexts"]);
    let marked = listed.lines().find(|line| line.starts_with('*')).unwrap();
    assert!(
        marked.contains(address) && marked.ends_with("shop"),
        "{listed}"
    );

    // What is closer to the command goes first.
    let elsewhere = [("JOURNEYCTL_ADDRESS", nobody)];
    assert_eq!(ctl(home, &elsewhere, &["journey", "list"]).0, 1);
    let named = ["--context", "shop", "journey", "list"];
    assert_eq!(ctl(home, &elsewhere, &named).0, 0);
    assert_eq!(
        ctl(
            home,
            &[("JOURNEYCTL_CONTEXT", "test")],
            &["journey", "list"]
        )
        .0,
        1
    );

    let (code, said) = ctl(home, &[], &["--context", "shpo", "journey", "list"]);
    assert_eq!(code, 1);
    assert!(said.contains("there are shop, test"), "{said}");
    fine(&["config", "delete-context", "shop"]);
    assert_eq!(ctl(home, &[], &["config", "current-context"]).0, 1);
    Ok(())
}

/// Asks bash itself what it would complete.
#[test]
fn a_shell_completes_commands_and_flags() {
    for (program, typed, expected) in [
        ("journeyctl", "journey pub", "publish"),
        ("journeyctl", "--cont", "--context"),
        ("journeyd", "start --data", "--data-dir"),
    ] {
        let script = |shell: &str| {
            let mut command = programs().command(program);
            let output = command.args(["completion", shell]).output().unwrap();
            assert!(output.status.success());
            String::from_utf8(output.stdout).unwrap()
        };
        for shell in ["zsh", "fish"] {
            // The script for fish names flags without their dashes.
            let name = expected.trim_start_matches('-');
            assert!(script(shell).contains(name), "{program} {shell}");
        }
        let words: Vec<&str> = std::iter::once(program).chain(typed.split(' ')).collect();
        let asked = format!(
            "{}\nCOMP_WORDS=({})\nCOMP_CWORD={}\n_{program} {program} {} {}\necho \"${{COMPREPLY[@]}}\"",
            script("bash"),
            words.join(" "),
            words.len() - 1,
            words[words.len() - 1],
            words[words.len() - 2],
        );
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), asked).unwrap();
        let output = Command::new("bash").arg(file.path()).output().unwrap();
        let said = String::from_utf8_lossy(&output.stdout);
        assert_eq!(said.trim(), expected, "{program} {typed}: {output:?}");
    }
}
