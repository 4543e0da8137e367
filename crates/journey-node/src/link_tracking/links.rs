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
    let mut rest = text;
    while let Some(start) = rest.find("http") {
        let (before, from_start) = rest.split_at(start);
        let has_scheme = from_start.starts_with("https://") || from_start.starts_with("http://");
        let url = if has_scheme {
            url_at(from_start)
        } else {
            "http"
        };
        out.extend([before, rewrite(url).as_deref().unwrap_or(url)]);
        rest = &from_start[url.len()..];
    }
    out + rest
}

/// The URL at the start of the text, without the punctuation of the sentence around it.
fn url_at(text: &str) -> &str {
    let mut depth = 0_usize;
    let end = text.find(|it: char| {
        match it {
            '(' | '[' => depth += 1,
            ')' | ']' if depth == 0 => return true,
            ')' | ']' => depth -= 1,
            _ => {}
        }
        // Chinese and Japanese sentences have no space after their punctuation.
        it.is_whitespace() || "<>\"。、，）」".contains(it)
    });
    text[..end.unwrap_or(text.len())].trim_end_matches(['.', ',', ';', ':', '!', '?', '\''])
}
