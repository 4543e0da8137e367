//! Every command and every RPC occurs in a test.

use std::path::Path;

use crate::world::programs;

/// The directories of the tests. A page of the manual may name a command that no test runs.
const TESTS: [&str; 5] = [
    "tests/it",
    "tests/alone",
    "tests/src",
    "tests/transcripts",
    "cluster/stories",
];

/// The words of the files at a path in the repository, separated by single spaces.
fn words_in(path: &Path) -> anyhow::Result<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path);
    if path.is_dir() {
        return path.read_dir()?.map(|it| words_in(&it?.path())).collect();
    }
    let text = String::from_utf8_lossy(&std::fs::read(path)?).into_owned();
    let words = text.split(|c: char| !c.is_alphanumeric() && !"-_".contains(c));
    let words = words.filter(|it| !it.is_empty());
    Ok(words.flat_map(|it| [it, " "]).collect())
}

/// The commands below `path` that have no subcommands, according to `--help`.
fn leaf_commands(program: &str, path: &[&str]) -> Vec<String> {
    let output = programs()
        .command(program)
        .args(path)
        .arg("--help")
        .output();
    let help = String::from_utf8(output.unwrap().stdout).unwrap();
    let leaves: Vec<String> = help
        .split("\n\n")
        .filter_map(|section| section.split_once('\n'))
        .filter(|(heading, _)| heading.to_lowercase().ends_with("commands:"))
        .flat_map(|(_, rows)| rows.lines())
        .filter_map(|row| row.split_whitespace().next())
        .filter(|word| *word != "help")
        .flat_map(|word| leaf_commands(program, &[path, &[word]].concat()))
        .collect();
    if leaves.is_empty() {
        assert!(!path.is_empty(), "{program} --help lists no commands");
        return vec![path.join(" ")];
    }
    leaves
}

fn words_of_tests() -> anyhow::Result<String> {
    TESTS.iter().map(|it| words_in(it.as_ref())).collect()
}

#[test]
fn every_command_occurs_in_a_test() -> anyhow::Result<()> {
    let words = words_of_tests()?;
    for program in ["journeyd", "journeyctl", "loadtest"] {
        let mut missing = leaf_commands(program, &[]);
        missing.retain(|command| !words.contains(&format!(" {command} ")));
        assert!(missing.is_empty(), "no test runs {program} {missing:?}");
    }
    Ok(())
}

/// The command line counts as a caller, because each of its commands has a test.
#[test]
fn every_rpc_occurs_in_a_test_or_in_the_command_line() -> anyhow::Result<()> {
    let callers = words_of_tests()? + &words_in("crates/journey-cli/src".as_ref())?;
    let callers = callers.to_lowercase().replace('_', "");
    let proto = words_in("proto/journey/v1".as_ref())?;
    let methods = proto.split(" rpc ").skip(1);
    let mut missing: Vec<&str> = methods.filter_map(|it| it.split(' ').next()).collect();
    assert!(missing.contains(&"Ingest"), "no RPCs were found");
    // The tests of the privacy page reach this one through HTTP.
    missing.retain(|method| *method != "GetOwnView");
    missing.retain(|method| !callers.contains(&format!(" {} ", method.to_lowercase())));
    assert!(missing.is_empty(), "no test calls {missing:?}");
    Ok(())
}
