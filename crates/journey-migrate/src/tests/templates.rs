//! Translates templates, and renders the results for one customer.

use journey_content::{Brand, ContentSite, fixture};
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
    let item = |name: &str, price| {
        let image = Value::text(format!("{name}.png"));
        let fields = [
            ("name", Value::text(name)),
            ("price", Value::Double(price)),
            ("image", image),
        ];
        Value::Map(fields.map(|(key, value)| (key.to_owned(), value)).into())
    };
    let home = [("first_name", "Ada <b>"), ("city", "Leeds"), ("zip", "LS1")];
    let home = home.map(|(key, text)| (key.to_owned(), Value::text(text)));
    let mut customer = Fixture::new();
    let traits = [
        ("name", Value::text("Ada <b>King")),
        ("home", Value::Map(home.into())),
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
    let brand = Brand {
        name: Some("Corner shop".to_owned()),
        address: Some("1 High Street".to_owned()),
        currency: Some("EUR".to_owned()),
        ..Brand::default()
    };
    let fields = content
        .unwrap()
        .with_brand(&brand)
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
    let own_shop = "{% for shop in customer.shops %}{{ shop.name | default: 'a gift_card' }}";
    assert_eq!(detect(own_shop), Some(Dialect::Liquid));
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
fn an_address_is_a_paragraph_of_escaped_lines() {
    let source = "<td>{{ customer.home | format_address }}</td>";
    assert_eq!(
        rendered(source, "html"),
        "<td><p>Ada &lt;b&gt;<br>Leeds LS1</p></td>"
    );
}

#[test]
fn a_listmonk_template_becomes_a_layout() {
    let source = r#"{{ template "content" . }}<a href="{{ UnsubscribeURL }}">{{ L.T "email.unsub" }}</a>
<a
href="{{ MessageURL }}">View</a>"#;
    let translation = translated(source);
    let layout = "{{ content }}<a href=\"{{ unsubscribe_url }}\">{{ labels.unsubscribe }}</a>\n\n";
    assert_eq!(
        (&*translation.text, translation.problems.len()),
        (layout, 0)
    );
    let with_trait = translated(&format!("{source}\n{{{{ .Subscriber.Name }}}}"));
    assert_eq!(with_trait.problems[0].line, 4);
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
        for dialect in [Dialect::Liquid, Dialect::Braze, Dialect::Shopify, Dialect::Mailchimp, Dialect::Klaviyo, Dialect::Listmonk] {
            let translation = translate(&source, dialect, false).unwrap();
            prop_assert_eq!(is_valid(&translation.text), translation.problems.is_empty());
        }
    }
}
