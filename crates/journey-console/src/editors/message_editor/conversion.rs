//! Converts the body of an email to another format. Template tags stay as they were written.

use journey_content::Brand;
use journey_model::document_format;
use pulldown_cmark::html::push_html;
use pulldown_cmark::{Event, Options, Parser};

/// An MJML document without sections, with the default styles of the visual editor.
pub(super) const EMPTY_DOCUMENT: &str = include_str!("../../shell/assets/scripts/email/empty.mjml");
/// Encloses the number of a template tag. Markdown leaves letters and digits unchanged.
const SLOT: &str = "zqtag";

/// Converts between two fields of a variant. `None` if the result would be another email.
pub(super) fn convert(body: &str, from: &str, to: &str, brand: &Brand) -> Option<String> {
    let pasted = document_format(body);
    if body.trim().is_empty() || pasted == Some(to) {
        return Some(body.to_owned());
    }
    match (pasted.unwrap_or(from), to) {
        ("mjml", _) => None,
        ("html", _) if pasted.is_some() => None,
        (_, "markdown") => Some(body.to_owned()),
        ("html", _) => Some(document(&[format!("<mj-text>{}</mj-text>", body.trim())])),
        (_, "html") => Some(html_blocks(body)?.join("\n") + "\n"),
        _ => {
            let blocks = html_blocks(body)?;
            let elements: Vec<String> = blocks.iter().map(|it| element(it, brand)).collect();
            Some(document(&elements))
        }
    }
}

/// The HTML of each paragraph, list or other top-level block of a Markdown template.
fn html_blocks(markdown: &str) -> Option<Vec<String>> {
    // Such a statement can repeat a table row or include Markdown, so it must run first.
    if markdown.lines().any(|it| it.trim_start().starts_with("{%")) {
        return None;
    }
    let (masked, tags) = without_tags(markdown);
    let restore = |(idx, text): (usize, &str)| {
        let tag = text.parse().ok().and_then(|it: usize| tags.get(it));
        tag.filter(|_| idx % 2 == 1)
            .map_or(text, |it| it)
            .to_owned()
    };
    let (mut blocks, mut events, mut depth) = (Vec::new(), Vec::new(), 0);
    for event in Parser::new_ext(
        &masked,
        Options::ENABLE_STRIKETHROUGH | Options::ENABLE_TABLES,
    ) {
        depth += i32::from(matches!(event, Event::Start(_)));
        depth -= i32::from(matches!(event, Event::End(_)));
        events.push(event);
        if depth == 0 {
            let mut html = String::new();
            push_html(&mut html, std::mem::take(&mut events).into_iter());
            blocks.push(html.trim().split(SLOT).enumerate().map(restore).collect());
        }
    }
    Some(blocks)
}

/// Replaces each template tag with a slot, and returns the tags.
fn without_tags(mut rest: &str) -> (String, Vec<&str>) {
    let (mut masked, mut tags) = (String::new(), Vec::new());
    let next = |text: &str| {
        let delimiters = [("{{", "}}"), ("{%", "%}"), ("{#", "#}")].into_iter();
        let opened = delimiters.filter_map(|(open, close)| Some((text.find(open)?, close)));
        let (start, close) = opened.min()?;
        Some((start, start + text[start..].find(close)? + close.len()))
    };
    while let Some((start, end)) = next(rest) {
        masked.extend([&rest[..start], SLOT, &tags.len().to_string(), SLOT]);
        tags.push(&rest[start..end]);
        rest = &rest[end..];
    }
    (masked + rest, tags)
}

/// The MJML element for one block of HTML.
fn element(html: &str, brand: &Brand) -> String {
    let between = |start: &str, end: &str| html.strip_circumfix(start, end);
    let link = between("<p><a ", "</a></p>").filter(|it| !it.contains("</a>"));
    if let Some((href, label)) = link.and_then(|it| it.split_once(" title=\"button\">")) {
        let (background, color) = (brand.color_or_default(), brand.contrast_color());
        let colors = format!("background-color=\"{background}\" color=\"{color}\"");
        return format!("<mj-button {href} {colors} align=\"left\">{label}</mj-button>");
    }
    if let Some(attributes) = between("<p><img ", " /></p>").filter(|it| !it.contains('<')) {
        return format!("<mj-image {attributes} />");
    }
    match between("<p>", "</p>").unwrap_or(html) {
        "<hr />" => "<mj-divider />".to_owned(),
        text => format!("<mj-text>{text}</mj-text>"),
    }
}

fn document(elements: &[String]) -> String {
    let section = format!(
        "  <mj-section background-color=\"#ffffff\">\n      <mj-column>\n        {}\n      \
         </mj-column>\n    </mj-section>\n  </mj-body>",
        elements.join("\n        ")
    );
    EMPTY_DOCUMENT.replace("</mj-body>", &section)
}
