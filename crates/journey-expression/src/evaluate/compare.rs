//! Ordering and equality. Numbers compare by value, and texts with Unicode equivalence. Numeric
//! text in external data can be compared with numbers.

use std::cmp::Ordering;

use journey_types::{Decimal, nfc};

use super::{Evaluation, Outcome};
use crate::EvaluationError;
use crate::node::{Comparison, Node};
use crate::operand::{Operand, fault};

/// 2^63: the first double beyond every i64.
const I64_END: f64 = 9_223_372_036_854_775_808.0;

impl<'a> Evaluation<'a> {
    /// Evaluates `<`, `<=`, `>` or `>=`. `sides` are the nodes of the operands.
    pub(super) fn compare(
        &mut self,
        comparison: Comparison,
        left: &Operand<'a>,
        right: &Operand<'a>,
        sides: &[Node; 2],
    ) -> Outcome<'a> {
        let Some(ordering) = self.order(left, right, sides)? else {
            return Err(fault(format!(
                "`{}` does not compare {} with {}",
                comparison.sign(),
                left.kind(),
                right.kind()
            )));
        };
        Ok(Operand::Bool(match comparison {
            Comparison::Less => ordering.is_lt(),
            Comparison::LessOrEqual => ordering.is_le(),
            Comparison::Greater => ordering.is_gt(),
            Comparison::GreaterOrEqual => ordering.is_ge(),
        }))
    }

    fn order(
        &mut self,
        left: &Operand<'a>,
        right: &Operand<'a>,
        sides: &[Node; 2],
    ) -> Result<Option<Ordering>, EvaluationError> {
        if let (Some(left), Some(right)) = (left.as_text(), right.as_text()) {
            return self.order_of_texts(left, right, sides).map(Some);
        }
        Ok(match (left, right) {
            (Operand::Bool(left), Operand::Bool(right)) => Some(left.cmp(right)),
            (Operand::Time(left), Operand::Time(right))
            | (Operand::Span(left), Operand::Span(right)) => Some(left.cmp(right)),
            _ if is_time(left) || is_time(right) => self.order_of_times(left, right),
            _ => order_of_numbers(left, right).or_else(|| {
                let [left_side, right_side] = sides;
                let of_text = |text: &Operand<'_>, number: &Operand<'_>, side: &Node| {
                    let text = text.as_text().filter(|_| side.is_given())?;
                    order_of_coerced(text, number)
                };
                of_text(left, right, left_side)
                    .or_else(|| of_text(right, left, right_side).map(Ordering::reverse))
            }),
        })
    }

    /// Orders texts by character with Unicode equivalence, but ids and keys byte by byte.
    fn order_of_texts(
        &mut self,
        left: &str,
        right: &str,
        sides: &[Node; 2],
    ) -> Result<Ordering, EvaluationError> {
        self.spend_text(left.len().min(right.len()))?;
        if left == right || (left.is_ascii() && right.is_ascii()) || sides.iter().any(Node::is_id) {
            return Ok(left.cmp(right));
        }
        self.spend_text(left.len() + right.len())?;
        Ok(nfc(left).cmp(&nfc(right)))
    }
}

const fn is_time(operand: &Operand<'_>) -> bool {
    operand.unix_ms().is_some()
}

/// Compares numeric text with a number; `None` if either is not numeric.
fn order_of_coerced(text: &str, number: &Operand<'_>) -> Option<Ordering> {
    let number = match number {
        Operand::Int(number) => number.to_string(),
        // The shortest decimal form that round-trips, which is how people write the number.
        Operand::Double(number) => number.to_string(),
        _ => return None,
    };
    Some(Decimal::parse(text)?.cmp(&Decimal::parse(&number)?))
}

pub(super) fn order_of_numbers(left: &Operand<'_>, right: &Operand<'_>) -> Option<Ordering> {
    match (left, right) {
        (Operand::Int(left), Operand::Int(right)) => Some(left.cmp(right)),
        (Operand::Double(left), Operand::Double(right)) => left.partial_cmp(right),
        (Operand::Int(left), Operand::Double(right)) => int_to_double(*left, *right),
        (Operand::Double(left), Operand::Int(right)) => {
            int_to_double(*right, *left).map(Ordering::reverse)
        }
        _ => None,
    }
}

