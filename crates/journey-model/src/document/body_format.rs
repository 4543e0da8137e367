//! Recognizes a complete HTML or MJML email, which may have been pasted into the wrong field.

use journey_content::{HTML, MJML};

/// The field for a body that starts like a complete document: `html` or `mjml`.
#[must_use]
pub fn document_format(body: &str) -> Option<&'static str> {
    let mut rest = body.trim_start_matches('\u{feff}').trim_start();
    let prologs = [("<!--", "-->"), ("<?xml", "?>"), ("{#", "#}")];
    while let Some((_, end)) = prologs.iter().find(|it| rest.starts_with(it.0)) {
        rest = rest.split_once(end)?.1.trim_start();
    }
    let mut words = rest
        .strip_prefix('<')?
        .split(|it: char| it.is_whitespace() || it == '>');
    match words.next()?.to_ascii_lowercase().as_str() {
        "!doctype" | "html" | "head" | "body" => Some(HTML),
        "mjml" | "mj-section" | "mj-wrapper" => Some(MJML),
        _ => None,
    }
}
