//! An email that passes `check` is sent as it was written.

use journey_content::{Rendered, rewrite_anchors};

use super::{Published, mail};
use crate::{Catalog, Source, check};

fn sent(field: &str, source: &str, traits: &[(&str, &str)]) -> Rendered {
    let published = Published::of(&mail(&[(field, source)]));
    published.send(&published.store(traits))
}

fn mjml(column: &str) -> String {
    format!(
        "<mjml><mj-body><mj-section><mj-column>{column}</mj-column></mj-section></mj-body></mjml>"
    )
}

#[test]
fn mjml_keeps_attributes_and_inner_html() {
    let inner = "a<br>b &nbsp;<b>c</b> <i>d</i> 1 < 2 <img src=x alt='\"'> C:\\new";
    let column = format!(
        "<mj-text>{inner}</mj-text><mj-image src=\"https://a.example/i.png\" alt=\"สวัสดี नमस्ते 👩‍💻 a\\b\" />\
         <mj-button href=\"https://a.example/\" data-no-track>Go</mj-button>"
    );
    let html = &sent("mjml", &mjml(&column), &[])["html"];
    for part in [
        inner,
        "alt=\"สวัสดี नमस्ते 👩‍💻 a\\b\"",
        "data-no-track href=\"https://a.example/\"",
    ] {
        assert!(html.contains(part), "{part}\n{html}");
    }
}

#[test]
fn mjml_classes_and_lengths_follow_the_mjml_specification() {
    let head = "<mjml><mj-head><mj-attributes><mj-class name='a' color='red'/>\
                <mj-class name='b' color='teal'/></mj-attributes></mj-head>";
    let column =
        "<mj-text mj-class='a b'>x</mj-text><mj-image src='https://a.example/i' padding='0 25px'/>";
    let html = &sent("mjml", &mjml(column).replace("<mjml>", head), &[])["html"];
    assert!(
        html.contains("color:teal") && html.contains("width=\"550\""),
        "{html}"
    );
}

#[test]
fn the_text_part_decodes_every_entity() {
    let email = sent(
        "html",
        "<p>&Eacute;t&eacute; &hearts; &#x1F600; &frac12; &#150;</p>",
        &[],
    );
    assert!(email["body"].starts_with("Été ♥ 😀 ½ –\n"), "{email:?}");
}

#[test]
fn links_for_outlook_are_found() {
    let html = "<!--[if mso]><v:roundrect href=\"1\"><a href='2'></a></v:roundrect><![endif]-->\
                <!--[if !mso]><!--><a href=\"3?a&copy=1&amp;b\"></a><!--<![endif]--><!-- <a href=\"no\"> -->";
    let mut urls = Vec::new();
    let rewritten = rewrite_anchors(html, |url, _| {
        urls.push(url.to_owned());
        Some("t".to_owned())
    });
    assert_eq!(urls, ["1", "2", "3?a&copy=1&b"]);
    assert!(rewritten.starts_with("<!--[if mso]><v:roundrect href=\"t\"><a href='t'>"));
}

#[test]
fn the_script_of_the_text_sets_the_direction() {
    let arabic = "مرحبا بك في متجرنا الجديد";
    for (field, source, locale, expected) in [
        ("markdown", arabic.to_owned(), "fa", Some("fa")),
        (
            "mjml",
            mjml(&format!("<mj-text>{arabic}</mj-text>")),
            "ar",
            Some("ar"),
        ),
        (
            "markdown",
            "ברוכים הבאים לחנות שלנו".to_owned(),
            "he",
            Some("he"),
        ),
        (
            "markdown",
            "Welcome to our shop, علي".to_owned(),
            "ar",
            None,
        ),
    ] {
        let html = &sent(field, &source, &[("locale", locale)])["html"];
        let marked = html.split_once("<div dir=\"rtl\" lang=\"");
        assert_eq!(marked.map(|it| &it.1[..2]), expected, "{html}");
        assert_eq!(html.contains("direction:rtl"), field == "mjml", "{html}");
    }
}

#[test]
fn a_designed_email_of_256_kib_is_sent() {
    let row =
        "<tr><td style=\"padding:0\">{{ customer.id }}</td></tr>".to_owned() + &" ".repeat(450);
    let html = format!("<table>{}</table>", row.repeat(256 * 1024 / row.len() + 1));
    let email = sent("html", &html, &[]);
    assert!(email["html"].starts_with(&html.replace("{{ customer.id }}", "c-1")));
}

#[test]
fn a_literal_that_can_never_be_sent_is_reported() {
    let published = Published::default();
    for (field, source) in [
        ("sender", "care@"),
        ("sender", "Shop <care>"),
        ("reply_to", "Support"),
        ("reply_to", "a@b.example, c@d.example"),
    ] {
        let errors = published.errors(&mail(&[("body", "Hi"), (field, source)]));
        assert!(errors.contains("is not a valid email address"), "{errors}");
    }
    for sender in [
        "Ann @ Shop",
        "Shop, Inc. <a@b.example>",
        "{{ customer.id }}@b.example",
    ] {
        Published::of(&mail(&[("body", "Hi"), ("sender", sender)]));
    }
    for (target, is_reported) in [
        ("shop.example/a", true),
        ("/a", true),
        ("mailto:a@b.example", false),
    ] {
        let yaml = mail(&[("markdown", &format!("[Shop]({target})"))]);
        let report = check(&[Source::new("a.yaml", &yaml)], &Catalog::default()).render();
        assert_eq!(
            report.contains("has no `https://`"),
            is_reported,
            "{report}"
        );
    }
}

#[test]
fn a_document_in_the_field_of_another_format_is_a_warning() {
    let page = "<!-- v2 -->\n<!DOCTYPE html>\n<html><body>Hi</body></html>";
    for (field, source, advice) in [
        ("markdown", page, Some("use `html` instead of `markdown`")),
        ("html", &mjml(""), Some("use `mjml` instead of `html`")),
        ("html", page, None),
        ("markdown", "<b>Hi</b>, write `<html>` first", None),
    ] {
        let yaml = mail(&[(field, source)]);
        let report = check(&[Source::new("a.yaml", &yaml)], &Catalog::default()).render();
        assert_eq!(report.contains("document, which"), advice.is_some());
        assert!(report.contains(advice.unwrap_or_default()), "{report}");
    }
}
