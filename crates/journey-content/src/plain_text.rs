//! Generates the text part of an email from its HTML or MJML.

use crate::holes::fill_into;
use crate::html::{HtmlTag, Piece, decode_attribute, decode_entities, pieces};
use crate::marks::HOLE;

/// Elements whose contents a reader does not see.
const HIDDEN: [&str; 5] = ["head", "mj-head", "style", "script", "title"];
/// Elements that an empty line separates from their surroundings.
const PARAGRAPHS: [&str; 15] = [
    "p",
    "h1",
    "h2",
    "h3",
    "h4",
    "h5",
    "h6",
    "blockquote",
    "table",
    "hr",
    "mj-text",
    "mj-button",
    "mj-image",
    "mj-table",
    "mj-section",
];
/// Elements that start on a new line.
const LINES: [&str; 8] = [
    "div",
    "tr",
    "dt",
    "dd",
    "mj-navbar-link",
    "mj-social-element",
    "mj-accordion-title",
    "mj-accordion-text",
];

/// Converts HTML to text with paragraphs, list markers and the URL after each link.
pub(crate) fn plain_text(html: &str) -> String {
    Outline::of(html).text(&[])
}

/// The visible parts of a document. They can have holes, so all copies of an email share them.
pub(crate) struct Outline(Vec<Item>);

enum Item {
    Text(String),
    Tag(OutlineTag),
}

/// A tag, reduced to its effect on the text.
struct OutlineTag {
    name: String,
    role: Role,
    is_image: bool,
    is_closing: bool,
    is_self_closing: bool,
    href: Option<String>,
    alt: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Inline,
    Paragraph,
    Preformatted,
    Line,
    Break,
    Cell,
    BulletList,
    NumberedList,
    ListItem,
}

/// The elements of each role but `Inline`.
const ROLES: [(Role, &[&str]); 8] = [
    (Role::Paragraph, &PARAGRAPHS),
    (Role::Preformatted, &["pre"]),
    (Role::Line, &LINES),
    (Role::Break, &["br"]),
    (Role::Cell, &["td", "th"]),
    (Role::BulletList, &["ul"]),
    (Role::NumberedList, &["ol"]),
    (Role::ListItem, &["li"]),
];

impl Outline {
    pub(crate) fn of(html: &str) -> Self {
        let (mut items, mut hidden_by) = (Vec::new(), None);
        for piece in pieces(html) {
            match (piece, hidden_by) {
                (Piece::Tag(tag), Some(name)) if tag.is_closing && tag.is_one_of(&[name]) => {
                    hidden_by = None;
                }
                (Piece::Tag(tag), None) if tag.is_one_of(&HIDDEN) => {
                    let has_contents = !tag.is_closing && !tag.source.ends_with("/>");
                    hidden_by = has_contents.then_some(tag.name);
                }
                (Piece::Tag(tag), None) => items.push(Item::Tag(OutlineTag::of(&tag))),
                (Piece::Text(text), None) => items.push(Item::Text(text.to_owned())),
                (Piece::Comment(_), _) | (_, Some(_)) => {}
            }
        }
        Self(items)
    }

    /// The text of the copy that has these values in its holes.
    pub(crate) fn text(&self, values: &[&str]) -> String {
        let mut writer = TextWriter {
            values,
            ..TextWriter::default()
        };
        for item in &self.0 {
            match item {
                Item::Text(text) => writer.write_html(text),
                Item::Tag(tag) => writer.tag(tag),
            }
        }
        writer.text
    }

    pub(crate) fn size_bytes(&self) -> usize {
        size_of_val(self.0.as_slice())
    }
}

impl OutlineTag {
    fn of(tag: &HtmlTag<'_>) -> Self {
        let role = ROLES.iter().find(|(_, names)| tag.is_one_of(names));
        Self {
            name: tag.name.to_ascii_lowercase(),
            role: role.map_or(Role::Inline, |(role, _)| *role),
            is_image: tag.is_one_of(&["img", "mj-image"]),
            is_closing: tag.is_closing,
            is_self_closing: tag.source.ends_with("/>"),
            href: tag.attribute("href").map(str::to_owned),
            alt: tag.attribute("alt").map(str::to_owned),
        }
    }
}

