//! The language reference names every field and function, and states the limits of the code.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::{blocks, checked, page, prose_of, root};

/// The pages of the language reference.
const PAGES: [&str; 11] = [
    "docs/reference/language.md",
    "docs/reference/triggers.md",
    "docs/reference/steps.md",
    "docs/reference/expressions.md",
    "docs/reference/content.md",
    "docs/reference/segments.md",
    "docs/reference/schemas.md",
    "docs/reference/policies.md",
    "docs/reference/journey-tests.md",
    "docs/reference/limits.md",
    "docs/reference/events.md",
];
const LIMITS_PAGE: &str = "docs/reference/limits.md";

/// A name that nothing has, in every place where there could be one: `check` then says what there
/// is.
const PROBES: &str = r#"
journey: probe
qqqqqq: 1
entry: [ { event: e, qqqqqq: 1 } ]
reentry: { again: qqqqqq, on_conflict: qqqqqq, qqqqqq: 1 }
goals: [ { id: g, event: e, qqqqqq: 1 } ]
exit: [ { event: e, qqqqqq: 1 } ]
steps:
  none: { title: x }
  message: { message: { content: c, channels: [push], await: qqqqqq, qqqqqq: 1 }, timeout: { qqqqqq: 1 }, qqqqqq: 1 }
  call: { call: { worker: q, qqqqqq: 1 } }
  task: { task: { queue: q, qqqqqq: 1 } }
  delay_for: { delay: { for: 1d, window: { days: [mon], qqqqqq: 1 }, qqqqqq: 1 } }
  delay_until: { delay: { until: now, qqqqqq: 1 } }
  delay_until_local: { delay: { until_local: "09:00", qqqqqq: 1 } }
  wait:
    wait_until:
      - { event: e, since: qqqqqq, qqqqqq: 1 }
      - { when: customer.id == "a", qqqqqq: 1 }
      - { after: 1d, qqqqqq: 1 }
      - { at: now, qqqqqq: 1 }
      - { qqqqqq: 1 }
  split: { split: [ { qqqqqq: 1 } ] }
  update: { update: { qqqqqq.x: 1 } }
  emit: { emit: { event: e, qqqqqq: 1 } }
  names: { update: { vars.a: qqqqqq, vars.b: customer.qqqqqq, vars.c: instance.qqqqqq, vars.d: entry.qqqqqq, vars.e: local.qqqqqq } }
  calls: { update: { vars.a: "history.qqqqqq('e')", vars.b: "journeys.qqqqqq('probe')" } }
tests:
  - { qqqqqq: 1 }
  - name: x
    customer: { qqqqqq: 1 }
    given: [ { at: 0s, event: e, qqqqqq: 1 }, { at: 0s, outcome: { step: call, qqqqqq: 1 } } ]
    expect: { state: qqqqqq, qqqqqq: 1 }
---
content: probe
variants:
  - { channel: push, qqqqqq: 1 }
---
content: filters
variants:
  - { channel: push, title: "{{ 1 | qqqqqq }}", subject: "{{ 1 is qqqqqq }}", body: "{{ qqqqqq }}" }
---
schema: probe
events: { e: { x: qqqqqq } }
qqqqqq: 1
---
map: probe
format: { delimiter: ",", header: true, qqqqqq: 1 }
customer_id: { column: 1, qqqqqq: 1 }
occurred_at: { column: 2, qqqqqq: 1 }
name: purchase
id: "{line}"
properties: { x: { column: 3, type: qqqqqq }, y: { column: 4, type: time, qqqqqq: 1 } }
qqqqqq: 1
"#;

/// The names in backticks where a text says what there is.
fn offered(text: &str) -> impl Iterator<Item = &str> {
    const BEFORE: [&str; 3] = [": expected ", "it has ", "add one of "];
    let after = BEFORE
        .into_iter()
        .filter_map(|mark| Some(text.split_once(mark)?.1));
    let expected = text
        .split_once(" is expected here")
        .map(|(expected, _)| expected);
    let quoted = after
        .chain(expected)
        .chain(text.strip_prefix("expected "))
        .flat_map(|part| part.split('`').skip(1).step_by(2));
    let is_name = |name: &&str| name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    quoted.filter(is_name)
}

