//! Converts between CEL conditions and the rows of a condition builder.
//!
//! Every expression can be shown: a part that is no known form becomes a row of
//! [`Subject::Expression`]. A row that the user has not changed keeps its source text. A group is
//! an expression row that has rows of its own, see [`Row::group`].
//!
//! Written rows never fail. If a value is missing or has another type, a positive operator such as
//! "is" does not match, and a negative one such as "is not" matches.

mod forms;
mod operators;
mod references;
mod subject;
mod tokens;
mod words;

pub use self::operators::{Group, OPERATORS, Operand, Operator};
pub use self::references::{past_events, selected_message};
pub use self::subject::Subject;
pub use self::words::message_name;
use crate::error::EditError;

/// Levels of groups that are described in words. It bounds the recursion for any source.
const DESCRIBED_DEPTH_MAX: usize = 4;

/// Rows of which all or any must match.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Condition {
    /// Whether one matching row is enough.
    pub is_any: bool,
    /// The rows. Without any, the expression is empty.
    pub rows: Vec<Row>,
}

/// One test, as the user has typed it. Parts that its operator does not use are ignored.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Row {
    /// What is tested.
    pub subject: Subject,
    /// The name of the trait, event or other subject, or the text of an expression.
    pub name: String,
    /// The id of one of the [`OPERATORS`].
    pub operator: String,
    /// The text, number or date to compare with.
    pub value: String,
    /// A duration such as `30d`. For events, empty means all time.
    pub period: String,
    /// The property that [`Subject::Total`] adds up.
    pub property: String,
}

impl Condition {
    /// The rows of an expression.
    #[must_use]
    pub fn parse(expression: &str) -> Self {
        let (is_any, rows) = rows_of(expression);
        let rows = rows.into_iter().map(|(row, _)| row).collect();
        Self { is_any, rows }
    }

    /// Returns the expression. Rows that are also in `original` keep their text, and if nothing has
    /// changed, the result is `original`.
    ///
    /// # Errors
    /// When a row is incomplete or has an invalid value.
    pub fn write(&self, original: &str) -> Result<String, EditError> {
        let (was_any, old) = rows_of(original);
        let old = old.iter().map(|(row, source)| (forms::write(row), *source));
        let old: Vec<_> = old.collect();
        let mut new = Vec::new();
        for (number, row) in (1..).zip(&self.rows) {
            let invalid = |reason| EditError::Invalid(format!("Condition {number}: {reason}."));
            new.push(Ok(forms::write(row).map_err(invalid)?));
        }
        let is_joined_alike = self.is_any == was_any || new.len() < 2;
        if is_joined_alike && new.iter().eq(old.iter().map(|(written, _)| written)) {
            return Ok(original.to_owned());
        }
        let terms = new.iter().flatten().map(|written| {
            let kept = old.iter().find(|(it, _)| it.as_ref() == Ok(written));
            let term = kept.map_or(written.as_str(), |(_, source)| source);
            match new.len() {
                1 => term.to_owned(),
                _ => tokens::enclosed(term),
            }
        });
        let joint = if self.is_any { " || " } else { " && " };
        Ok(terms.collect::<Vec<_>>().join(joint))
    }

    /// The condition in words, such as `plan is “pro” and purchase happened`.
    #[must_use]
    pub fn describe(&self) -> String {
        self.describe_with(&|_| None)
    }

    /// Like [`Self::describe`], but shows the title of a row's subject instead of its id, if
    /// `title_of` returns one.
    #[must_use]
    pub fn describe_with(&self, title_of: &dyn Fn(&Row) -> Option<String>) -> String {
        self.describe_at(0, title_of)
    }

    fn describe_at(&self, depth: usize, title_of: &dyn Fn(&Row) -> Option<String>) -> String {
        let rows = self
            .rows
            .iter()
            .map(|row| match (row.group(), row.subject) {
                (Some(group), _) if depth < DESCRIBED_DEPTH_MAX => {
                    format!("({})", group.describe_at(depth + 1, title_of))
                }
                (_, Subject::Expression) if self.rows.len() > 1 => tokens::enclosed(&row.name),
                _ => words::describe(&Row {
                    name: title_of(row).unwrap_or_else(|| row.name.clone()),
                    ..row.clone()
                }),
            });
        let joint = if self.is_any { " or " } else { " and " };
        rows.collect::<Vec<_>>().join(joint)
    }
}

impl Row {
    /// The rows of an expression row that joins several terms, such as `a || b`.
    #[must_use]
    pub fn group(&self) -> Option<Condition> {
        let inner = (self.subject == Subject::Expression).then(|| Condition::parse(&self.name));
        inner.filter(|it| it.rows.len() > 1)
    }

    /// Whether the user has not filled in the row.
    #[must_use]
    pub fn is_blank(&self) -> bool {
        let has_value = self.subject != Subject::Expression && !self.value.is_empty();
        self.subject.is_named() && self.name.trim().is_empty() && !has_value
    }
}

/// Whether the rows are alternatives, and each row with its source text.
fn rows_of(expression: &str) -> (bool, Vec<(Row, &str)>) {
    let whole = tokens::unenclosed(expression);
    if whole.is_empty() {
        return (false, Vec::new());
    }
    if let Some(row) = forms::read(whole) {
        return (false, vec![(row, whole)]);
    }
    let (is_any, terms) = tokens::terms(whole);
    let rows = terms.into_iter().map(tokens::unenclosed).map(|term| {
        let row = forms::read(term).unwrap_or_else(|| Row {
            subject: Subject::Expression,
            name: term.to_owned(),
            ..Row::default()
        });
        (row, term)
    });
    (is_any, rows.collect())
}

#[cfg(test)]
mod tests;