#[derive(Default)]
struct TextWriter<'h> {
    values: &'h [&'h str],
    text: String,
    /// The line breaks and the space to write before the next word.
    n_breaks: usize,
    has_space: bool,
    /// The list marker to write before the next word.
    marker: Option<String>,
    is_preformatted: bool,
    /// For each open list, the number of its last item. `None` for a list with bullets.
    lists: Vec<Option<usize>>,
    /// The open link: its element, its URL and the start of its text.
    link: Option<(&'h str, String, usize)>,
}

impl<'h> TextWriter<'h> {
    fn filled(&self, shape: &str) -> String {
        let mut filled = String::new();
        fill_into(&mut filled, shape, self.values);
        filled
    }

    fn write_html(&mut self, html: &str) {
        if html.contains(['&', HOLE]) {
            self.write(&decode_entities(&self.filled(html)));
        } else {
            self.write(html);
        }
    }

    fn write(&mut self, text: &str) {
        for letter in text.chars() {
            if letter == '\n' && self.is_preformatted {
                self.n_breaks += 1;
            } else if letter.is_ascii_whitespace() && !self.is_preformatted {
                self.has_space = true;
            } else {
                self.separate();
                self.text.push(letter);
            }
        }
    }

    fn separate(&mut self) {
        if !self.text.is_empty() {
            self.text.extend(std::iter::repeat_n('\n', self.n_breaks));
            if self.has_space && self.n_breaks == 0 {
                self.text.push(' ');
            }
        }
        self.text.extend(self.marker.take());
        (self.n_breaks, self.has_space) = (0, false);
    }

    fn tag(&mut self, tag: &'h OutlineTag) {
        self.has_space |= tag.is_image;
        self.follow_link(tag);
        let n_breaks = match tag.role {
            Role::Inline => 0,
            Role::Paragraph => 2,
            Role::Line => 1,
            Role::Break => self.n_breaks + 1,
            Role::Cell => {
                self.has_space = true;
                0
            }
            Role::Preformatted => {
                self.is_preformatted = !tag.is_closing;
                2
            }
            Role::ListItem => {
                self.marker = (!tag.is_closing).then(|| self.next_marker());
                1
            }
            Role::BulletList | Role::NumberedList => self.list(tag),
        };
        self.n_breaks = self.n_breaks.max(n_breaks);
    }

    /// Opens or closes a list, and returns the number of line breaks around it.
    fn list(&mut self, tag: &OutlineTag) -> usize {
        if tag.is_closing {
            self.lists.pop();
        }
        let n_breaks = if self.lists.is_empty() { 2 } else { 1 };
        if !tag.is_closing {
            let is_numbered = tag.role == Role::NumberedList;
            self.lists.push(is_numbered.then_some(0));
        }
        n_breaks
    }

    fn next_marker(&mut self) -> String {
        let indent = if self.lists.len() > 1 { "  " } else { "" };
        match self.lists.last_mut() {
            Some(Some(number)) => {
                *number += 1;
                format!("{indent}{number}. ")
            }
            Some(None) | None => format!("{indent}- "),
        }
    }

    /// Writes an image as its `alt` text, and a link as `text (URL)`.
    fn follow_link(&mut self, tag: &'h OutlineTag) {
        if let Some(url) = &tag.href {
            self.link = Some((
                &tag.name,
                decode_attribute(self.filled(url).trim()).replace(['\t', '\n', '\r'], ""),
                self.text.len(),
            ));
        }
        if let Some(alt) = &tag.alt {
            self.write_html(alt);
        }
        let ends = tag.is_closing || tag.is_self_closing;
        let Some((_, url, start)) = self.link.take_if(|link| ends && link.0 == tag.name) else {
            return;
        };
        let label = self.text[start..].trim();
        // A mail client ends a link at a space.
        let encoded = url.starts_with("http").then(|| url.replace(' ', "%20"));
        let address = encoded.as_deref().unwrap_or(&url).trim_prefix("mailto:");
        if label.is_empty() && !url.starts_with('#') {
            self.write(address);
        } else if label != address && !url.is_empty() && !url.starts_with('#') {
            self.write(&format!(" ({address})"));
        }
    }
}
