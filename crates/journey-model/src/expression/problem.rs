//! Compile errors of expressions.

use std::ops::Range;

/// One problem, found when the expression is compiled.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpressionProblem {
    /// Bytes of the expression's source to underline; within it and on character boundaries, empty
    /// at its end.
    pub range: Range<usize>,
    /// Describes the problem and, if known, the fix. No full stop.
    pub message: String,
    /// The replacement for the text at `range`.
    pub suggestion: Option<String>,
}
