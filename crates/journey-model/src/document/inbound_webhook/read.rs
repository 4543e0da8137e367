//! Reads an `inbound_webhook` document.

use std::collections::BTreeMap;

use journey_expression::Position;

use super::{InboundWebhook, Rule, embedded_test};
use crate::document::owners;
use crate::limits::WEBHOOK_EXPRESSIONS_MAX;
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::{Entry, Node};

/// Reads `inbound_webhook: id` with `events` and `tests`.
pub(crate) fn read_inbound_webhook(
    reader: &mut Reader<'_, '_>,
    root: &Node,
) -> Option<InboundWebhook> {
    let n_errors = reader.problems.n_errors();
    let mut fields = Fields::of(root, "an inbound webhook", reader.problems)?;
    let id = fields.require("inbound_webhook", reader.problems);
    let events = fields.require("events", reader.problems);
    let tests = fields.take("tests");
    owners::check(reader, &mut fields);
    fields.finish(reader.problems);
    let id = id.and_then(|node| reader.id(node));
    let rules = events.map_or_else(Vec::new, |node| read_rules(reader, node));
    let test_nodes = tests.map_or(&[][..], |node| reader.items(node, "tests"));
    let tests = test_nodes.iter();
    let tests = tests.filter_map(|node| embedded_test::read(reader, node));
    let webhook = InboundWebhook {
        tests: tests.collect(),
        id: id?,
        rules,
    };
    if reader.known.is_new && reader.problems.n_errors() == n_errors {
        warn_of_failing_tests(reader, &webhook, test_nodes);
    }
    Some(webhook)
}

fn read_rules(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<Rule> {
    let items = reader.items(node, "rules").iter();
    let rules: Vec<Rule> = items.filter_map(|item| read_rule(reader, item)).collect();
    let n_of = |it: &Rule| it.condition.iter().len() + it.fields.len() + it.properties.len();
    let n_expressions: usize = rules.iter().map(n_of).sum();
    if n_expressions > WEBHOOK_EXPRESSIONS_MAX {
        let message = format!(
            "the rules have {n_expressions} expressions, at most {WEBHOOK_EXPRESSIONS_MAX} are allowed"
        );
        let advice = "map only the properties that your journeys use";
        reader.problems.error(node.span.clone(), message, advice);
    }
    rules
}

/// Leaves out the fields that have errors. An error rejects the whole document.
fn read_rule(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Rule> {
    let mut fields = Fields::of(node, "an item of `events`", reader.problems)?;
    let condition = fields.take("where");
    let customer_fields = ["customer_id", "anonymous_id"];
    fields.needs_any_of(&customer_fields);
    let mut names = customer_fields.into_iter();
    if !names.any(|name| fields.has_typo_of(name)) {
        let message = "an item of `events` needs one of `customer_id` and `anonymous_id`";
        let advice = "add the customer, such as `customer_id: body.user_id`";
        reader.problems.error(fields.span(), message, advice);
    }
    let nodes = [
        ("name", fields.require("name", reader.problems)),
        ("id", fields.require("id", reader.problems)),
        ("customer_id", fields.take("customer_id")),
        ("anonymous_id", fields.take("anonymous_id")),
        ("occurred_at", fields.take("occurred_at")),
    ];
    let properties = fields.take("properties");
    fields.finish(reader.problems);

    let site = ExpressionSite::at(Position::InboundWebhook);
    let mut rule = Rule {
        condition: condition.and_then(|node| reader.condition(node, site)),
        fields: BTreeMap::new(),
        properties: BTreeMap::new(),
    };
    for (name, node) in nodes {
        let expression = node.and_then(|it| reader.expression(it, site, "an expression, as text,"));
        rule.fields.extend(expression.map(|it| (name, it)));
    }
    if let Some(node) = properties {
        for Entry { key, value } in Fields::of(node, "`properties`", reader.problems)?.rest() {
            let source = reader.value_source(value, site);
            rule.properties
                .extend(source.map(|it| (key.text.clone(), it)));
        }
    }
    Some(rule)
}

/// These tests need no simulation, so every check runs them.
fn warn_of_failing_tests(reader: &mut Reader<'_, '_>, webhook: &InboundWebhook, nodes: &[Node]) {
    for (test, node) in webhook.tests.iter().zip(nodes) {
        let (differences, _) = test.run(webhook, &reader.known.schemas);
        if let Some(first) = differences.first() {
            let message = format!("the test `{}` fails: {first}", test.name);
            let advice = "`journeyctl journey test` shows the details";
            let name = node.entries().iter().find(|it| it.key.text == "name");
            let span = name.map_or(&node.span, |it| &it.value.span);
            reader.problems.warning(span.clone(), message, advice);
        }
    }
}
