//! Tests text conversion for emails.

use super::{is_markup, mail_lines, one_line, unescaped, with_preheader};

#[test]
fn a_header_has_one_line() {
    for (text, expected) in [
        ("Your cart", "Your cart"),
        ("Grüße  für dich", "Grüße für dich"),
        ("Your cart\n", "Your cart"),
        (
            "Your\r\nBcc: x@y.example\r\n\r\nbody",
            "Your Bcc: x@y.example body",
        ),
        ("a\tb\0c\u{2028}d", "a b c d"),
        ("  two  spaces  ", "two  spaces"),
        ("カート　です", "カート　です"),
    ] {
        assert_eq!(one_line(text), expected, "{text:?}");
    }
}

#[test]
fn a_body_keeps_its_lines() {
    assert_eq!(mail_lines("a\nb\r\nc\rd\n"), "a\r\nb\r\nc\r\nd\r\n");
    assert_eq!(mail_lines("a\tb\0\u{1b}[1m"), "a\tb[1m");
    assert_eq!(mail_lines("5 £\u{85}\u{7f}\r\r\n"), "5 £\r\n\r\n");
}

#[test]
fn what_templates_escape_reads_as_it_was_meant() {
    assert_eq!(
        unescaped("Ann &amp; Ben&#x27;s &lt;3 &#x2f; &quot;x&quot;"),
        "Ann & Ben's <3 / \"x\""
    );
    // Text is unescaped only once.
    assert_eq!(unescaped("&amp;lt;"), "&lt;");
}

#[test]
fn a_body_that_is_html_is_known_by_its_tags() {
    for html in [
        "<p>Hello</p>",
        " <!doctype html><html></html>\n",
        "<b>a</b> and <i>b</i>",
    ] {
        assert!(is_markup(html), "{html}");
    }
    for text in [
        "Hello",
        "<3 you <3",
        "< a >",
        "see <https://shop.example> for more",
        "<",
    ] {
        assert!(!is_markup(text), "{text}");
    }
}

#[test]
fn the_line_behind_the_subject_comes_first_in_the_html() {
    let hidden = |html: &str| with_preheader(html, "Kept & safe");
    let page = hidden("<html><BODY class=\"x\"><p>Hi</p></BODY></html>");
    assert!(
        page.starts_with("<html><BODY class=\"x\"><div style="),
        "{page}"
    );
    assert!(page.contains(">Kept &amp; safe</div><p>Hi</p>"), "{page}");
    assert!(hidden("<p>Hi</p>").ends_with("</div><p>Hi</p>"));
    assert_eq!(hidden("<html><p>Hi</p></html>"), "<html><p>Hi</p></html>");
}
