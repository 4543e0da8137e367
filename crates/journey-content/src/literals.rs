//! Finds literal text in a template that cannot work in an email.

use std::ops::Range;

use journey_types::email::{domain_of, names_address};

/// The fix for a `sender` or `reply_to` that is never a valid address. A template with a tag is
/// judged only when it is rendered.
pub fn invalid_address(field: &str, source: &str) -> Option<&'static str> {
    let source = source.trim();
    let has_brackets = source.contains('<') && source.ends_with('>');
    let fix = match field {
        "sender" if names_address(source) || has_brackets => {
            "write a name, an address, or both as `Corner shop <hello@shop.example>`"
        }
        "reply_to" if !source.is_empty() => "write one address, such as `help@shop.example`",
        _ => return None,
    };
    (!source.contains('{') && domain_of(source).is_none()).then_some(fix)
}

/// The links in HTML or Markdown that have no scheme. An email has no base URL to complete them.
pub fn relative_links(source: &str) -> impl Iterator<Item = Range<usize>> {
    let starts = ["href=\"", "href='", "]("].into_iter();
    let starts = starts.flat_map(|it| source.match_indices(it).map(|(at, it)| at + it.len()));
    starts.filter_map(|start| {
        let is_plain = |it: char| it.is_alphanumeric() || "-._+".contains(it);
        let rest = &source[start..];
        let after_name = rest.trim_start_matches(is_plain);
        let name = &rest[..rest.len() - after_name.len()];
        let is_relative = (name.contains('.') || after_name.starts_with('/'))
            && !after_name.starts_with([':', '{']);
        is_relative.then(|| start..start + name.len().max(1))
    })
}
