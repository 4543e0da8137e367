//! Writes new values as YAML. Text is quoted unless every YAML reader takes it as the same text.

use std::fmt;

use crate::Value;

/// The longest collection that is written on one line. With its key and indentation, the line
/// then has about 100 characters.
const FLOW_CHARS_MAX: usize = 80;
/// Spaces per nesting level.
pub(crate) const INDENT: usize = 2;
/// Words that YAML 1.1 or 1.2 readers do not take as text, in any case.
const RESERVED: [&str; 12] = [
    "null", "true", "false", "yes", "no", "on", "off", "y", "n", "nan", "inf", "infinity",
];
/// Suffixes that make a number a duration or a percentage, which needs no quotes.
const UNITS: [&str; 7] = ["ms", "s", "m", "h", "d", "w", "%"];

/// The conventions of the document that a value is written into.
#[derive(Clone, Copy)]
pub(crate) struct Writer {
    pub(crate) is_json: bool,
    /// Whether short collections are written in `{ }` and `[ ]`.
    pub(crate) uses_flow: bool,
    pub(crate) uses_block_scalars: bool,
}

impl Writer {
    /// The style of new documents.
    pub(crate) const DEFAULT: Self = Self {
        is_json: false,
        uses_flow: true,
        uses_block_scalars: true,
    };

    /// A value on one line.
    pub(crate) fn inline(self, value: &Value, is_in_flow: bool) -> String {
        let children = value.children().into_iter();
        let children = children.map(|(key, value)| self.flow_child(key, value));
        let children = children.collect::<Vec<_>>().join(", ");
        match value {
            Value::Null => "null".to_owned(),
            Value::Text(text) => self.text(text, is_in_flow),
            Value::List(_) => format!("[{children}]"),
            Value::Map(_) if children.is_empty() => "{}".to_owned(),
            Value::Map(_) => format!("{{ {children} }}"),
            Value::Bool(_) | Value::Int(_) | Value::Float(_) => value.scalar_text(),
        }
    }

    /// An entry or item of a flow collection.
    pub(crate) fn flow_child(self, key: Option<&str>, value: &Value) -> String {
        let key = key.map(|key| format!("{}: ", self.text(key, true)));
        key.unwrap_or_default() + &self.inline(value, true)
    }

    /// An entry or item of a block collection that starts in `column`, without the indentation of
    /// its first line. `is_flow` overrides the default style of a collection.
    pub(crate) fn block_child(
        self,
        key: Option<&str>,
        value: &Value,
        column: usize,
        is_flow: Option<bool>,
    ) -> String {
        let head = key.map_or_else(|| "-".to_owned(), |key| self.text(key, false) + ":");
        head + &self.tail(value, key.is_none(), column, is_flow)
    }

    /// The part of [`Self::block_child`] after the colon or the dash.
    pub(crate) fn tail(
        self,
        value: &Value,
        is_item: bool,
        column: usize,
        is_flow: Option<bool>,
    ) -> String {
        let inner = column + INDENT;
        if let Some(text) = value.as_text().filter(|text| text.contains('\n'))
            && let Some(scalar) = self.block_scalar(text, column, inner)
        {
            return format!(" {scalar}");
        }
        let inline = self.inline(value, false);
        let is_flow =
            is_flow.unwrap_or_else(|| self.uses_flow && is_flat(value) && fits_line(value));
        let children = value.children();
        if is_flow || children.is_empty() {
            return format!(" {inline}");
        }
        let separator = format!("\n{}", " ".repeat(inner));
        let lines = children.into_iter();
        let lines: Vec<_> = lines
            .map(|(key, child)| self.block_child(key, child, inner, None))
            .collect();
        let first = if is_item { " " } else { &separator };
        format!("{first}{}", lines.join(&separator))
    }

    /// A literal block scalar whose lines start in column `inner`, if it can represent the text.
    pub(crate) fn block_scalar(self, text: &str, column: usize, inner: usize) -> Option<String> {
        let (body, chomping) = text.strip_suffix('\n').map_or((text, "-"), |it| (it, ""));
        let has_blank_end = body.rsplit('\n').next()?.trim().is_empty();
        let is_special = |c: char| needs_escape(c) && c != '\n' && c != '\t';
        if !self.uses_block_scalars || has_blank_end || body.contains(is_special) {
            return None;
        }
        // Readers take the indentation from the first line, unless the header states it.
        let mut scalar = if body.trim_start_matches('\n').starts_with([' ', '\t']) {
            format!("|{}{chomping}", inner - column)
        } else {
            format!("|{chomping}")
        };
        for line in body.split('\n') {
            scalar.push('\n');
            scalar.push_str(&" ".repeat(if line.is_empty() { 0 } else { inner }));
            scalar.push_str(line);
        }
        Some(scalar)
    }

    fn text(self, text: &str, is_in_flow: bool) -> String {
        if self.is_json {
            quoted(text, '"')
        } else if can_be_plain(text, is_in_flow) {
            text.to_owned()
        } else if text.contains(['"', '\\']) && !text.contains('\'') {
            quoted(text, '\'')
        } else {
            quoted(text, '"')
        }
    }
}

/// The value as YAML on one line.
impl fmt::Display for Value {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&Writer::DEFAULT.inline(self, false))
    }
}

/// The text in `quote`, or in double quotes if it needs escapes. The escapes are also valid JSON.
pub(crate) fn quoted(text: &str, quote: char) -> String {
    if quote == '\'' && !text.contains(needs_escape) {
        return format!("'{}'", text.replace('\'', "''"));
    }
    let escaped = text.chars().map(|c| match c {
        '"' | '\\' => format!("\\{c}"),
        '\n' => "\\n".to_owned(),
        '\t' => "\\t".to_owned(),
        c if needs_escape(c) => format!("\\u{:04x}", u32::from(c)),
        c => c.to_string(),
    });
    format!("\"{}\"", escaped.collect::<String>())
}

/// Whether a value is short enough for one line.
pub(crate) fn fits_line(value: &Value) -> bool {
    !has_line_break(value) && value.to_string().chars().count() <= FLOW_CHARS_MAX
}

/// Whether a value contains a line break at any depth.
pub(crate) fn has_line_break(value: &Value) -> bool {
    let children = value.children();
    value.as_text().is_some_and(|text| text.contains('\n'))
        || children.iter().any(|(_, child)| has_line_break(child))
}

/// Whether a collection contains only words, numbers and lists of those. Prose stays in block
/// style, so that it can grow into a block scalar.
fn is_flat(value: &Value) -> bool {
    value.children().iter().all(|(_, child)| match child {
        Value::Map(_) => false,
        Value::Text(text) => !text.is_empty() && !text.contains(char::is_whitespace),
        _ => is_flat(child),
    })
}

fn needs_escape(c: char) -> bool {
    c.is_control()
        || matches!(
            c,
            '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}'
        )
}

fn can_be_plain(text: &str, is_in_flow: bool) -> bool {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    if text.starts_with(|c: char| c.is_ascii_digit()) {
        return UNITS.contains(&unit);
    }
    let is_ambiguous = RESERVED.iter().any(|word| text.eq_ignore_ascii_case(word))
        || text.ends_with(|c: char| c.is_whitespace() || c == ':' || c == '-')
        || text.contains(": ")
        || text.contains(" #")
        || text.contains(needs_escape)
        || (is_in_flow && text.contains([',', '[', ']', '{', '}', ':', '?']));
    text.starts_with(char::is_alphabetic) && !is_ambiguous
}
