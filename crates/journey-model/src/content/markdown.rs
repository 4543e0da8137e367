//! Converts a rendered Markdown template to HTML.

use pulldown_cmark::{Options, Parser, html::push_html};

use super::marks::{HTML_START, Slotted, TEXT_START, write_slot};
use super::tags::tags;

/// Converts the author's Markdown. The marked values are inserted afterwards and keep their marks.
pub(super) fn to_html(marked: &str) -> String {
    // Markdown would take `<` with a slot for a tag.
    let marked = marked.replace(&format!("<{TEXT_START}"), &format!("&lt;{TEXT_START}"));
    let slotted = Slotted::of(&marked);
    let options = Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH;
    let mut html = String::with_capacity(marked.len() * 2);
    push_html(&mut html, Parser::new_ext(&slotted.markup, options));
    html = html.replace(" title=\"button\">", " class=\"button\">");
    for (number, value) in slotted.values.iter().enumerate() {
        // Paragraphs cannot be nested, and the body of a digest item can have its own.
        if value.starts_with(HTML_START) && value.contains("</p>") {
            let mut slot = String::new();
            write_slot(&mut slot, number);
            html = html.replace(&format!("<p>{slot}</p>"), &slot);
        }
    }
    slotted.fill(html.trim_end())
}

/// Removes the `<p>` around a single paragraph, so that a digest can put it into a line or a list.
pub(super) fn without_single_paragraph(html: &str) -> &str {
    let inner = html
        .strip_prefix("<p>")
        .and_then(|it| it.strip_suffix("</p>"));
    inner.filter(|it| !it.contains("</p>")).unwrap_or(html)
}

/// Drops each line that has only a statement, because an empty line ends a Markdown table or
/// paragraph. The line break moves into a comment, so errors keep their line numbers.
pub(super) fn without_statement_lines(source: &str) -> String {
    let mut result = String::with_capacity(source.len());
    let mut at = 0;
    for tag in tags(source).iter().filter(|tag| tag.is_statement) {
        let before = source[..tag.range.start].trim_end_matches([' ', '\t']);
        let starts_line = before.is_empty() || before.ends_with('\n');
        if starts_line && source[tag.range.end..].starts_with('\n') {
            result.extend([&before[at..], &source[tag.range.clone()], "{#\n#}"]);
            at = tag.range.end + 1;
        }
    }
    result + &source[at..]
}
