//! Column references, and templates with column placeholders.

/// A column, by position or by header name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ColumnRef {
    /// The 1-based position.
    Number(usize),
    /// The name in the header.
    Name(String),
}

/// A text with columns inserted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Template {
    /// The parts in order.
    pub parts: Vec<TemplatePart>,
}

/// A piece of a [`Template`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TemplatePart {
    /// Literal text.
    Text(String),
    /// `{name}` or `{3}`.
    Column(ColumnRef),
    /// `{line}`: the number of the line in its file, from 1.
    Line,
    /// `{row}`: the row's hash and the number of identical earlier rows, or the column named `row`.
    Row,
}

/// The placeholders that are not columns.
const LINE: &str = "line";
/// The name of the placeholder `{row}`.
pub const ROW: &str = "row";

impl Template {
    /// A template that consists of one column.
    pub(super) fn column(column: ColumnRef) -> Self {
        Self {
            parts: vec![TemplatePart::Column(column)],
        }
    }

    /// Reads a text with `{name}`, `{3}`, `{line}` and `{row}` in it.
    ///
    /// # Errors
    /// A message that describes the syntax error.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut parts = Vec::new();
        let mut rest = text;
        while let Some(open) = rest.find('{') {
            let close = rest[open..]
                .find('}')
                .ok_or_else(|| "`{` is never closed".to_owned())?;
            if open > 0 {
                parts.push(TemplatePart::Text(rest[..open].to_owned()));
            }
            let name = &rest[open + 1..open + close];
            parts.push(match name {
                "" => return Err("`{}` names no column".to_owned()),
                LINE => TemplatePart::Line,
                ROW => TemplatePart::Row,
                name => TemplatePart::Column(ColumnRef::of(name)),
            });
            rest = &rest[open + close + 1..];
        }
        if !rest.is_empty() {
            parts.push(TemplatePart::Text(rest.to_owned()));
        }
        Ok(Self { parts })
    }

    /// The columns it inserts.
    pub fn columns(&self) -> impl Iterator<Item = &ColumnRef> {
        self.parts.iter().filter_map(|part| match part {
            TemplatePart::Column(column) => Some(column),
            TemplatePart::Text(_) | TemplatePart::Line | TemplatePart::Row => None,
        })
    }

    /// The column, if it is the template's only part.
    pub fn only_column(&self) -> Option<&ColumnRef> {
        match self.parts.as_slice() {
            [TemplatePart::Column(column)] => Some(column),
            _ => None,
        }
    }

    /// Whether the template contains this part.
    pub fn has(&self, part: &TemplatePart) -> bool {
        self.parts.contains(part)
    }

    /// Whether every line gives the same text.
    pub(super) fn is_fixed(&self) -> bool {
        let is_text = |part: &TemplatePart| matches!(part, TemplatePart::Text(_));
        self.parts.iter().all(is_text)
    }

    /// The text as it was written.
    pub(super) fn source(&self) -> String {
        self.parts
            .iter()
            .map(|part| match part {
                TemplatePart::Text(text) => text.clone(),
                TemplatePart::Column(ColumnRef::Number(number)) => format!("{{{number}}}"),
                TemplatePart::Column(ColumnRef::Name(name)) => format!("{{{name}}}"),
                TemplatePart::Line => "{line}".to_owned(),
                TemplatePart::Row => "{row}".to_owned(),
            })
            .collect()
    }
}

impl ColumnRef {
    /// A number from 1, or a name.
    pub(super) fn of(text: &str) -> Self {
        match text.parse() {
            Ok(number) if number > 0 => Self::Number(number),
            _ => Self::Name(text.to_owned()),
        }
    }
}

impl std::fmt::Display for ColumnRef {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Number(number) => write!(formatter, "column {number}"),
            Self::Name(name) => write!(formatter, "column `{name}`"),
        }
    }
}
