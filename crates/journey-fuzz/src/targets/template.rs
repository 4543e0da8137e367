//! Templates of contents, checked and rendered.

use std::collections::BTreeMap;

use journey_content::{Content, ContentSite, Variant};
use journey_expression::{CustomerScope, Derived, NoHistory, Scope};
use journey_model::{Catalog, Source, check};
use journey_types::{CatalogRevision, Channel, ContentVersion, CustomerId, Timestamp, Value};

use crate::target::{Target, outcome_of, shape_of};

/// The body of a message.
#[derive(Debug)]
pub(crate) struct Template;

const SEEDS: &[&str] = &[
    "Hi {{ customer.traits.name | default('there') }}, {{ input.total | money('EUR') }}",
    "{% if input.items %}{% for item in input.items %}{{ loop.index }}: {{ item.name | upper }}\n{% endfor %}{% else %}none{% endif %}",
    "{{ now | date }} {{ now | time }} {{ input.total | number(2) }} {{ local.hour }}",
    "{% set x = input.total * 2 %}{{ x ~ customer.id }}{# a remark #}{% raw %}{{ }}{% endraw %}",
];
const DICTIONARY: &[&str] = &[
    "{{ ",
    " }}",
    "{% ",
    " %}",
    "{%- ",
    "{# ",
    " #}",
    "for x in ",
    "endfor",
    "if ",
    "elif ",
    "else",
    "endif",
    "set x = ",
    "raw",
    "endraw",
    "macro f()",
    "endmacro",
    "include 'a'",
    " | default('')",
    " | date",
    " | time",
    " | number(99)",
    " | money('EUR')",
    " | round(3)",
    " | join(',')",
    " | length",
    " | tojson",
    " | replace('a', 'b')",
    "range(100000)",
    "input.items",
    "input.total",
    "customer.traits.name",
    "entry.properties.",
    "vars.",
    "loop.index",
    "~",
    " * ",
    " ** 99",
    "//",
    "[::-1]",
    "is defined",
    "not ",
    "9223372036854775807",
    "1e308",
    "'",
    "\"",
];

impl Target for Template {
    fn name(&self) -> &'static str {
        "template"
    }

    fn about(&self) -> &'static str {
        "templates of messages, checked and rendered"
    }

    fn seeds(&self) -> Vec<Vec<u8>> {
        SEEDS.iter().map(|text| text.as_bytes().to_vec()).collect()
    }

    fn dictionary(&self) -> &'static [&'static str] {
        DICTIONARY
    }

    fn run(&self, input: &[u8]) -> u64 {
        let body = String::from_utf8_lossy(input).into_owned();
        let channel: Channel = "email".parse().expect("a valid name");
        let variant = Variant {
            tone: None,
            stage: None,
            locale: None,
            fields: BTreeMap::from([("body".to_owned(), body.clone())]),
            request: None,
        };
        let variants = BTreeMap::from([(channel.clone(), vec![variant])]);
        let id = "fuzz".parse().expect("a valid id");
        let compiled = Content::compile(
            id,
            ContentVersion::new(1),
            variants,
            &ContentSite::default(),
        );
        let content = match compiled {
            Ok(content) => content,
            Err(problems) => {
                assert!(!problems.is_empty(), "a refusal without a reason");
                let shapes = problems.iter().map(|problem| {
                    let range = problem.range.clone();
                    assert!(body.get(range).is_some(), "a problem outside of the text");
                    shape_of(&problem.message)
                });
                return outcome_of(&shapes.take(4).collect::<Vec<String>>());
            }
        };
        match content.render(&channel, &scope(&traits(), &values())) {
            Ok(rendered) => outcome_of(&("rendered", rendered["body"].len().min(64))),
            Err(error) => {
                assert!(!error.reason.is_empty(), "a failure without a reason");
                outcome_of(&("failed", shape_of(&error.reason)))
            }
        }
    }
}

/// Checks files. If they are valid, loads them as a node does, and renders each content.
pub(super) fn check_and_render(sources: &[Source]) -> u64 {
    let report = check(sources, &Catalog::default());
    if !report.is_publishable() {
        assert!(!report.render().is_empty(), "a rejection without a reason");
        let last = report.diagnostics.last();
        return outcome_of(&last.map(|it| shape_of(&it.message)));
    }
    let documents = report.documents.into_iter().map(|it| it.published(1));
    let catalog = Catalog::build(CatalogRevision::new(1), &documents.collect::<Vec<_>>());
    let catalog = catalog.expect("a checked document loads");
    let (traits, values) = (traits(), values());
    let failures = catalog.contents.values().filter_map(|content| {
        let channel = content.variants.keys().next()?;
        let error = content.render(channel, &scope(&traits, &values)).err()?;
        Some(shape_of(&error.reason))
    });
    outcome_of(&failures.collect::<Vec<_>>().first())
}

fn traits() -> BTreeMap<String, Value> {
    BTreeMap::from([
        ("locale".to_owned(), Value::text("de-CH")),
        ("name".to_owned(), Value::text("Ann <3 \u{1f600}")),
    ])
}

fn values() -> BTreeMap<String, Value> {
    let item = |name: &str| Value::Map(BTreeMap::from([("name".to_owned(), Value::text(name))]));
    BTreeMap::from([
        ("items".to_owned(), Value::List(vec![item("a"), item("ß")])),
        ("total".to_owned(), Value::Double(1_234.565)),
    ])
}

fn scope<'s>(traits: &'s BTreeMap<String, Value>, input: &'s BTreeMap<String, Value>) -> Scope<'s> {
    static ID: std::sync::LazyLock<CustomerId> =
        std::sync::LazyLock::new(|| CustomerId::new("ann").expect("a valid id"));
    Scope {
        event: None,
        entry: None,
        input: Some(input),
        instance: None,
        vars: Some(input),
        customer: CustomerScope {
            id: &ID,
            traits,
            lifecycle: None,
            zone: "Europe/Zurich",
        },
        derived: Derived::nothing(),
        history: &NoHistory,
        journeys: &NoHistory,
        now: Timestamp::from_unix_ms(1_772_359_200_000),
    }
}
