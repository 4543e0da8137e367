//! Files that are there and cannot be read: each program says which, and why, and what it was
//! doing.
//!
//! Whoever runs the tests as root may read everything, so the permission cases run as another user
//! then.

use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Output, Stdio};

use crate::world::{FREE_PORTS, programs, write_file};

/// `nobody`, on every Linux.
const ANOTHER_USER: u32 = 65_534;

/// Arguments of a program, `{}` for the test's directory, and what standard error must hold.
type Case = (&'static [&'static str], &'static [&'static str]);

/// In the directory: `shut.yaml` and `shut/`, which nobody else may read.
const FORBIDDEN: &[Case] = &[
    (
        &["journeyctl", "journey", "check", "{}/shut.yaml"],
        &["reading {}/shut.yaml: Permission denied"],
    ),
    (
        &["journeyctl", "journey", "check", "{}/shut/a.yaml"],
        &["reading {}/shut/a.yaml: Permission denied"],
    ),
    (
        &["journeyctl", "journey", "check", "{}/shut"],
        &["listing {}/shut: Permission denied"],
    ),
    (
        &["journeyctl", "ingest", "{}/shut.yaml"],
        &["opening {}/shut.yaml: Permission denied"],
    ),
    (
        &["journeyctl", "ingest", "/dev/null", "--map", "{}/shut.yaml"],
        &["reading the map {}/shut.yaml: Permission denied"],
    ),
    (
        &[
            "journeyctl",
            "simulate",
            "--journeys",
            "{}/shut.yaml",
            "--events",
            "/dev/null",
        ],
        &["reading {}/shut.yaml: Permission denied"],
    ),
    (
        &["journeyd", "start", "--config", "{}/shut.yaml"],
        &["cannot read the configuration file {}/shut.yaml: Permission denied"],
    ),
    (
        &[
            "journeyd",
            "start",
            "--config",
            "{}/open.toml",
            "--data-dir",
            "{}/shut/data",
        ],
        &["creating the directory {}/shut/data: Permission denied"],
    ),
    (
        &[
            "journeyd",
            "start",
            "--config",
            "{}/secret.toml",
            "--data-dir",
            "{}/mine",
        ],
        &["secret-file", "{}/shut.yaml", "Permission denied"],
    ),
];

fn directory() -> anyhow::Result<tempfile::TempDir> {
    let directory = tempfile::tempdir()?;
    let path = directory.path();
    std::fs::create_dir(path.join("shut"))?;
    std::fs::create_dir(path.join("mine"))?;
    let inside = write_file(path, "shut/a.yaml", "journey: a\n")?;
    let shut = write_file(path, "shut.yaml", "journey: a\n")?;
    write_file(path, "open.toml", "")?;
    let connector = "[connectors.crm]\nkind = \"webhook\"\nurl = \"https://example.com/\"\nchannels = [\"push\"]\n";
    write_file(
        path,
        "secret.toml",
        &format!("{connector}secret-file = \"{shut}\"\n"),
    )?;
    for (path, mode) in [
        (path, 0o755),
        (&path.join("mine"), 0o777),
        (Path::new(&inside), 0o000),
        (Path::new(&shut), 0o000),
        (&path.join("shut"), 0o000),
    ] {
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode))?;
    }
    Ok(directory)
}

/// Runs a program to its end, as another user where this one may read everything; `None` where it
/// cannot be.
fn run(directory: &Path, arguments: &[&str], as_another: bool) -> anyhow::Result<Option<Output>> {
    let (program, arguments) = arguments.split_first().unwrap_or((&"", &[]));
    let place = directory.display().to_string();
    let mut command = programs().command(program);
    command
        .args(
            arguments
                .iter()
                .map(|argument| argument.replace("{}", &place)),
        )
        .env("JOURNEYCTL_ADDRESS", "http://127.0.0.1:1")
        .envs(FREE_PORTS.iter().copied())
        .current_dir("/")
        .stdin(Stdio::null());
    if as_another {
        command.uid(ANOTHER_USER).gid(ANOTHER_USER);
    }
    match command.output() {
        Err(error) if as_another && error.kind() == std::io::ErrorKind::PermissionDenied => {
            tests::skip("the user `nobody` cannot run the programs; run the tests without root");
            Ok(None)
        }
        output => Ok(Some(output?)),
    }
}

fn expect(directory: &Path, cases: &[Case], as_another: bool) -> anyhow::Result<()> {
    let place = directory.display().to_string();
    for (arguments, expected) in cases {
        let Some(output) = run(directory, arguments, as_another)? else {
            return Ok(());
        };
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(
            matches!(output.status.code(), Some(1 | 2)),
            "{arguments:?}: {output:?}"
        );
        for part in *expected {
            let part = part.replace("{}", &place);
            assert!(
                said.contains(&part),
                "{part:?} is missing for {arguments:?} in\n{said}"
            );
        }
        assert!(said.matches("os error").count() <= 1, "told twice: {said}");
        assert!(!said.contains("panicked"), "{said}");
    }
    Ok(())
}

#[test]
fn a_file_without_read_permission_is_named_with_the_reason() -> anyhow::Result<()> {
    let directory = directory()?;
    let is_root = std::fs::metadata(directory.path())?.uid() == 0;
    expect(directory.path(), FORBIDDEN, is_root)
}
