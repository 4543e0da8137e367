//! An email's HTML never becomes part of a console page.

use super::*;

const SCRIPT: &str = "<script>alert(1)</script>";

#[test]
fn html_is_only_in_the_frame_and_other_fields_are_text() {
    let frames = Frames::default();
    for html_field in ["html", "body"] {
        let fields = ["subject", "template_id", "text"].map(|name| (name, SCRIPT));
        let fields = fields.into_iter().chain([(html_field, "<h1>Sale</h1>")]);
        let fields = fields.map(|(name, text)| (name.to_owned(), text.to_owned()));
        let page = composed(&fields.collect(), &frames, "a").into_string();
        assert_eq!(page.matches("&lt;script&gt;").count(), 3, "{page}");
        assert!(page.contains(&frames.keep("<h1>Sale</h1>")), "{page}");
        assert!(
            !page.contains("Sale") && !page.contains("<script"),
            "{page}"
        );
    }
}

#[test]
fn only_web_urls_in_a_text_become_links() {
    let text = "Shop (https://shop.example/?a=1&b=\"2\"). javascript:alert(1)";
    assert_eq!(
        linked_text(text).into_string(),
        "<p class=\"letter\">Shop (<a href=\"https://shop.example/?a=1&amp;b=&quot;2&quot;\" \
         target=\"_blank\" rel=\"noreferrer\">https://shop.example/?a=1&amp;b=&quot;2&quot;</a>). \
         javascript:alert(1)</p>"
    );
}