/// Words of code on the page: in blocks and between backticks.
fn code_of(name: &str, page: &str) -> BTreeSet<String> {
    let blocks = blocks(name, page);
    let inline = prose_of(page).flat_map(|prose| prose.split('`').skip(1).step_by(2));
    let code = blocks.iter().map(|block| block.text.as_str()).chain(inline);
    let words =
        code.flat_map(|code| code.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_')));
    words.map(str::to_owned).collect()
}

/// The texts in quotes between two marks of a source file.
fn quoted_in(file: &str, from: &str, to: &str) -> anyhow::Result<Vec<String>> {
    let source = std::fs::read_to_string(root().join("crates/journey-model/src").join(file))?;
    let rest = source.split(from).nth(1);
    let part = rest.and_then(|rest| rest.split(to).next());
    let part = part.unwrap_or_else(|| panic!("`{from}` is not in {file} any more"));
    Ok(part
        .split('"')
        .skip(1)
        .step_by(2)
        .map(str::to_owned)
        .collect())
}

#[test]
fn everything_that_the_language_has_is_named() -> anyhow::Result<()> {
    let mut named = BTreeSet::new();
    for name in PAGES {
        named.extend(code_of(name, &page(name)?));
    }
    let told = checked("probe.yaml", PROBES).diagnostics;
    let texts = told
        .iter()
        .flat_map(|one| [Some(&one.message), one.suggestion.as_ref()]);
    let texts: Vec<&String> = texts.flatten().collect();
    let mut names: BTreeSet<&str> = texts.iter().flat_map(|text| offered(text)).collect();
    for expected in [
        "wait_until",
        "match_key",
        "escalate",
        "join",
        "mapping",
        "absent",
        "preheader",
    ] {
        assert!(
            names.contains(expected),
            "`check` offers no `{expected}`: {texts:#?}"
        );
    }
    let functions = [
        quoted_in("expression/lower/calls.rs", "const SIGNATURES", "];")?,
        quoted_in("expression/lower/calls.rs", "const MACROS", "];")?,
    ]
    .concat();
    assert!(functions.len() > 30, "{functions:?}");
    names.extend(functions.iter().map(String::as_str));
    let missing: Vec<&&str> = names
        .iter()
        .filter(|name| !named.contains(**name))
        .collect();
    assert!(missing.is_empty(), "the reference omits {missing:?}");
    Ok(())
}

/// Rows of the page's table with the constant of each.
const LIMITS: [(&str, &str, &str); 27] = [
    (
        "Steps in a journey",
        "journey-model/src/limits.rs",
        "STEPS_PER_JOURNEY_MAX",
    ),
    (
        "Items in a list of triggers, branches, arms, goals and so on",
        "journey-model/src/limits.rs",
        "RULES_PER_LIST_MAX",
    ),
    (
        "Running instances per customer",
        "journey-types/src/limits.rs",
        "INSTANCES_PER_CUSTOMER_MAX",
    ),
    (
        "Variables of an instance",
        "journey-types/src/limits.rs",
        "VARS_SIZE_BYTES_MAX",
    ),
    (
        "State of a customer, including all instances",
        "journey-types/src/limits.rs",
        "CUSTOMER_STATE_SIZE_BYTES_MAX",
    ),
    (
        "Input of a call or task",
        "journey-customer/src/limits.rs",
        "INPUT_SIZE_BYTES_MAX",
    ),
    (
        "Depth of events that raise events",
        "journey-types/src/limits.rs",
        "EMIT_DEPTH_MAX",
    ),
    (
        "Document or step id",
        "journey-types/src/limits.rs",
        "AUTHORED_ID_SIZE_BYTES_MAX",
    ),
    (
        "Event name",
        "journey-types/src/limits.rs",
        "EVENT_NAME_SIZE_BYTES_MAX",
    ),
    (
        "Instance key",
        "journey-customer/src/limits.rs",
        "KEY_SIZE_BYTES_MAX",
    ),
    (
        "Title, owner or reason",
        "journey-model/src/limits.rs",
        "LINE_SIZE_BYTES_MAX",
    ),
    (
        "Expression source",
        "journey-model/src/expression/limits.rs",
        "SOURCE_SIZE_BYTES_MAX",
    ),
    (
        "Nodes in an expression",
        "journey-model/src/expression/limits.rs",
        "NODES_MAX",
    ),
    (
        "Items in a list value",
        "journey-model/src/expression/limits.rs",
        "LIST_ITEMS_MAX",
    ),
    (
        "Nesting depth of `all`, `map` and other macros",
        "journey-model/src/expression/limits.rs",
        "COMPREHENSION_DEPTH_MAX",
    ),
    (
        "Template source",
        "journey-model/src/content/limits.rs",
        "TEMPLATE_SIZE_BYTES_MAX",
    ),
    (
        "Rendered field",
        "journey-model/src/content/limits.rs",
        "FIELD_SIZE_BYTES_MAX",
    ),
    (
        "Rendered message",
        "journey-model/src/content/limits.rs",
        "MESSAGE_SIZE_BYTES_MAX",
    ),
    (
        "Size of a file, and of all files in one publish",
        "journey-model/src/limits.rs",
        "SOURCE_SIZE_BYTES_MAX",
    ),
    (
        "Nesting depth of an expression",
        "journey-model/src/expression/limits.rs",
        "NODE_DEPTH_MAX",
    ),
    (
        "Evaluation cost",
        "journey-model/src/expression/limits.rs",
        "STEPS_MAX",
    ),
    (
        "Compiled `matches` pattern",
        "journey-model/src/expression/limits.rs",
        "PATTERN_SIZE_BYTES_MAX",
    ),
    (
        "One template tag",
        "journey-model/src/content/limits.rs",
        "TAG_SIZE_BYTES_MAX",
    ),
    (
        "Rendering cost",
        "journey-model/src/content/limits.rs",
        "FUEL",
    ),
    (
        "YAML values in a file",
        "journey-model/src/limits.rs",
        "YAML_NODES_MAX",
    ),
    (
        "Raised events queued in one turn",
        "journey-customer/src/limits.rs",
        "RAISED_EVENTS_MAX",
    ),
    (
        "Properties of an event",
        "journey-types/src/limits.rs",
        "PROPERTIES_SIZE_BYTES_MAX",
    ),
];

/// A constant such as `4 * 1024` as the page writes it.
fn shown(constant: &str, value: &str) -> Option<String> {
    let factors = value
        .split('*')
        .map(|factor| factor.trim().replace('_', "").parse::<u64>().ok());
    let value: u64 = factors.collect::<Option<Vec<u64>>>()?.into_iter().product();
    let is_size = constant.contains("SIZE_BYTES");
    Some(match value {
        _ if is_size && value.is_multiple_of(1024 * 1024) => format!("{} MiB", value / 1024 / 1024),
        _ if is_size && value.is_multiple_of(1024) => format!("{} KiB", value / 1024),
        _ if is_size => format!("{value} bytes"),
        1_000.. => format!("{},{:03}", value / 1_000, value % 1_000),
        _ => value.to_string(),
    })
}

#[test]
fn limits_are_those_of_the_code() -> anyhow::Result<()> {
    let page = page(LIMITS_PAGE)?;
    let mut wrong = String::new();
    for (row, file, constant) in LIMITS {
        let source = std::fs::read_to_string(root().join("crates").join(file))?;
        let line = source.split(&format!("const {constant}: ")).nth(1);
        let value = line.and_then(|line| line.split(" = ").nth(1)?.split(';').next());
        let value = value.and_then(|value| shown(constant, value));
        let told = page.split(&format!("\n| {row} | ")).nth(1);
        let told = told.and_then(|told| told.split(" |").next());
        let is_told = told
            .zip(value.as_deref())
            .is_some_and(|(told, value)| told.starts_with(value));
        if !is_told {
            writeln!(
                wrong,
                "{row}: the page says {told:?}, {constant} of {file} is {value:?}"
            )?;
        }
    }
    assert!(wrong.is_empty(), "\n{wrong}");
    Ok(())
}
