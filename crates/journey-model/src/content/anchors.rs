//! Replaces the targets of the links in HTML, and keeps all other bytes.

use super::html::{Piece, decode_entities, pieces};

/// The attribute that exempts a link from tracking.
const NO_TRACK: &str = "data-no-track";

/// Replaces the `href` of each `<a>` with the result of `rewrite`, which gets the decoded URL and
/// whether the link is exempt from tracking.
pub fn rewrite_anchors(
    html: &str,
    mut rewrite: impl FnMut(&str, bool) -> Option<String>,
) -> String {
    let mut out = String::with_capacity(html.len());
    let mut copied = 0;
    for piece in pieces(html) {
        if let Piece::Tag(tag) = piece
            && tag.is_one_of(&["a"])
            && let Some(href) = tag.attribute("href")
            && let Some(url) = Some(decode_entities(href.trim())).filter(|it| !has_entity(it))
            && let Some(url) = rewrite(&url, tag.attribute(NO_TRACK).is_some())
        {
            let start = href.as_ptr().addr() - html.as_ptr().addr();
            let is_quoted = html[..start].ends_with(['"', '\'']);
            let quote = if is_quoted { "" } else { "\"" };
            let url = url.replace('&', "&amp;").replace('"', "&quot;");
            out.extend([
                &html[copied..start],
                quote,
                &url.replace('\'', "&#39;"),
                quote,
            ]);
            copied = start + href.len();
        }
    }
    out + &html[copied..]
}

/// Whether an unknown entity is left, so that the real target is unknown.
fn has_entity(url: &str) -> bool {
    let mut names = url.split('&').skip(1).filter_map(|it| it.split_once(';'));
    names.any(|(name, _)| name.bytes().all(|it| it.is_ascii_alphanumeric()))
}
