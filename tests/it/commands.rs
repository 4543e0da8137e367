//! Every command and RPC has a test; the lists in `commands/` are checked against the programs.

mod access;
mod analytics;
mod cluster;
mod customers;
mod delivery;
mod journeys;
mod load;

use std::collections::BTreeSet;

use crate::world::programs;

/// Each command or RPC of all groups, and the test that shows it.
fn shown_by() -> impl Iterator<Item = &'static (&'static str, &'static str)> {
    [
        access::SHOWN_BY,
        analytics::SHOWN_BY,
        cluster::SHOWN_BY,
        customers::SHOWN_BY,
        delivery::SHOWN_BY,
        journeys::SHOWN_BY,
        load::SHOWN_BY,
    ]
    .into_iter()
    .flatten()
}

fn help(program: &str, words: &[&str]) -> String {
    let output = programs()
        .command(program)
        .args(words)
        .arg("--help")
        .output()
        .expect("the programs are built with the tests");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Subcommands of a help text, under "Commands:" or a heading such as "Cluster commands:".
fn subcommands(help: &str) -> Vec<String> {
    help.split("\n\n")
        .filter_map(|section| section.split_once('\n'))
        .filter(|(heading, _)| heading.to_lowercase().ends_with("commands:"))
        .flat_map(|(_, rows)| rows.lines())
        .take_while(|line| line.starts_with("  "))
        .filter_map(|line| line.split_whitespace().next())
        .filter(|word| *word != "help")
        .map(str::to_owned)
        .collect()
}

#[test]
fn every_command_has_a_test() {
    let mut found = BTreeSet::new();
    for program in ["journeyd", "journeyctl", "loadtest"] {
        let mut open = vec![Vec::new()];
        while let Some(path) = open.pop() {
            let path: Vec<String> = path;
            let words: Vec<&str> = path.iter().map(String::as_str).collect();
            let inner = subcommands(&help(program, &words));
            if inner.is_empty() {
                assert!(!path.is_empty(), "{program} --help lists no commands");
                found.insert(format!("{program} {}", path.join(" ")));
            }
            open.extend(inner.into_iter().map(|verb| [&path[..], &[verb]].concat()));
        }
    }
    let shown: BTreeSet<String> = shown_by()
        .map(|(command, _)| (*command).to_owned())
        .filter(|command| command.starts_with("journey") || command.starts_with("loadtest"))
        .collect();
    assert_eq!(
        found, shown,
        "the lists in tests/it/commands/ and the programs differ"
    );
}

#[test]
fn every_test_of_the_list_exists() {
    let directory = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("it");
    for (command, test) in shown_by() {
        // `journeyd start` alone is shown by every test with a node.
        let Some((module, name)) = test.split_once("::") else {
            assert_eq!(*command, "journeyd start");
            continue;
        };
        let text = std::fs::read_to_string(directory.join(format!("{module}.rs"))).unwrap();
        assert!(
            text.contains(&format!("fn {name}(")),
            "{command} names {test}, which is not there"
        );
    }
}

#[test]
fn every_rpc_has_a_test() {
    let proto = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../proto/journey/v1");
    let mut found = BTreeSet::new();
    for file in std::fs::read_dir(proto).unwrap() {
        let text = std::fs::read_to_string(file.unwrap().path()).unwrap();
        let mut service = "";
        for line in text.lines() {
            let words: Vec<&str> = line
                .split([' ', '('])
                .filter(|word| !word.is_empty())
                .collect();
            match words.as_slice() {
                ["service", name, ..] => service = name,
                ["rpc", name, ..] => {
                    found.insert(format!("{service}/{name}"));
                }
                _ => {}
            }
        }
    }
    let shown: BTreeSet<String> = shown_by()
        .map(|(command, _)| (*command).to_owned())
        .filter(|command| command.contains("Service/"))
        .collect();
    assert_eq!(
        found, shown,
        "the lists in tests/it/commands/ and the services differ"
    );
}
