//! What programs, scripts and files of earlier releases rely on is there still.
//! `tests/surface/<release>/` says what that is; `WRITE_SURFACE=<release>` writes it down for the
//! release at hand.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Output;

use tests::{Ctl, NodeProcess};

use crate::world::programs;

/// Releases whose surface is kept.
const RELEASES: &[&str] = &["0.1.0", "0.2.0"];

/// Released commands that are hidden aliases, which no help lists.
const COMMAND_ALIASES: &[&str] = &["journeyctl discover credit", "journeyctl journey obstacles"];

/// Released flags that are hidden aliases, each with the flag that the help lists.
const FLAG_ALIASES: &[(&str, &str)] = &[
    ("--anew", "--force"),
    ("--everybody", "--all"),
    ("--noted", "--checkpoint"),
    ("--refuse", "--deny"),
    ("--said-by", "--requested-by"),
];

fn directory(release: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("surface");
    directory.join(release)
}

/// Holds what there is against what each release had.
pub(crate) fn check(file: &str, found: &BTreeSet<String>) {
    if let Some(release) = std::env::var_os("WRITE_SURFACE") {
        let lines = found.iter().fold(String::new(), |mut lines, line| {
            writeln!(lines, "{line}").unwrap();
            lines
        });
        let directory = directory(release.to_str().unwrap());
        std::fs::create_dir_all(&directory).unwrap();
        std::fs::write(directory.join(file), lines).unwrap();
    }
    for release in RELEASES {
        let had = std::fs::read_to_string(directory(release).join(file)).unwrap();
        let gone: Vec<&str> = had.lines().filter(|line| !found.contains(*line)).collect();
        assert!(!had.is_empty());
        assert!(
            gone.is_empty(),
            "programs written for {release} use what is gone or has changed:\n{}",
            gone.join("\n")
        );
    }
}

/// Every message field, enum value and call of the public API, as its statement in the `.proto`
/// files.
fn api() -> BTreeSet<String> {
    let proto = Path::new(env!("CARGO_MANIFEST_DIR")).join("../proto/journey/v1");
    let mut found = BTreeSet::new();
    for file in std::fs::read_dir(proto).unwrap() {
        let text = std::fs::read_to_string(file.unwrap().path()).unwrap();
        let code = text.lines().map(|line| line.split("//").next().unwrap());
        let code: Vec<&str> = code.collect();
        let mut scopes: Vec<String> = Vec::new();
        let mut statement = String::new();
        for letter in code.join(" ").chars() {
            if !matches!(letter, '{' | '}' | ';') {
                statement.push(letter);
                continue;
            }
            let words: Vec<&str> = statement.split_whitespace().collect();
            let said = words.join(" ");
            let is_declared = matches!(words.first(), Some(&("rpc" | "option" | "reserved")));
            match letter {
                // Which of several a field belongs to is no matter to who reads it.
                '{' if words.first() == Some(&"oneof") => scopes.push(String::new()),
                '{' if words.first() == Some(&"rpc") => {
                    found.insert(format!("{}: {said}", scopes.concat()));
                    scopes.push(String::new());
                }
                '{' => scopes.push(format!("{} ", words.last().unwrap_or(&""))),
                '}' => {
                    scopes.pop();
                }
                _ if scopes.is_empty() || (is_declared && words[0] != "rpc") || said.is_empty() => {
                }
                _ => {
                    found.insert(format!("{}: {said}", scopes.concat()));
                }
            }
            statement.clear();
        }
    }
    found
}

/// Runs the command `path` with `flags` and `--help`.
fn help(path: &[String], flags: &[&str]) -> Output {
    let mut command = programs().command(&path[0]);
    command.args(&path[1..]).args(flags).arg("--help");
    command.output().unwrap()
}

/// Every command with every flag: those in the help, and the hidden aliases that the program
/// accepts.
fn commands() -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut open = vec![vec!["journeyctl".to_owned()], vec!["journeyd".to_owned()]];
    for alias in COMMAND_ALIASES {
        open.push(alias.split(' ').map(str::to_owned).collect());
    }
    while let Some(path) = open.pop() {
        let name = path.join(" ");
        let output = help(&path, &[]);
        assert!(output.status.success(), "{name} --help: {output:?}");
        let text = String::from_utf8(output.stdout).unwrap();
        found.insert(name.clone());
        let mut is_command = false;
        for line in text.lines() {
            let word = line.split_whitespace().next().unwrap_or_default();
            if !line.starts_with(' ') {
                is_command = line.to_lowercase().ends_with("commands:");
            } else if is_command && line.starts_with("  ") && !line.starts_with("   ") {
                if word != "help" {
                    open.push([&path[..], &[word.to_owned()]].concat());
                }
            } else if word.starts_with('-') && !is_command {
                let flags = line
                    .split([' ', ',', '='])
                    .filter(|it| it.starts_with("--"));
                found.extend(flags.map(|flag| format!("{name} {flag}")));
            }
        }
        for &(alias, flag) in FLAG_ALIASES {
            // Both spellings print the help, or report the same missing value. An unknown flag
            // gets a different error.
            if found.contains(&format!("{name} {flag}"))
                && help(&path, &[alias]) == help(&path, &[flag])
            {
                found.insert(format!("{name} {alias}"));
            }
        }
    }
    found
}

#[test]
fn the_api_of_every_release_is_there_still() {
    check("api.txt", &api());
}

#[test]
fn the_commands_and_flags_of_every_release_are_there_still() {
    check("commands.txt", &commands());
}

#[test]
fn journeys_of_every_release_are_the_same_journeys_still() -> anyhow::Result<()> {
    for release in RELEASES {
        let hashes = std::fs::read_to_string(directory(release).join("hashes.txt"))?;
        let ctl = Ctl::new(&programs(), "http://127.0.0.1:1");
        let mut n_checked = 0;
        for file in std::fs::read_dir(directory(release).join("journeys"))? {
            let path = file?.path();
            let checked = ctl.json(&["journey", "check", path.to_str().unwrap()])?;
            for document in checked["documents"].as_array().unwrap() {
                let (id, hash) = (&document["id"], &document["hash"]);
                let line = format!("{} {}", id.as_str().unwrap(), hash.as_str().unwrap());
                assert!(hashes.lines().any(|known| known == line), "{line}");
                n_checked += 1;
            }
        }
        assert_eq!(n_checked, hashes.lines().count());
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_starts_with_the_configuration_of_every_release() -> anyhow::Result<()> {
    for release in RELEASES {
        let config = directory(release).join("node.toml");
        let data = tempfile::tempdir()?;
        let arguments = ["--partitions", "2", "--config", config.to_str().unwrap()];
        let node = NodeProcess::start(&programs(), &data.path().join("data"), &arguments)?;
        journey_client::Client::connect(node.address()).await?;
    }
    Ok(())
}
