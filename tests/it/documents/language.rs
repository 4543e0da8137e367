//! The language reference names every field and function.

use std::collections::BTreeSet;

use super::{blocks, checked, page, prose_of, root};

/// The pages of the language reference.
const PAGES: [&str; 8] = [
    "docs/language/language.md",
    "docs/language/triggers.md",
    "docs/language/steps.md",
    "docs/language/expressions.md",
    "docs/language/content.md",
    "docs/language/policies.md",
    "docs/journeys/testing.md",
    "docs/data/import.md",
];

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
    let source = std::fs::read_to_string(root().join("crates/journey-expression/src").join(file))?;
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
        quoted_in("lower/calls.rs", "const SIGNATURES", "];")?,
        quoted_in("lower/calls.rs", "const MACROS", "];")?,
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
