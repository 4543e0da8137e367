//! The help lists every command, and its examples are valid command lines.

use std::ffi::OsString;

use clap::{Command, CommandFactory as _};

use super::GROUPS;
use crate::arguments::Arguments;

/// Splits an example into arguments as a shell does, up to the first redirection.
fn words(example: &str) -> Vec<OsString> {
    let mut words = vec![String::new()];
    let mut quote = None;
    for character in example.chars() {
        match (quote, character) {
            (None, '<' | '>') => break,
            (None, ' ') => words.push(String::new()),
            (None, '\'' | '"') => quote = Some(character),
            _ if quote == Some(character) => quote = None,
            _ => words.last_mut().unwrap().push(character),
        }
    }
    assert_eq!(quote, None, "unclosed quote in `{example}`");
    words.retain(|word| !word.is_empty());
    words.into_iter().map(OsString::from).collect()
}

/// Checks the examples of `command`, which is invoked as `path`, and of all its subcommands.
fn check_examples(command: &Command, path: &str) {
    let help = command.get_after_help().map(ToString::to_string);
    let help = help.unwrap_or_default();
    let examples: Vec<&str> = help
        .lines()
        .skip_while(|line| *line != "Examples:")
        .skip(1)
        .map_while(|line| line.strip_prefix("  "))
        .filter(|line| !line.starts_with('#'))
        .collect();
    assert!(!examples.is_empty(), "`{path}` has no examples");
    for example in examples {
        assert!(example.starts_with(path), "`{example}` is not `{path}`");
        if let Err(error) = Arguments::read(words(example)) {
            panic!("`{example}` does not parse: {error}");
        }
    }
    for subcommand in command.get_subcommands() {
        check_examples(subcommand, &format!("{path} {}", subcommand.get_name()));
    }
}

#[test]
fn every_command_has_examples_that_parse() {
    check_examples(&Arguments::command(), "journeyctl");
}

#[test]
fn every_visible_command_is_in_exactly_one_group() {
    let root = Arguments::command();
    let mut visible: Vec<&str> = root
        .get_subcommands()
        .filter(|command| !command.is_hide_set())
        .map(Command::get_name)
        .collect();
    let mut grouped: Vec<&str> = GROUPS
        .iter()
        .flat_map(|(_, names)| names.iter().copied())
        .collect();
    visible.sort_unstable();
    grouped.sort_unstable();
    assert_eq!(grouped, visible);
}

#[test]
fn the_help_has_groups_and_a_heading_for_global_options() {
    let help = |line: &str| Arguments::read(words(line)).unwrap_err().to_string();
    let root = help("journeyctl --help");
    assert!(root.contains("\nJourney commands:\n  journey  "), "{root}");
    for text in [root, help("journeyctl journey pause --help")] {
        let (own, global) = text.split_once("\nGlobal options:\n").unwrap();
        assert!(!own.contains("--address"), "{text}");
        assert!(global.contains("--address <ADDRESS>"), "{text}");
        assert!(global.contains("--output <OUTPUT>"), "{text}");
        assert!(!global.contains("--timers"), "{text}");
    }
}
