//! Tests setting global variables and reading them in documents.

use journey_types::{CatalogRevision, Timestamp, Value, WorkspaceId};

use super::{Context, ContextValue};
use crate::catalog::Catalog;
use crate::catalog::control::Instruction;
use crate::check::check;
use crate::diagnostic::Source;

const GLOBAL_VARIABLES: &str = "context:
  call_centre_wait: { type: text, default: short }
  storm: { type: bool, default: false }
  level: { type: int, default: 1 }
";

fn published(yaml: &str) -> Catalog {
    let report = check(&[Source::new("a.yaml", yaml)], &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    let documents = report.documents.into_iter();
    let documents: Vec<_> = documents.map(|document| document.published(1)).collect();
    Catalog::build(CatalogRevision::new(1), &documents).unwrap()
}

fn said(value: Value, until: Option<i64>) -> ContextValue {
    ContextValue {
        value,
        until: until.map(Timestamp::from_unix_ms),
        said: Instruction::new(Timestamp::from_unix_ms(5), "ops"),
    }
}

#[test]
fn a_value_applies_until_it_expires() {
    let mut context = Context::clone(&published(GLOBAL_VARIABLES).context);
    let values = [
        ("call_centre_wait", said(Value::text("long"), Some(1_000))),
        ("storm", said(Value::Null, None)),
        // Set while the variable had a different type.
        ("level", said(Value::text("high"), None)),
    ];
    for (name, value) in values {
        let (text, _) = value.to_document();
        assert_eq!(ContextValue::read(&text).unwrap(), value);
        context.set_value(name, 1, value).unwrap();
    }
    let shop = WorkspaceId::new("the shop").unwrap();
    let storm = said(Value::Bool(true), Some(500));
    let id = Context::value_id("storm", Some(&shop));
    context.set_value(&id, 2, storm).unwrap();
    assert_eq!(context.n_updates(), 5);
    let at_of = |unix_ms, workspace| {
        let (facts, ends_at) = context.at(Timestamp::from_unix_ms(unix_ms), workspace);
        let facts: Vec<String> = facts.into_values().map(|value| value.to_string()).collect();
        (facts.join(" "), ends_at.map(Timestamp::unix_ms))
    };
    let at = |unix_ms| at_of(unix_ms, None);
    let in_shop = at_of(499, Some(&shop));
    assert_eq!(in_shop, (r#""long" 1 true"#.to_owned(), Some(500)));
    assert_eq!(at_of(500, Some(&shop)), at(500));
    assert_eq!(at(999), (r#""long" 1 false"#.to_owned(), Some(1_000)));
    assert_eq!(at(1_000), (r#""short" 1 false"#.to_owned(), None));
}

/// The output of `check` for a document, against a published catalog.
fn told(yaml: &str, published: &Catalog) -> String {
    check(&[Source::new("b.yaml", yaml)], published).render()
}

#[test]
fn conditions_read_only_declared_variables_and_block_their_removal() {
    let journey = "journey: a
entry: [{ event: e, where: context.storm }]
steps: { s: { delay: 1d } }
";
    let both = published(&format!("{GLOBAL_VARIABLES}---\n{journey}"));
    let misspelt = journey.replace("storm", "strom");
    assert!(told(&misspelt, &both).contains("did you mean `storm`?"));
    assert!(told(journey, &Catalog::default()).contains("no `context` document declares `storm`"));
    let without = "context: { level: { type: int, default: 1 } }";
    assert!(
        told(without, &both).contains("`a` reads `context.storm`, which is no longer declared")
    );
    let wrong = "context: { level: { type: int, default: high } }";
    assert!(told(wrong, &both).contains("int is expected, found text"));
    let qualify = journey.replace("event: e, where", "qualify");
    assert!(told(&qualify, &both).contains("evaluated continuously for every customer"));
}
