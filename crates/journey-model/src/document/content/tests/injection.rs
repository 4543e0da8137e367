//! Customer data stays text in every format.

use journey_content::fixture::channel;
use journey_content::{Composition, escape, has_link_placeholders};

use super::{Published, mail};

const NAME: &str = "{{ customer.traits.name }}";

/// One content per format around the same HTML, which is also valid Markdown.
fn in_every_format(html: &str) -> Vec<Published> {
    let mjml = format!("<mj-section><mj-column><mj-text>{html}</mj-text></mj-column></mj-section>");
    let shared = format!(
        "layout: frame\nmjml: '<mjml><mj-body>{{{{ content }}}}</mj-body></mjml>'\n\
         ---\npartial: part\nbody: {html:?}"
    );
    let contents = [
        mail(&[("html", html)]),
        mail(&[("html", html), ("layout", "default"), ("subject", NAME)]),
        mail(&[("markdown", html)]),
        mail(&[("markdown", "{% include 'part' %}"), ("layout", "frame")]),
        mail(&[("mjml", &mjml)]),
        mail(&[("mjml", &mjml), ("layout", "frame")]),
    ];
    let publish = |content| Published::of(&format!("{content}---\n{shared}"));
    contents.map(publish).into()
}

fn html_for(published: &Published, name: &str) -> String {
    let stored = published.store(&[("name", name)]);
    assert!(!has_link_placeholders(&stored), "{stored:?}");
    published.send(&stored).remove("html").unwrap()
}

#[test]
fn a_trait_changes_nothing_but_its_own_text() {
    let names = [
        "<script>alert(1)</script>",
        "\" onclick=\"x",
        "**bold** [a](https://evil.example) ![](x) `c` <https://evil.example>",
        "\n\n# Title\n\n- item\n\n    code\n| a | b |",
        "</mj-text><mj-raw><b>x</b></mj-raw><mj-include path=\"x\" />",
        "{{ unsubscribe_url }} {% include 'part' %}",
        "&#xFDD0; &#64978; &lt;b&gt; zqslot0z zqslot1z",
        "\u{FDD0}\u{FDD2}\u{FDD8}\u{FDE2}<b>\u{FDE1}\u{FDE3}",
        "--> </title></body>",
    ];
    for published in in_every_format(&format!("A {NAME} <i title=\"{NAME}\">B</i>")) {
        let harmless = html_for(&published, "NAME");
        for name in names {
            let text = name.replace(|it| ('\u{FDD0}'..='\u{FDEF}').contains(&it), "\u{FFFD}");
            assert_eq!(
                html_for(&published, name),
                harmless.replace("NAME", &escape(&text))
            );
            let sent = published.send(&published.store(&[("name", name)]));
            assert_eq!(sent["body"].matches("example.com/unsubscribe").count(), 1);
            assert!(!sent["body"].contains("example.com/confirm"));
        }
    }
}

#[test]
fn a_trait_cannot_make_a_link_run_a_script() {
    let mut contents = in_every_format(&format!("<a href=\"{NAME}\">x</a>"));
    let button = format!(
        "<mj-section><mj-column><mj-button href=\"{NAME}\">x</mj-button></mj-column></mj-section>"
    );
    let others = [
        ("markdown", format!("[x]({NAME})")),
        ("markdown", format!("[x][1]\n\n[1]: {NAME}")),
        ("markdown", format!("![x]({NAME})")),
        (
            "html",
            "<a HREF = \"{{ customer.traits.name | e }}\">x</a>".to_owned(),
        ),
        (
            "html",
            format!("<!--[if mso]><v:rect href=\"{NAME}\"><![endif]-->"),
        ),
        ("mjml", button),
    ];
    contents.extend(others.map(|(field, source)| Published::of(&mail(&[(field, &source)]))));
    for published in contents {
        for url in [
            "javascript:x()",
            " JaVa\tScript:x()",
            "\u{1}vbscript:x",
            "data:text/html,x",
        ] {
            let html = html_for(&published, url);
            assert!(html.contains("\"#\""), "{url}\n{html}");
            assert!(
                !html.contains(&format!("\"{}", escape(url))),
                "{url}\n{html}"
            );
        }
        for url in [
            "https://shop.example/?a=1&b=2",
            "shop://cart",
            "data:image/png;base64,AA",
        ] {
            let html = html_for(&published, url);
            assert!(
                html.contains(&format!("\"{}\"", escape(url))),
                "{url}\n{html}"
            );
        }
    }
}

#[test]
fn a_trait_cannot_use_a_gap_in_the_markup() {
    for (source, name, expected) in [
        (
            "<a href=NAME>",
            "x onclick=y",
            "<a href=x&#32;onclick&#61;y>",
        ),
        ("<a href=NAME>", "javascript:x", "<a href=#>"),
        ("<a href='javaNAME'>", "script:x", "<a href='#'>"),
        ("<td NAME>", "onclick=y", "<td onclick&#61;y>"),
        ("Ann <NAME>", "script", "Ann &lt;script>"),
        // The author's own markup is left alone.
        (
            "<a href=\"javascript:x\" title=\"NAME\">",
            "a=b c",
            "<a href=\"javascript:x\" title=\"a=b c\">",
        ),
        (
            "<td {{ 'a=\"b\" c' | safe }}>NAME",
            "a=b c",
            "<td a=\"b\" c>a=b c",
        ),
    ] {
        let published = Published::of(&mail(&[("html", &source.replace("NAME", NAME))]));
        assert_eq!(published.store(&[("name", name)])["html"], expected);
    }
    let published = Published::of(&mail(&[("markdown", &format!("<{NAME}>"))]));
    assert_eq!(
        published.store(&[("name", "script")])["html"],
        "<p>&lt;script&gt;</p>"
    );
}

#[test]
fn filters_do_not_turn_a_trait_into_a_placeholder() {
    let source = "{{ customer.traits.name | striptags }}{{ customer.traits.name | urlencode }}";
    let published = Published::of(&mail(&[("body", source)]));
    let stored = published.store(&[("name", "&#xFDD0;&#64978;\u{FDD0}")]);
    assert!(!has_link_placeholders(&stored), "{stored:?}");
}

#[test]
fn a_text_part_is_never_taken_for_html() {
    for (field, source) in [
        ("html", NAME.to_owned()),
        ("body", format!("{NAME}{{{{ confirm_url }}}}")),
    ] {
        let published = Published::of(&mail(&[(field, &source)]));
        let sent = published.catalog.compose(Composition {
            channel: &channel("email"),
            rendered: &published.store(&[("name", "<b>x</b>")]),
            links: None,
            needs_unsubscribe: true,
        });
        assert_eq!(sent["body"], escape("<b>x</b>"));
    }
}
