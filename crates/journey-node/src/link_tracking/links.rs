//! Adds the pixel to the HTML part of an email, and replaces the links in its text part.

/// Adds an invisible image at the end of the body.
pub(super) fn add_pixel(html: &mut String, url: &str) {
    let is_body_end = |at: &usize| {
        let tag = html.get(*at..*at + "</body".len());
        tag.is_some_and(|it| it.eq_ignore_ascii_case("</body"))
    };
    let end = html.rmatch_indices("</").map(|it| it.0).find(is_body_end);
    let pixel =
        format!(r#"<img src="{url}" width="1" height="1" alt="" style="display:block;border:0">"#);
    html.insert_str(end.unwrap_or(html.len()), &pixel);
}

/// Replaces each URL in plain text.
pub(super) fn rewrite_text(text: &str, rewrite: impl Fn(&str) -> Option<String>) -> String {
    let mut out = String::with_capacity(text.len());
    let mut copied = 0;
    for url in journey_content::urls_in(text) {
        if let Some(replacement) = rewrite(&text[url.clone()]) {
            out.extend([&text[copied..url.start], &replacement]);
            copied = url.end;
        }
    }
    out + &text[copied..]
}
