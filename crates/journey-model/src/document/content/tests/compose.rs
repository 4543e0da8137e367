//! From the stored fields to the message that is sent.

use journey_content::fixture::{channel, render};
use journey_content::{Composition, MessageLinks, Rendered, has_link_placeholders, readable};

use super::{Published, mail};
use crate::Catalog;

const UNSUBSCRIBE: &str = "https://example.com/unsubscribe";
const SECTION: &str = "<mj-section><mj-column><mj-text>Hi {{ customer.traits.name }}</mj-text>\
    <mj-button href=\"https://shop.example/?n={{ customer.traits.name | urlencode }}\">Shop</mj-button>\
    </mj-column></mj-section>";
const MJML_LAYOUT: &str = "layout: frame\nmjml: '<mjml><mj-body>{{ content }}<mj-section><mj-column>\
    <mj-text>Frame <a href=\"{{ unsubscribe_url }}\">Leave</a></mj-text></mj-column></mj-section>\
    </mj-body></mjml>'";

fn composed(on: &str, stored: &Rendered, links: Option<&MessageLinks>) -> Rendered {
    Catalog::default().compose(Composition {
        channel: &channel(on),
        rendered: stored,
        links,
        needs_unsubscribe: false,
    })
}

fn size_bytes(fields: &Rendered) -> usize {
    fields
        .iter()
        .map(|(name, text)| name.len() + text.len())
        .sum()
}

#[test]
fn an_existing_content_keeps_its_fields() {
    let value = "{{ customer.traits.name }}";
    let html = format!("Hello <b>{value}</b>");
    for (fields, name) in [
        (vec![("subject", value), ("body", value)], "<a> & b"),
        (vec![("body", value)], "<b>x</b>"),
        (vec![("body", value)], "a &amp; b"),
        (vec![("body", html.as_str())], "<i>"),
        (vec![("body", value), ("html", value)], "<a> & b"),
    ] {
        let published = Published::of(&mail(&fields));
        let stored = published.store(&[("name", name)]);
        assert_eq!(composed("email", &stored, None), stored);
        let marketing = published.send(&stored);
        let expected = format!("{}\n\nUnsubscribe: {UNSUBSCRIBE}", stored["body"]);
        assert_eq!(marketing["body"], expected);
    }
}

#[test]
fn html_gets_a_text_part_and_a_footer_in_its_language() {
    let page = "<html><head><title>T</title></head><BODY><p>Hallo</p></BODY></html>";
    for (field, text_field) in [("html", "body"), ("body", "text")] {
        let published = Published::of(&mail(&[(field, page)]));
        let sent = published.send(&published.store(&[("locale", "de_CH")]));
        assert_eq!(sent.len(), 2, "{sent:?}");
        assert_eq!(
            sent[text_field],
            format!("Hallo\n\nAbmelden: {UNSUBSCRIBE}")
        );
        assert!(
            sent[field].ends_with(">Abmelden</a></p></BODY></html>"),
            "{sent:?}"
        );
    }
}

#[test]
fn a_content_reads_the_brand() {
    let html = "{{ brand.name }}, {{ brand.email }}{% if brand.website %} online{% endif %}";
    let brand = "brand: shop\nname: A & B\nsender: Shop <hello@shop.example>";
    let published = Published::of(&format!("{}---\n{brand}", mail(&[("html", html)])));
    assert_eq!(
        published.store(&[])["html"],
        "A &amp; B, hello@shop.example"
    );
    let content = &published.catalog.contents["mail"];
    assert_eq!(
        content.missing_brand_field(&[&published.catalog.brand]),
        None
    );
    assert_eq!(content.missing_brand_field(&[]), Some("email"));
}

#[test]
fn links_are_filled_on_every_channel_and_are_not_added_twice() {
    let source = "{{ confirm_url }} ?next={{ preferences_url | urlencode }}";
    let stored = render("sms", &[("body", source)]).unwrap();
    assert!(has_link_placeholders(&stored));
    let sent = composed("sms", &stored, Some(&MessageLinks::sample()));
    let expected = "https://example.com/confirm ?next=https%3A%2F%2Fexample.com%2Fpreferences";
    assert_eq!(sent["body"], expected);
    assert_eq!(readable(&stored), sent);

    let published = Published::of(&mail(&[(
        "html",
        "<a href=\"{{ unsubscribe_url }}\">Stop</a>",
    )]));
    assert_eq!(
        published.catalog.contents["mail"].link_variable(),
        Some("unsubscribe_url")
    );
    let sent = published.send(&published.store(&[]));
    assert_eq!(sent["html"], format!("<a href=\"{UNSUBSCRIBE}\">Stop</a>"));
    assert_eq!(sent["body"], format!("Stop ({UNSUBSCRIBE})"));
}

