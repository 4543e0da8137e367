//! Documents that are too large are rejected with their cause. Large ordinary documents and published
//! ones are accepted. The fuzz targets `chains` and `products` measure the memory.

use journey_expression::fixture::Fixture;
use journey_types::{CatalogRevision, Channel};

use crate::{Catalog, DocumentKind, PublishedDocument, Source, check};

fn content(field: &str, template: &str) -> String {
    format!("content: a\nvariants: [{{ channel: email, {field}: {template:?} }}]\n")
}

fn branches(n_branches: usize) -> String {
    let chain = "{%elif not now%}".repeat(n_branches - 1);
    content("body", &format!("{{%if not now%}}{chain}{{%endif%}}x"))
}

fn numbered(n: usize, item: impl Fn(usize) -> String) -> String {
    (0..n).map(item).collect()
}

#[track_caller]
fn assert_rejected(text: &str, cause: &str) {
    let report = check(&[Source::new("a.yaml", text)], &Catalog::default());
    let rendered = report.render();
    assert!(!report.is_publishable(), "{cause}");
    assert!(rendered.contains(cause), "{cause}: {rendered:.2000}");
}

#[track_caller]
fn assert_accepted(text: &str) {
    let report = check(&[Source::new("a.yaml", text)], &Catalog::default());
    assert!(report.is_publishable(), "{:.2000}", report.render());
}

/// Loads a content without a check, as after an upgrade, and renders it.
fn render_published(source: String) -> String {
    let document = PublishedDocument {
        kind: DocumentKind::Content,
        id: "a".to_owned(),
        version: 1,
        hash: String::new(),
        source_name: "a.yaml".to_owned(),
        source,
    };
    let catalog = Catalog::build(CatalogRevision::new(1), &[document]).unwrap();
    let content = catalog.contents.values().next().unwrap();
    match content.render(&Channel::new("email").unwrap(), &Fixture::new().scope()) {
        Ok(rendered) => rendered.into_values().collect(),
        Err(error) => error.reason,
    }
}

#[test]
fn a_chain_of_branches_is_limited_only_for_new_documents() {
    assert_accepted(&branches(1_000));
    assert_rejected(&branches(1_001), "at most 1000 `if`, `elif` and `for`");
    assert_eq!(render_published(branches(3_000)), "x");
}

#[test]
fn no_tag_escapes_the_checks() {
    let hidden = content("body", "{#}{{ ' #}{{ now ** 2 }}");
    assert_rejected(&hidden, "`**` is not available");
    assert!(render_published(hidden).contains("`**` is not available"));
    let unclosed = format!("{{{{ {}", "-".repeat(60_000));
    assert_rejected(&content("body", &unclosed), "is not closed");
}

#[test]
fn values_cannot_double_repeatedly() {
    let loops = "{% for now in [[now, now]] %}".repeat(30) + &"{% endfor %}".repeat(30);
    let escapes = format!("{{{{ {}now{} }}}}", "[".repeat(30), "] ~ ''".repeat(30));
    let lists = "{% for it in vars.a | split('b') %}".repeat(30) + &"{% endfor %}".repeat(30);
    for template in [loops, escapes, lists] {
        assert_rejected(&content("body", &template), "more than 64 values");
    }
    let ordinary = "{% for row in [['a', vars.a], ['b', vars.b | upper], ['c', vars.c]] %}\
        {% for it in row[1] | split(',') | sort %}{{ (row[0] ~ ': ' ~ it | default('')) | trim }}\
        {% endfor %}{% endfor %}{{ {'de': 'Hallo', 'fr': 'Salut'}[customer.locale] ~ '!' }}";
    assert_accepted(&content("body", ordinary));
}

#[test]
fn converters_cannot_multiply_their_input() {
    let (long, texts) = ("x".repeat(30_000), "<mj-text/>".repeat(3_000));
    let defaults = format!(
        "<mjml><mj-head><mj-attributes><mj-all color='{long}'/></mj-attributes></mj-head>\
         <mj-body>{texts}</mj-body></mjml>"
    );
    let carousel = format!("<mj-carousel>{}</mj-carousel>", "<!---->".repeat(9_000));
    for mjml in [defaults, carousel] {
        assert_rejected(&content("mjml", &mjml), "its HTML could exceed 12 MiB");
    }
    assert_rejected(&content("mjml", &"<_>".repeat(20_000)), "32 deep");
    let section = "<mj-section><mj-column><mj-text>Hi</mj-text></mj-column></mj-section>";
    assert_accepted(&content("mjml", &section.repeat(800)));

    let value = format!("{{{{ '{0}' | replace('x', '{0}') }}}}", "x".repeat(100));
    let slots = render_published(content("markdown", &(value + &"zqslot0z".repeat(100))));
    assert!(slots.contains("repeated values"), "{slots:.200}");
    let table = format!(
        "{}\n{}\n{}",
        "|a".repeat(500),
        "|-".repeat(500),
        "a\n".repeat(500)
    );
    assert!(!render_published(content("markdown", &table)).contains("<td>"));
}

#[test]
fn aliases_are_limited_by_size_and_depth() {
    let text = format!("a: &a {}\nb: [{}]", "x".repeat(100_000), "*a,".repeat(200));
    assert_rejected(&text, "more than 40 MiB of memory");
    let (open, close) = ("[".repeat(40), "]".repeat(40));
    let links = numbered(3, |n| format!("a{0}: &a{0} {open}*a{n}{close}\n", n + 1));
    assert_rejected(&format!("a0: &a0 1\n{links}"), "deeper than 64 levels");
}

#[test]
fn many_localized_contents_fit_one_check() {
    let variants = ["en", "de", "fr", "es", "it", "nl", "pl", "pt"].map(|locale| {
        format!("- {{ channel: email, locale: {locale}, subject: Hi, body: '{{{{ now }}}}' }}\n")
    });
    let variants = variants.concat();
    assert_accepted(&numbered(250, |n| {
        format!("---\ncontent: c{n}\nvariants:\n{variants}")
    }));
}

#[test]
fn check_rejects_a_document_that_publish_cannot_store() {
    let document = content("body", "Hi");
    let padded = |size: usize| format!("{document}#{}", "x".repeat(size - document.len() - 1));
    assert_accepted(&padded(512 * 1024));
    assert_rejected(&padded(512 * 1024 + 1), "at most 524288 are allowed");
}

#[test]
fn an_error_is_reported_after_any_number_of_warnings() {
    let traits = numbered(600, |n| format!("{{{{ customer.traits.t{n} }}}}"));
    let text = content("body", &traits) + "---\njourney: broken\n";
    assert_rejected(&text, "error: ");
}
