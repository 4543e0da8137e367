//! Parsing of valid and invalid commands.

use super::{ConsoleCommand, NodeAction, parse};

#[test]
fn orders_name_a_verb_and_a_node() {
    let order = |action, name: &str| {
        let name = name.to_owned();
        Ok(Some(ConsoleCommand { action, name }))
    };
    assert_eq!(parse("kill n2"), order(NodeAction::Kill, "n2"));
    assert_eq!(parse("  start   n3 "), order(NodeAction::Start, "n3"));
    assert_eq!(parse("stop n1"), order(NodeAction::Stop, "n1"));
    assert_eq!(parse(" "), Ok(None));
}

#[test]
fn what_is_no_order_is_answered_with_what_is() {
    for line in ["help", "kill", "kill n1 n2", "restart n1"] {
        let said = parse(line).unwrap_err();
        assert!(said.contains("`start n2`"), "{line}: {said}");
    }
}
