//! Translates templates, and renders the results for one customer.

use journey_content::{ContentSite, fixture};
use journey_expression::fixture::Fixture;
use journey_types::Value;
use proptest::prelude::*;

use crate::limits::SOURCE_SIZE_BYTES_MAX;
use crate::{Dialect, MigrateError, Translation, detect, is_valid, translate};

fn translated(source: &str) -> Translation {
    translate(source, detect(source).unwrap_or(Dialect::Liquid), false).unwrap()
}

/// The customer is Ada, 36, who has signed up for the plan `gold`.
fn rendered(source: &str, field: &str) -> String {
    let translation = translated(source);
    assert!(translation.problems.is_empty(), "{source}: {translation:?}");
    let item = |name, price| {
        let fields = [("name", Value::text(name)), ("price", Value::Double(price))];
        Value::Map(fields.map(|(key, value)| (key.to_owned(), value)).into())
    };
    let mut customer = Fixture::new();
    let traits = [
        ("name", Value::text("Ada <b>King")),
        ("zero", Value::Int(0)),
        ("loyalty_tier", Value::text("gold")),
        ("home_city", Value::text("Oslo")),
        ("zip_code", Value::text("0150")),
        ("attributes", item("pro", 25.0)),
        ("nothing", Value::text("")),
        ("vip", Value::Bool(false)),
        (
            "cart",
            Value::List(vec![item("tea", 10.1), item("cup", 2.2)]),
        ),
    ];
    customer
        .traits
        .extend(traits.map(|(key, value)| (key.to_owned(), value)));
    let content = fixture::compile(
        "push",
        &[(field, &translation.text)],
        &ContentSite::default(),
    );
    let fields = content
        .unwrap()
        .render(&fixture::channel("push"), &customer.scope());
    let fields = fields.unwrap_or_else(|error| panic!("{}: {}", translation.text, error.reason));
    fields.into_values().collect()
}

/// Each line of the table is `TEMPLATE => RESULT`.
#[test]
fn each_dialect_is_detected_and_keeps_its_meaning() {
    for case in include_str!("results.txt").lines() {
        let (source, expected) = case.split_once(" => ").unwrap();
        assert_eq!(rendered(source, "body"), expected, "{source}");
    }
    for own in [
        "Hello {you}",
        "{{ customer.id }}",
        "{{ customer.traits.a | nonsense }}",
        "|**a**|Name|**c**|",
    ] {
        assert_eq!(detect(own), None, "{own}");
    }
}

#[test]
fn common_cases_stay_readable() {
    let source = "{% if customer.vip -%}\n  {{ customer.first_name | default: 'you' }}\n{%- endif %} {% unsubscribe_url %}";
    let expected = "{% if customer.traits.vip is truthy %}\n  {{- customer.traits.first_name | text(\"you\") }}\n{%- endif %} {{ unsubscribe_url }}";
    assert_eq!(translated(source).text, expected);
    assert!(translated("{{ coupon }}").notes[0].contains("the trait `coupon`"));
}

#[test]
fn the_authors_html_stays_html_and_data_is_escaped() {
    let source = r#"<p>{% assign rule = "<hr>" %}{{ rule }}{{ customer.name }}{{ customer.name | escape }}</p>"#;
    assert_eq!(
        rendered(source, "html"),
        "<p><hr>Ada &lt;b&gt;KingAda &lt;b&gt;King</p>"
    );
}

#[test]
fn untranslated_parts_are_listed_with_their_line_and_fail_the_check() {
    let deep = [
        "{% if a %}".repeat(5_000),
        format!("{{{{ {} }}}}", "a[".repeat(400)),
        format!("{{% {} %}}", "liquid ".repeat(5_000)),
        format!("{{{{ a {} }}}}", "| truncate: 5 ".repeat(60)),
    ];
    let cases = include_str!("untranslated.txt");
    for case in cases.lines().chain(deep.iter().map(String::as_str)) {
        let translation = translated(&format!("Hello\n\n{case}"));
        assert_eq!(
            translation.problems.first().map(|it| it.line),
            Some(3),
            "{case}"
        );
        assert!(!is_valid(&translation.text), "{case}");
    }
    let large = translate(
        &"a".repeat(SOURCE_SIZE_BYTES_MAX + 1),
        Dialect::Liquid,
        false,
    );
    assert!(matches!(large, Err(MigrateError::LargeTemplate)));
}

proptest! {
    #[test]
    fn a_result_is_valid_unless_it_has_problems(
        source in r#"(\{\{|\}\}|\{%|%\}|\{#|#\}|\*\||\|\*|\$\{|[-{}|:.,"'\\ \né1a(\[]|if |endif|for a in |raw|end|\{\{a\}\})*"#,
    ) {
        for dialect in [Dialect::Liquid, Dialect::Braze, Dialect::Mailchimp, Dialect::Klaviyo, Dialect::Listmonk] {
            let translation = translate(&source, dialect, false).unwrap();
            prop_assert_eq!(is_valid(&translation.text), translation.problems.is_empty());
        }
    }
}