/// Compares exactly, even if a double cannot represent the `i64`.
#[expect(
    clippy::cast_possible_truncation,
    reason = "checked: inside the i64 range, and the fraction is looked at afterwards"
)]
fn int_to_double(whole: i64, fractional: f64) -> Option<Ordering> {
    if fractional.is_nan() {
        None
    } else if fractional >= I64_END {
        Some(Ordering::Less)
    } else if fractional < -I64_END {
        Some(Ordering::Greater)
    } else {
        let by_whole = whole.cmp(&(fractional.trunc() as i64));
        let fraction = fractional.fract();
        Some(by_whole.then_with(|| 0.0.partial_cmp(&fraction).unwrap_or(Ordering::Equal)))
    }
}

impl<'a> Evaluation<'a> {
    /// CEL equality: values of different types differ, and numbers compare by value. An external
    /// value also equals its text form.
    pub(super) fn equal(
        &mut self,
        left: &Operand<'a>,
        right: &Operand<'a>,
        sides: &[Node; 2],
    ) -> Result<bool, EvaluationError> {
        if let (Some(left), Some(right)) = (left.as_text(), right.as_text()) {
            return Ok(self.order_of_texts(left, right, sides)?.is_eq());
        }
        if let (Some(n_left), Some(n_right)) = (left.n_items(), right.n_items()) {
            return Ok(n_left == n_right && self.equal_lists(left, right, n_left, sides)?);
        }
        if let (Some(n_left), Some(n_right)) = (left.n_entries(), right.n_entries()) {
            return Ok(n_left == n_right && self.equal_maps(left, right, n_left, sides)?);
        }
        match (left, right) {
            (Operand::Null, Operand::Null) => Ok(true),
            (Operand::Bool(left), Operand::Bool(right)) => Ok(left == right),
            (Operand::Time(left), Operand::Time(right))
            | (Operand::Span(left), Operand::Span(right)) => Ok(left == right),
            (Operand::Optional(left), Operand::Optional(right)) => match (left, right) {
                (None, None) => Ok(true),
                (Some(left), Some(right)) => self.equal(left, right, sides),
                (Some(_), None) | (None, Some(_)) => Ok(false),
            },
            _ if is_time(left) || is_time(right) => {
                Ok(self.order_of_times(left, right) == Some(Ordering::Equal))
            }
            _ => Ok(match (left.as_text(), right.as_text()) {
                (Some(text), None) => matches_text(text, right) && sides.iter().any(Node::is_given),
                (None, Some(text)) => matches_text(text, left) && sides.iter().any(Node::is_given),
                _ => order_of_numbers(left, right) == Some(Ordering::Equal),
            }),
        }
    }

    /// Compares two lists that both have `length` items.
    fn equal_lists(
        &mut self,
        left: &Operand<'a>,
        right: &Operand<'a>,
        length: usize,
        sides: &[Node; 2],
    ) -> Result<bool, EvaluationError> {
        self.spend(length)?;
        for idx in 0..length {
            if let (Some(left), Some(right)) = (left.item(idx), right.item(idx))
                && !self.equal(&left, &right, sides)?
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Compares two maps that both have `length` entries.
    fn equal_maps(
        &mut self,
        left: &Operand<'a>,
        right: &Operand<'a>,
        length: usize,
        sides: &[Node; 2],
    ) -> Result<bool, EvaluationError> {
        self.spend(length)?;
        for key in left.keys() {
            let name = key.as_text().unwrap_or_default();
            let (Some(left), Some(right)) = (left.field(name), right.field(name)) else {
                return Ok(false);
            };
            if !self.equal(&left, &right, sides)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Whether a text represents this number or boolean.
fn matches_text(text: &str, value: &Operand<'_>) -> bool {
    if let Operand::Bool(flag) = value {
        text == if *flag { "true" } else { "false" }
    } else {
        order_of_coerced(text, value) == Some(Ordering::Equal)
    }
}
