//! Converts the body of an email to another format. Template tags stay as they were written.

use journey_content::Brand;
use journey_edit::Value;
use journey_model::document_format;
use pulldown_cmark::html::push_html;
use pulldown_cmark::{Event, Options, Parser};

use super::controls::body_key;
use super::variants::text_of;
use super::visual::{Branding, EMPTY_DOCUMENT};

/// Encloses the number of a template tag. Markdown leaves letters and digits unchanged.
const SLOT: &str = "zqtag";
/// The attributes of the visual editor's footer block.
const FOOTER_ATTRIBUTES: &str =
    r##"css-class="footer" align="center" color="#63636b" font-size="13px""##;

/// Converts the body for the field `to`. `None` if the result would be another email.
pub(super) fn convert(variant: &Value, to: &str, mut branding: Branding<'_>) -> Option<String> {
    let from = body_key(variant);
    let body = &text_of(variant, from);
    let pasted = document_format(body);
    if body.trim().is_empty() || pasted == Some(to) {
        return Some(body.to_owned());
    }
    match (pasted.unwrap_or(from), to) {
        ("mjml", _) => None,
        ("html", _) if pasted.is_some() => None,
        (_, "markdown") => Some(body.to_owned()),
        ("html", _) => Some(document(
            &[format!("<mj-text>{}</mj-text>", body.trim())],
            None,
        )),
        (_, "html") => Some(html_blocks(body)?.join("\n") + "\n"),
        _ => {
            let blocks = html_blocks(body)?;
            let elements = Vec::from_iter(blocks.iter().map(|it| element(it, branding.brand)));
            // The recipient of a confirmation email has no subscription to end.
            branding.has_public_url &= !body.contains("confirm_url");
            let has_frame = from == "markdown" && text_of(variant, "layout") != "none";
            Some(document(&elements, has_frame.then_some(branding)))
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
        return format!("<mj-image {attributes} fluid-on-mobile=\"true\" />");
    }
    match between("<p>", "</p>").unwrap_or(html) {
        "<hr />" => "<mj-divider />".to_owned(),
        text => format!("<mj-text>{text}</mj-text>"),
    }
}

/// A design with these blocks. `frame` adds the brand's header and footer, as the built-in layout does.
fn document(blocks: &[String], frame: Option<Branding<'_>>) -> String {
    let section = |attributes: &str, blocks: &str| {
        format!(
            "  <mj-section{attributes}>\n      <mj-column>\n        {blocks}\n      \
             </mj-column>\n    </mj-section>\n  "
        )
    };
    let header = frame.and_then(Branding::header);
    let footer = frame.map(Branding::footer).filter(|it| !it.is_empty());
    let sections = [
        header.map(|it| section(r#" padding="14px 0px""#, &it)),
        Some(section(
            r##" background-color="#ffffff""##,
            &blocks.join("\n        "),
        )),
        footer.map(|it| section("", &format!("<mj-text {FOOTER_ATTRIBUTES}>{it}</mj-text>"))),
    ];
    let sections: String = sections.into_iter().flatten().collect();
    EMPTY_DOCUMENT.replace("</mj-body>", &(sections + "</mj-body>"))
}
