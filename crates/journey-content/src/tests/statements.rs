//! `set`, `raw`, `skip`, slices, and the filters for lists and dates.

use super::{body, told};
use crate::SKIP_REASON;
use crate::fixture::render;

const ITEMS: &str = "{% set items = [{'name': 'tea', 'price': 0.1}, {'name': 'cup', 'price': '0.2'}, {'name': 'bag'}] %}";

#[test]
fn templates_compute_what_liquid_authors_expect() {
    for (source, expected) in [
        (
            "{% set n = vars.tries + 1 %}{% set n = n + 1 %}{{ n }}",
            "3",
        ),
        (
            "{% if vars.tries %}{% set a = 'x' %}{% endif %}{{ a }}",
            "x",
        ),
        (
            "{% set a -%} Hi {{ customer.id }} {%- endset %}[{{ a | upper }}]",
            "[HI C-1]",
        ),
        (
            "{% raw %}{{ a }} {% if %} {# {% endraw %}!",
            "{{ a }} {% if %} {# !",
        ),
        ("{{ items | map('name') | join(', ') }}", "tea, cup, bag"),
        ("{{ items | sum(attribute='price') }}", "0.3"),
        (
            "{{ items | map(attribute='price') | sum }} {{ [] | sum }}",
            "0.3 0",
        ),
        ("{{ items.size }} {{ items.last.name }}", "3 bag"),
        (
            "{% for item in items[1:] %}{{ item.name }}{% endfor %}",
            "cupbag",
        ),
        (
            "{{ customer.traits.first_name[:1] }}{{ entry.properties.plan[1:3] }}",
            "Aol",
        ),
        (
            "{{ items[:0][::-1] | length }}{{ ''[::-1] }}{{ 'abcde'[::-2] }}",
            "0eca",
        ),
        (
            "{{ 'abcde'[-2:] }} {{ 'abcde'[3:0:-1] }} {{ 'ab'[9::-1] }} {{ 'ab'[-9:9] }}",
            "de dcb ba ab",
        ),
        ("{{ customer.traits.nick[:1] | default('?') }}", "?"),
        ("{{ items | sort('name') | map('name') | first }}", "bag"),
        (
            "{{ now | date('%a %-d %b %Y, %H:%M') }}",
            "Mon 5 Jan 2026, 10:30",
        ),
        (
            "<style>@media x{#a{color:red}}#b{top:0}</style>{# note #}",
            "<style>@media x{#a{color:red}}#b{top:0}</style>",
        ),
    ] {
        assert_eq!(body(&format!("{ITEMS}{source}")), expected, "{source}");
    }
    let not_a_number = body(&format!("{ITEMS}{{{{ items | sum('name') }}}}"));
    assert!(
        not_a_number.contains("`tea` is not a number"),
        "{not_a_number}"
    );
}

#[test]
fn mistakes_in_statements_are_reported_at_publish() {
    for (source, expected) in [
        ("{{ a }}{% set a = 1 %}", "`a` has no value here"),
        (
            "{% for n in vars.x %}{% set a = n %}{% endfor %}{{ a }}",
            "`a` has no value here",
        ),
        (
            "{% set a = 0 %}{% for n in vars.x %}{% set a = a + n %}{% endfor %}",
            "a `for` cannot change `a`",
        ),
        (
            "{% set customer = 1 %}",
            "`customer` is a built-in variable",
        ),
        ("{% set a = custmer.id %}", "=> customer"),
        ("{{ custmer.id[:1] }}", "=> customer"),
        ("{% assign a = 1 %}", "=> set"),
        ("{% skip customer.id %}", "`skip` needs a reason in quotes"),
        ("{{ now | date('dd.MM') }}", "`dd.MM` has no field"),
        ("{% set a = 1 %}{% set a.b = 2 %}", "`a` is not a namespace"),
        (
            "{% set a = namespace() %}{% set a.b = a %}",
            "`a` is a namespace",
        ),
        (
            "{% set a.b = 1 %}{% set a = namespace() %}",
            "`a` has no value here",
        ),
        ("{{ namespace() }}", "function calls are not available"),
        ("{{ brand.nmae }}", "=> name"),
        ("{{ now | in_zone('Europe/Berlni') }}", "`Europe/Berlin`"),
        ("{{ 1 | charge }}", "unknown filter `charge`"),
    ] {
        assert!(
            told(source).contains(expected),
            "{source}: {}",
            told(source)
        );
    }
}

#[test]
fn loops_change_a_namespace_and_numbers_are_multiplied() {
    for (source, expected) in [
        (
            "{% set ns = namespace(n=1) %}{% for item in items %}{% set ns.n = ns.n * 2 %}\
             {% set ns.names %}{{ ns.names | text }}{{ item.name }}{% endset %}{% endfor %}\
             {{ ns.n }} {{ ns.names }}",
            "8 teacupbag",
        ),
        (
            "{{ 19.99 * 3 }} {{ 1 + 1 / 8 * 100 - 2 }} {{ 2*-3*items[1].price }} {{ 1e-1 * (1 + 1) }}",
            "59.97 11.5 -1.2 0.2",
        ),
        (
            "{% set n = items[1:] | length * 2 %}{% if n * 2 > 7 %}{{- 3 * n if n else 0 -}}{% endif %}",
            "12",
        ),
    ] {
        assert_eq!(body(&format!("{ITEMS}{source}")), expected, "{source}");
    }
}

#[test]
fn products_and_namespaces_cannot_grow_a_value_without_bound() {
    for source in ["{{ 'a' * 90000000 }}", "{{ 90000000 * [1] }}"] {
        assert!(body(source).contains("`*` needs two numbers"), "{source}");
    }
    let doubled = "{% set ns = namespace(a='x') %}{% for n in 1 | through(40) %}\
        {% set ns.a = ns.a ~ ns.a %}{% endfor %}";
    assert!(body(doubled).contains("a variable can hold at most"));
}

#[test]
fn a_captured_value_is_escaped_exactly_once() {
    let source = "{% set a %}<b>{{ '<i>&' }}</b>{% endset %}{% set b %}{{ '<i>&' }}{% endset %}{{ a }} {{ b }}";
    let rendered = render("email", &[("html", source)]).unwrap();
    assert_eq!(rendered["html"], "<b>&lt;i&gt;&amp;</b> &lt;i&gt;&amp;");
}

#[test]
fn skip_ends_the_rendering_with_its_reason() {
    let source = "{% if vars.tries %}{% skip 'tried before' %}{% endif %}{{ vars.missing }}";
    let rendered = render("sms", &[("body", source)]).unwrap();
    assert_eq!(rendered[SKIP_REASON], "tried before");
    assert_eq!(
        body("{% if not vars.tries %}{% skip 'a' %}{% endif %}Hi"),
        "Hi"
    );
}
