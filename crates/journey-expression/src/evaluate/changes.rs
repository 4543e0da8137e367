//! Finds the next instant at which a comparison with `now` changes its result.

use journey_types::{TimeSpan, Timestamp};

use super::Evaluation;
use crate::clock::rate_of_difference;
use crate::node::{Comparison, Node, Operator};
use crate::operand::Operand;
use crate::scope::Scope;

/// Evaluates a node and returns the earliest change of the comparisons that it reached. The others
/// cannot affect the result before then.
pub(crate) fn next_change(node: &Node, scope: Scope<'_>) -> Option<Timestamp> {
    let mut evaluation = Evaluation::of(scope);
    evaluation.changes_at = Some(Timestamp::MAX);
    // A condition that fails now can succeed after one of its comparisons has changed.
    drop(evaluation.evaluate(node));
    evaluation.changes_at.filter(|at| *at < Timestamp::MAX)
}

impl<'a> Evaluation<'a> {
    /// Records when the two sides become equal, if the result of the comparison changes there.
    pub(super) fn record_change(
        &mut self,
        comparison: Comparison,
        left: &Operand<'a>,
        right: &Operand<'a>,
        sides: &[Node; 2],
    ) {
        let Some(earliest) = self.changes_at else {
            return;
        };
        let rate = rate_of_difference(sides);
        if rate == 0 {
            return;
        }
        let Ok(Operand::Span(difference_ms)) = self.arithmetic(Operator::Subtract, left, right)
        else {
            return;
        };
        let holds = |difference: i64| match comparison {
            Comparison::Less => difference < 0,
            Comparison::LessOrEqual => difference <= 0,
            Comparison::Greater => difference > 0,
            Comparison::GreaterOrEqual => difference >= 0,
        };
        // In the end, the difference has the sign of its rate.
        if holds(difference_ms) != holds(rate) {
            let wait_ms = difference_ms.unsigned_abs().div_ceil(rate.unsigned_abs());
            let wait = TimeSpan::from_ms(i64::try_from(wait_ms).unwrap_or(i64::MAX));
            self.changes_at = Some(earliest.min(self.scope.now.plus(wait)));
        }
    }
}
