//! Finds literal text in a template that cannot work in a message.

use std::ops::Range;

use journey_types::email::{domain_of, names_address};

use crate::anchors::urls_in;
use crate::field_names::MJML;
use crate::foreign_tags::foreign_tags;
use crate::limits::{GMAIL_CLIP_SIZE_BYTES, TEMPLATE_SIZE_BYTES_MAX};
use crate::proofread::EMPTY_URLS;
use crate::tags::scan;

/// The hosts of the links in templates and starters.
const SAMPLE_HOSTS: &str = "example.com example.org example.net yourdomain.com yourwebsite.com";

/// Finds other tools' merge tags, the first sample link, the first empty link, and HTML that Gmail
/// clips. Returns each with its range in the template, its message and its fix.
#[must_use]
pub fn leftovers(field: &str, source: &str) -> Vec<(Range<usize>, String, String)> {
    if source.len() > TEMPLATE_SIZE_BYTES_MAX {
        return Vec::new();
    }
    let (text, mut found) = (literal_text(source), Vec::new());
    for (range, meant) in foreign_tags(&text) {
        let tag = &source[range.clone()];
        let message = format!("`{tag}` is a merge tag of another tool, and is sent as it is");
        found.push((range, message, format!("replace it with `{meant}`")));
    }
    if let Some(range) = urls_in(&text).find(|it| is_sample(&text[it.clone()])) {
        let (url, fix) = (
            &source[range.clone()],
            "replace it with a link to your own site",
        );
        let message = format!("the message links to the placeholder `{url}`");
        found.push((range, message, fix.to_owned()));
    }
    let (message, fix) = ("a link has no URL", "add the URL, or remove the link");
    found.extend(first_empty_link(&text).map(|it| (it, message.to_owned(), fix.to_owned())));
    let compiled = (field == MJML).then(|| crate::mjml::html_size_bytes(source));
    let size_bytes = compiled.flatten().unwrap_or(source.len());
    if size_bytes > GMAIL_CLIP_SIZE_BYTES {
        let (size, limit) = (size_bytes.div_ceil(1_000), GMAIL_CLIP_SIZE_BYTES / 1_000);
        let message = format!("the email has {size} KB, and Gmail clips it after {limit} KB");
        let fix = "shorten it, so that its unsubscribe link stays visible";
        found.push((0..0, message, fix.to_owned()));
    }
    found
}

/// The source with filler of the same length in place of its tags, comments and `raw` blocks.
fn literal_text(source: &str) -> String {
    let (scan, mut text) = (scan(source), source.to_owned());
    let pairs = scan.tags.windows(2);
    let raw = pairs.filter(|it| it[0].statement().is_some_and(|it| it.text == "raw"));
    let raw = raw.map(|it| it[0].range.end..it[1].range.start);
    let tags = scan.tags.iter().map(|it| it.range.clone());
    for range in tags.chain(raw).chain(scan.comments.iter().cloned()) {
        text.replace_range(range.clone(), &"~".repeat(range.len()));
    }
    text
}

fn is_sample(url: &str) -> bool {
    let host = url.split(['/', '?', '#']).nth(2).unwrap_or_default();
    let host = host.trim_start_matches("www.");
    SAMPLE_HOSTS.split(' ').any(|it| it == host)
}

fn first_empty_link(text: &str) -> Option<Range<usize>> {
    let delimiters = [("href=\"", '"'), ("href='", '\''), ("](", ')')];
    delimiters.into_iter().find_map(|(open, close)| {
        text.match_indices(open).find_map(|(at, _)| {
            let rest = &text[at + open.len()..];
            // A button in Markdown has a title after its URL.
            let ends = |it: &str| it.trim_start_matches(' ').starts_with([close, '"']);
            let mut urls = EMPTY_URLS.iter();
            let url = urls.find(|it| rest.strip_prefix(**it).is_some_and(ends))?;
            Some(at..at + open.len() + url.len())
        })
    })
}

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
            && !after_name.starts_with([':', '{'])
            // A dispatch adds the public URL to the path of an uploaded image.
            && !rest.starts_with("/m/i/");
        is_relative.then(|| start..start + name.len().max(1))
    })
}
