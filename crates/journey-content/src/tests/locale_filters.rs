//! Localized formatting of values, including empty ones.

use journey_expression::fixture::Fixture;
use journey_types::Value;

use super::ContentSite;
use crate::fixture::{channel, compile};

/// The body on `sms` for a customer of that locale.
fn body_for(locale: Option<&str>, source: &str) -> String {
    let mut fixture = Fixture::new();
    fixture.traits.remove("locale");
    let mut given = |name: &str, value| drop(fixture.traits.insert(name.to_owned(), value));
    given("nothing", Value::Null);
    given("blank", Value::text("  "));
    given("price", Value::text("1234.5"));
    given("due", Value::text("2026-07-01T22:30:00Z"));
    given("day", Value::text("2026-07-01"));
    given("list", Value::List(vec![Value::Null, Value::text("a")]));
    if let Some(locale) = locale {
        given("locale", Value::text(locale));
    }
    let content = compile("sms", &[("body", source)], &ContentSite::default());
    let content = content.unwrap_or_else(|problems| panic!("{source}: {problems:?}"));
    match content.render(&channel("sms"), &fixture.scope()) {
        Ok(mut rendered) => rendered.remove("body").unwrap(),
        Err(error) => format!("error: {}", error.reason),
    }
}

#[test]
fn null_and_blank_are_nothing_and_a_missing_name_fails() {
    for (source, expected) in [
        ("[{{ customer.traits.nothing }}]", "[]"),
        ("[{{ customer.traits.nothing | upper }}]", "[]"),
        ("[{{ customer.traits.nothing | number(2) }}]", "[]"),
        ("[{{ customer.traits.nothing | money('EUR') }}]", "[]"),
        ("[{{ customer.traits.nothing | date }}]", "[]"),
        ("[{{ 'a' ~ customer.traits.nothing }}]", "[a]"),
        ("[{{ customer.traits.list | join(',') }}]", "[a]"),
        ("{{ customer.traits.nothing | default('there') }}", "there"),
        ("{{ customer.traits.blank | default('there') }}", "there"),
        ("{{ customer.traits.missing | default('there') }}", "there"),
        ("{{ customer.traits.first_name | default('there') }}", "Ada"),
        ("{{ 0 | default(7) }} {{ false | default(7) }}", "0 False"),
        (
            "{% if customer.traits.missing %}x{% else %}y{% endif %}",
            "y",
        ),
    ] {
        assert_eq!(body_for(None, source), expected, "{source}");
    }
    for source in [
        "{{ customer.traits.missing }}",
        "{{ customer.traits.missing | upper }}",
        "{{ customer.traits.missing | date }}",
        "{{ customer.traits.missing.deeper | default('x') }}",
        "{% for a in customer.traits.missing %}{% endfor %}",
    ] {
        let told = body_for(None, source);
        assert!(told.contains("undefined"), "{source}: {told}");
    }
}

#[test]
fn templates_read_the_shift_and_unix_times() {
    for (source, expected) in [
        ("{{ instance.shift }}", "2d"),
        ("{{ customer.traits.day | shifted }}", "2026-07-03"),
        (
            "{{ customer.traits.due | shifted }}",
            "2026-07-03T22:30:00Z",
        ),
        ("{{ '2026-07-01 10:00' | shifted | time }}", "10:00"),
        ("[{{ customer.traits.nothing | shifted }}]", "[]"),
        ("{{ 1772359200000 | date }}", "1. März 2026"),
    ] {
        assert_eq!(body_for(Some("de"), source), expected, "{source}");
    }
}

#[test]
fn filters_write_as_the_customer_reads() {
    let source = "{{ customer.traits.price | number(2) }} | {{ customer.traits.price | money('EUR') }} | {{ customer.traits.due | date }} | {{ customer.traits.due | time }}";
    let locales = [
        "en", "en-GB", "de", "de-CH", "de-AT", "fr", "es", "ja", "xx",
    ];
    let written: Vec<String> = locales
        .iter()
        .map(|locale| format!("{locale}: {}", body_for(Some(locale), source)))
        .collect();
    insta::assert_snapshot!(written.join("\n"), @r"
    en: 1,234.50 | €1,234.50 | July 2, 2026 | 12:30 AM
    en-GB: 1,234.50 | €1,234.50 | 2 July 2026 | 00:30
    de: 1.234,50 | 1.234,50 € | 2. Juli 2026 | 00:30
    de-CH: 1'234.50 | € 1'234.50 | 2. Juli 2026 | 00:30
    de-AT: 1.234,50 | 1.234,50 € | 2. Juli 2026 | 00:30
    fr: 1 234,50 | 1 234,50 € | 2 juillet 2026 | 00:30
    es: 1234,50 | 1234,50 € | 2 de julio de 2026 | 0:30
    ja: 1234.50 | € 1234.50 | 2026-07-02 | 00:30
    xx: 1234.50 | € 1234.50 | 2026-07-02 | 00:30
    ");
    // A customer without a locale gets English.
    assert_eq!(body_for(None, source), body_for(Some("en"), source));
}

#[test]
fn numbers_are_rounded_and_never_lose_digits_by_themselves() {
    for (source, expected) in [
        ("{{ 12.5 | number }}", "12.5"),
        (
            "{{ 2.345 | number(2) }} {{ -0.004 | number(2) }}",
            "2.35 0.00",
        ),
        ("{{ 999.995 | number(2) }}", "1,000.00"),
        ("{{ 9007199254740993 | number }}", "9,007,199,254,740,993"),
        (
            "{{ 12.5 | money('JPY') }} {{ 12.5 | money('KWD') }}",
            "JPY 13 KWD 12.500",
        ),
        ("{{ -3 | money('usd') }}", "-$3.00"),
        // A date does not depend on the time zone.
        ("{{ customer.traits.day | date }}", "July 1, 2026"),
    ] {
        assert_eq!(body_for(None, source), expected, "{source}");
    }
    for (source, part) in [
        ("{{ 'x' | number(2) }}", "`number`: `x` is not a number"),
        ("{{ 'x' | date }}", "`x` is not a date such as"),
        ("{{ customer.traits.day | time }}", "has no time of day"),
        (
            "{{ 3 | money(customer.traits.price) }}",
            "`1234.5` is not a currency",
        ),
    ] {
        let told = body_for(None, source);
        assert!(told.contains(part), "{source}: {told}");
    }
}
