//! Templates from other tools, and the fixes that `check` suggests.

use super::told;

#[test]
fn foreign_syntax_gets_a_suggestion() {
    for (source, meant) in [
        (
            "{{ customer.traits.x | default: 'there' }}",
            "default('there')",
        ),
        (
            "{{ customer.traits.x | default: 'a', 'b' | upcase }}",
            "default('a', 'b')",
        ),
        ("{{ vars.x | upcase }}", "upper"),
        ("{{ vars.x | date: '%d.%m.%Y' }}", "date('%d.%m.%Y')"),
        ("{{ first_name }}", "customer.traits.first_name"),
        ("{{${first_name}}}", "customer.traits.first_name"),
        (
            "{{ event_properties.${order_id} }}",
            "entry.properties.order_id",
        ),
        ("{{ contact.first_name }}", "customer.traits.first_name"),
        ("{{ user.attributes.plan }}", "customer.traits.plan"),
        (
            "{{ event.properties.order_id }}",
            "entry.properties.order_id",
        ),
        ("{{ event.order_id }}", "entry.properties.order_id"),
        ("{% unless vars.x %}a{% endunless %}", "if not"),
        ("{% if vars.x %}a{% elsif vars.y %}b{% endif %}", "elif"),
        (
            "{{#if customer.traits.vip}}x{{/if}}",
            "{% if customer.traits.vip %}",
        ),
        (
            "{{#if vip}}x{{else}}y{{/if}}",
            "{% if customer.traits.vip %}",
        ),
        (
            "{{#each vars.items}}x{{/each}}",
            "{% for item in vars.items %}",
        ),
        ("{{{ vars.html }}}", "{{ vars.html | safe }}"),
    ] {
        let told = told(source);
        let first = told.lines().next().unwrap_or_default();
        assert!(first.ends_with(&format!("=> {meant}")), "{source}\n{told}");
    }
}

#[test]
fn arguments_that_would_fail_every_message_are_rejected() {
    for (source, part) in [
        ("{{ now | date('%x') }}", "`%x` is not a date format"),
        ("{{ 3 | money }}", "`money` needs a currency"),
        ("{{ 3 | money('euro') }}", "`euro` is not a currency code"),
        ("{{ 3 | number(12) }}", "0 to 9"),
        ("{{ 3 | number('x') }}", "0 to 9"),
    ] {
        let told = told(source);
        assert!(told.contains(part), "{source}\n{told}");
    }
    for source in [
        "{{ 3 | money(vars.currency) }}",
        "{{ 3 | number }}",
        "{{ {'a': 1} }}",
        "{{- vars.x -}}",
    ] {
        assert_eq!(told(source), "", "{source}");
    }
}
