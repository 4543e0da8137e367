//! What is wrong with the source of an expression.

use std::ops::Range;

/// One problem, found when the expression is compiled.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpressionProblem {
    /// Bytes of the expression's source to underline; within it and on character boundaries, empty
    /// at its end.
    pub range: Range<usize>,
    /// For people: what is wrong, and what to do where that is known. No full stop.
    pub message: String,
    /// What to write instead of the text at `range`.
    pub suggestion: Option<String>,
}
