//! Finds the links in HTML and in plain text.

use std::ops::Range;

use crate::edits::Edits;
use crate::html::{HtmlTag, Piece, decode_attribute, pieces};

/// The attribute that exempts a link from tracking.
pub(crate) const NO_TRACK: &str = "data-no-track";

/// Gets the decoded URL of a link and whether the link is exempt from tracking, and returns the new
/// URL if the link has one.
pub type RewriteLink<'r> = &'r mut dyn FnMut(&str, bool) -> Option<String>;

/// The `href` of a link.
pub(crate) struct Anchor {
    is_exempt: bool,
    is_quoted: bool,
}

impl Anchor {
    /// The replacement of the attribute's value.
    pub(crate) fn rewrite(&self, href: &str, rewrite: RewriteLink<'_>) -> Option<String> {
        // Browsers ignore the line breaks in a URL.
        let url = decode_attribute(href.trim()).replace(['\t', '\n', '\r'], "");
        let url = rewrite(&url, self.is_exempt)?;
        let url = url.replace('&', "&amp;").replace('"', "&quot;");
        let quote = if self.is_quoted { "" } else { "\"" };
        Some([quote, &url.replace('\'', "&#39;"), quote].concat())
    }
}

/// The links of a document, each with the range of its `href`.
pub(crate) fn anchors(html: &str) -> impl Iterator<Item = (Range<usize>, Anchor)> {
    // Outlook's buttons are VML shapes.
    let links = rendered_tags(html)
        .filter(|tag| tag.is_one_of(&["a", "area"]) || tag.name.starts_with("v:"));
    links.filter_map(|tag| {
        let range: Range<usize> = html.substr_range(tag.attribute("href")?)?.into();
        let anchor = Anchor {
            is_exempt: tag.attribute(NO_TRACK).is_some(),
            is_quoted: html[..range.start].ends_with(['"', '\'']),
        };
        Some((range, anchor))
    })
}

/// Replaces the `href` of each link as a [`RewriteLink`] decides. All other bytes stay.
pub fn rewrite_anchors(
    html: &str,
    mut rewrite: impl FnMut(&str, bool) -> Option<String>,
) -> String {
    let mut edits = Edits::default();
    for (range, anchor) in anchors(html) {
        if let Some(href) = anchor.rewrite(&html[range.clone()], &mut rewrite) {
            edits.replace(range, href);
        }
    }
    edits.apply(html)
}

/// The tags of a document, with those in conditional comments, which Outlook renders.
fn rendered_tags(html: &str) -> impl Iterator<Item = HtmlTag<'_>> {
    let with_conditional = pieces(html).flat_map(|piece| {
        let conditional = match piece {
            Piece::Comment(comment) => comment.strip_prefix("<!--").map(str::trim_start),
            Piece::Text(_) | Piece::Tag(_) => None,
        };
        let conditional = conditional.filter(|it| it.starts_with("[if"));
        std::iter::once(piece).chain(pieces(conditional.unwrap_or_default()))
    });
    with_conditional.filter_map(|piece| match piece {
        Piece::Tag(tag) => Some(tag),
        Piece::Text(_) | Piece::Comment(_) => None,
    })
}

/// The ranges of the http(s) URLs in plain text, without the punctuation of their sentences.
pub fn urls_in(text: &str) -> impl Iterator<Item = Range<usize>> {
    let mut end = 0;
    text.match_indices("http").filter_map(move |(start, _)| {
        let rest = &text[start..];
        if start < end || !(rest.starts_with("https://") || rest.starts_with("http://")) {
            return None;
        }
        end = start + url_at(rest).len();
        Some(start..end)
    })
}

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
        let is_foreign_end = || !it.is_ascii() && "“”«»‹›。、，）」".contains(it);
        it.is_whitespace() || matches!(it, '<' | '>' | '"') || is_foreign_end()
    });
    let punctuation = ['.', ',', ';', ':', '!', '?', '\'', '‘', '’', '…'];
    text[..end.unwrap_or(text.len())].trim_end_matches(punctuation)
}
