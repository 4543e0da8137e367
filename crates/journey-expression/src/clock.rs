//! Comparisons with `now` in segments and `qualify` triggers.
//!
//! A timer must wake the customer when such a comparison changes its result. That instant is known
//! if both sides are sums and differences of `now` and values that do not depend on it: the
//! difference of the sides then changes at a constant rate.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "every other kind of node must be independent of `now`"
)]

use journey_types::Timestamp;

use crate::dependencies::Dependencies;
use crate::node::{Node, Operator, Place};
use crate::scope::Scope;
use crate::site::{Position, Site};
use crate::{Expression, ExpressionProblem, evaluate};

const NOT_COMPUTABLE: &str = "the time at which this condition changes cannot be computed: `now` may only be added, subtracted and compared with `<`, `<=`, `>` or `>=`, as in `customer.traits.trial_end - now < span('3d')`; for birthdays use an `anniversary` trigger, and for calendar rules a `schedule`";

impl Expression {
    /// The earliest instant at which one of the comparisons with `now` changes its result, if the
    /// other inputs stay the same.
    #[must_use]
    pub fn next_change(&self, scope: &Scope<'_>) -> Option<Timestamp> {
        evaluate::next_change(&self.0.root, *scope)
    }
}

/// Rejects a segment or `qualify` condition that uses `now` in a way that no timer can follow.
pub(crate) fn check(
    root: &Node,
    source: &str,
    site: &Site<'_>,
) -> Result<(), Vec<ExpressionProblem>> {
    if !matches!(site.position, Position::Segment | Position::Qualify) || is_computable(root) {
        return Ok(());
    }
    Err(vec![ExpressionProblem {
        range: 0..source.len(),
        message: NOT_COMPUTABLE.to_owned(),
        suggestion: None,
    }])
}

/// How many milliseconds the left operand gains on the right one per millisecond.
pub(crate) fn rate_of_difference([left, right]: &[Node; 2]) -> i64 {
    rate(left) - rate(right)
}

fn rate(node: &Node) -> i64 {
    match node {
        Node::Place(Place::Now) => 1,
        Node::Negate(operand) => -rate(operand),
        Node::Arithmetic {
            operator: Operator::Add,
            operands,
        } => operands.iter().map(rate).sum(),
        Node::Arithmetic {
            operator: Operator::Subtract,
            operands,
        } => rate_of_difference(operands),
        _ => 0,
    }
}

/// Whether the value changes with `now` only through comparisons of linear operands.
fn is_computable(node: &Node) -> bool {
    match node {
        Node::Compare { operands, .. } => operands.iter().all(is_linear),
        Node::Logic { operands, .. }
        | Node::Equal { operands, .. }
        | Node::Arithmetic { operands, .. } => operands.iter().all(is_computable),
        Node::Not(operand) => is_computable(operand),
        Node::Conditional(parts) => parts.iter().all(is_computable),
        Node::Call { arguments, .. } => arguments.iter().all(is_computable),
        Node::Each(each) => {
            let mut parts = each.condition.iter().chain(&each.mapped);
            is_computable(&each.range) && parts.all(is_computable)
        }
        _ => !Dependencies::of(node).time,
    }
}

fn is_linear(node: &Node) -> bool {
    match node {
        Node::Place(Place::Now) => true,
        Node::Negate(operand) => is_linear(operand),
        Node::Arithmetic {
            operator: Operator::Add | Operator::Subtract,
            operands,
        } => operands.iter().all(is_linear),
        _ => is_computable(node),
    }
}