#[test]
fn markdown_becomes_html_and_text_in_the_built_in_layout() {
    let markdown = "# Salut {{ customer.traits.name }}\n\n{% for n in [1, 2] %}\n1. Item *{{ n }}*\n{% endfor %}\n\n\
        | A | B |\n|---|---|\n{% for n in [1, 2] %}\n| {{ n }} | x |\n{% endfor %}\n\n\
        [Shop](https://shop.example/?a=1&b=2 \"button\") <https://shop.example>";
    let brand = "brand: shop\nname: Shop\naddress: 1 High Street";
    let published = Published::of(&format!("{}---\n{brand}", mail(&[("markdown", markdown)])));
    let stored = published.store(&[("name", "Ann"), ("locale", "fr")]);
    let sent = published.send(&stored);
    let text = "Salut Ann\n\n1. Item 1\n2. Item 2\n\nA B\n1 x\n2 x\n\n\
        Shop (https://shop.example/?a=1&b=2) https://shop.example";
    let footer = format!(
        "\n\n-- \nShop\n1 High Street\nSe désabonner: {UNSUBSCRIBE}\n\
         Préférences d’e-mail: https://example.com/preferences"
    );
    assert_eq!(sent["body"], format!("{text}{footer}"));
    assert_eq!(sent.keys().collect::<Vec<_>>(), ["body", "html"]);
    for part in [
        "<h1>Salut Ann</h1>",
        "<li>Item <em>2</em></li>",
        "<td>2</td>",
        "b=2\" class=\"button\">",
    ] {
        assert!(sent["html"].contains(part), "{part}\n{}", sent["html"]);
    }
    assert_eq!(sent["html"].matches(UNSUBSCRIBE).count(), 1);

    let service = composed("email", &stored, Some(&MessageLinks::sample()));
    assert_eq!(service["body"], text);
    assert!(!service["html"].contains("example.com"));
    let shown = readable(&stored);
    assert_eq!((shown.len(), shown["body"].as_str()), (2, text));
}

#[test]
fn a_queued_email_stores_neither_its_layout_nor_compiled_mjml() {
    let document = format!("<mjml><mj-body>{SECTION}</mj-body></mjml>");
    let markdown = "Hi {{ customer.traits.name }}\n\n[Shop](https://shop.example/?n=Ann)";
    for fields in [
        vec![("markdown", markdown)],
        vec![("markdown", markdown), ("layout", "frame")],
        vec![("mjml", SECTION), ("layout", "frame")],
        vec![("mjml", document.as_str())],
    ] {
        let published = Published::of(&format!("{}---\n{MJML_LAYOUT}", mail(&fields)));
        let stored = published.store(&[("name", "Ann")]);
        let sent = published.send(&stored);
        assert!(size_bytes(&stored) < 250, "{stored:?}");
        assert!(size_bytes(&sent) > 2_500, "{sent:?}");
        assert_eq!(published.send(&stored), sent);

        let html = &sent["html"];
        assert!(html.contains("Hi Ann") && html.contains("href=\"https://shop.example/?n=Ann\""));
        assert_eq!(html.contains("Frame"), fields.len() == 2, "{html}");
        assert_eq!(html.matches(UNSUBSCRIBE).count(), 1, "{html}");
        assert!(sent["body"].starts_with("Hi Ann\n\nShop (https://shop.example/?n=Ann)\n\n"));
        // The second customer's email comes from the cached MJML.
        let other = published.send(&published.store(&[("name", "Bob")]));
        assert!(other["html"].contains("Hi Bob") && !other["html"].contains("Hi Ann"));
    }
}

#[test]
fn an_email_gets_the_parts_of_the_brands_sender_that_it_lacks() {
    let mut catalog = Catalog::default();
    catalog.brand.sender = Some("Shop <hello@shop.example>".to_owned());
    catalog.brand.reply_to = Some("help@shop.example".to_owned());
    let sent = |on: &str, sender: &str| {
        catalog.compose(Composition {
            channel: &channel(on),
            rendered: &[("sender".to_owned(), sender.to_owned())].into(),
            links: None,
            needs_unsubscribe: false,
        })
    };
    for (own, expected) in [
        (" ", "Shop <hello@shop.example>"),
        ("Ann @ Shop", "Ann @ Shop <hello@shop.example>"),
        ("ann@shop.example", "ann@shop.example"),
    ] {
        assert_eq!(sent("email", own)["sender"], expected);
    }
    assert_eq!(sent("email", "")["reply_to"], "help@shop.example");
    assert_eq!(sent("sms", "")["sender"], "");
}
