//! The examples in the help are valid command lines.

use clap::{CommandFactory as _, Parser as _};

use super::Arguments;

#[test]
fn every_command_has_examples_that_parse() {
    let root = Arguments::command();
    for command in root.get_subcommands().chain([&root]) {
        let name = command.get_name();
        let help = command.get_after_help().map(ToString::to_string);
        let help = help.unwrap_or_default();
        let examples: Vec<&str> = help
            .lines()
            .filter_map(|line| line.strip_prefix("  "))
            .filter(|line| !line.starts_with('#'))
            .collect();
        assert!(!examples.is_empty(), "`{name}` has no examples");
        for example in examples {
            assert!(example.contains(name), "`{example}` is not `{name}`");
            let words = example.split(' ').take_while(|word| *word != ">");
            if let Err(error) = Arguments::try_parse_from(words) {
                panic!("`{example}` does not parse: {error}");
            }
        }
    }
}
