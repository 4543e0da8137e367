//! Finds literal text in a template that cannot work in a message.

use std::collections::BTreeSet;
use std::ops::Range;

use journey_types::email::{domain_of, names_address};

use crate::anchors::urls_in;
use crate::field_names::{HTML, MARKDOWN, MJML};
use crate::foreign_tags::foreign_tags;
use crate::limits::{BROKEN_LINKS_MAX, GMAIL_CLIP_SIZE_BYTES, TEMPLATE_SIZE_BYTES_MAX};
use crate::proofread::EMPTY_URLS;
use crate::tags::scan;

/// The hosts of the links in templates and starters.
const SAMPLE_HOSTS: &str = "example.com example.org example.net yourdomain.com yourwebsite.com";
/// Replaces each byte of a template tag.
const FILLER: &str = "~";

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
        text.replace_range(range.clone(), &FILLER.repeat(range.len()));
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

/// Finds the links and images of a field whose URL cannot work. Returns each distinct URL with
/// its range in the template, its message and its fix.
#[must_use]
pub fn broken_links(field: &str, source: &str) -> Vec<(Range<usize>, String, String)> {
    if source.len() > TEMPLATE_SIZE_BYTES_MAX {
        return Vec::new();
    }
    let text = literal_text(source);
    let mut urls = misspelled_urls(&text);
    // MJML can complete a relative link with the `base-url` of its parent.
    if [HTML, MARKDOWN, MJML].contains(&field) && !source.contains("base-url") {
        urls.extend(linked_urls(&text, field == MARKDOWN));
    }
    urls.sort_by_key(|range| range.start);
    let mut seen = BTreeSet::new();
    let found = urls.into_iter().filter_map(|range| {
        let (cause, fix) = url_defect(&text[range.clone()])?;
        let url = &source[range.clone()];
        let message = format!("the URL `{url}` {cause}, so it does not work in a message");
        seen.insert(url).then(|| (range, message, fix.to_owned()))
    });
    found.take(BROKEN_LINKS_MAX).collect()
}

/// The values of `href` and `src`, and the targets of Markdown links.
fn linked_urls(text: &str, is_markdown: bool) -> Vec<Range<usize>> {
    let mut urls = Vec::new();
    for open in ["href=\"", "href='", "src=\"", "src='"] {
        let quote = &open[open.len() - 1..];
        for (at, _) in text.match_indices(open) {
            let value = text[at + open.len()..].split_once(quote);
            if let Some((url, _)) = value.filter(|_| text[..at].ends_with(char::is_whitespace)) {
                urls.extend(range_in(text, url.trim()));
            }
        }
    }
    for (at, open) in text.match_indices("](").filter(|_| is_markdown) {
        let target = text[at + open.len()..].trim_start_matches([' ', '<']);
        urls.extend(range_in(text, up_to_url_end(target)));
    }
    urls
}

/// The URLs anywhere in a text whose scheme is a mistyped `https`.
fn misspelled_urls(text: &str) -> Vec<Range<usize>> {
    let urls = text.match_indices("://").filter_map(|(at, _)| {
        let start = text[..at].trim_end_matches(is_scheme_char).len();
        is_misspelled(&text[start..at]).then(|| start..start + up_to_url_end(&text[start..]).len())
    });
    urls.collect()
}

fn range_in(text: &str, part: &str) -> Option<Range<usize>> {
    text.substr_range(part).map(Into::into)
}

fn up_to_url_end(text: &str) -> &str {
    let is_end = |letter: char| letter.is_whitespace() || ")<>\"'".contains(letter);
    text.split(is_end).next().unwrap_or_default()
}

const fn is_scheme_char(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '+' | '-' | '.')
}

/// Any other unknown scheme can open an app.
fn is_misspelled(scheme: &str) -> bool {
    let scheme = scheme.to_ascii_lowercase();
    let is_shuffled = scheme.chars().all(|letter| "htps".contains(letter))
        && scheme.contains('t')
        && scheme.len() >= "htp".len();
    (is_shuffled || scheme.starts_with("htt")) && scheme != "http" && scheme != "https"
}

/// The cause and the fix, if a URL cannot work. `url` has [`FILLER`] in place of its template tags.
fn url_defect(url: &str) -> Option<(&'static str, &'static str)> {
    let rest = url.trim_start_matches(is_scheme_char);
    let scheme = &url[..url.len() - rest.len()];
    // An empty link and another tool's merge tag have their own warnings.
    let is_reported = EMPTY_URLS.contains(&url) || url.starts_with(['*', '%', '[', '{', '<']);
    // A dispatch adds the public URL to the path of an uploaded image.
    let is_completed = rest.starts_with(FILLER) || url.starts_with('#') || url.starts_with("/m/i/");
    if is_reported || is_completed {
        return None;
    }
    // In `shop.example:8080/sale`, the colon precedes a port.
    let has_scheme = rest.starts_with("://") || (rest.starts_with(':') && !scheme.contains('.'));
    if scheme.is_empty() || !has_scheme {
        return Some(("has no `https://`", "write the whole URL"));
    }
    if is_misspelled(scheme) {
        return Some(("has a misspelled scheme", "start it with `https://`"));
    }
    let is_web = scheme.eq_ignore_ascii_case("http") || scheme.eq_ignore_ascii_case("https");
    let host = rest.strip_prefix("://").unwrap_or_default();
    let host = host.split(['/', '?', '#']).next().unwrap_or_default();
    let has_host = !host.is_empty() && !host.ends_with(':') && !host.contains(' ');
    (is_web && !has_host).then_some(("has no valid host", "write it as `https://HOST/PATH`"))
}
