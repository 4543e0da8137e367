//! The methods `split`, `sum`, `sort` and `slice`. They share the item limit of comprehensions.

use std::cmp::Ordering;

use journey_types::Decimal;

use super::compare::order_of_numbers;
use super::each::check_length;
use super::functions::no_such;
use super::numbers::from_nanos;
use super::{Evaluation, Outcome};
use crate::EvaluationError;
use crate::limits::LIST_ITEMS_MAX;
use crate::operand::{Operand, fault};

impl<'a> Evaluation<'a> {
    /// An empty separator splits a text into its characters.
    pub(super) fn split(&mut self, text: &Operand<'a>, separator: &Operand<'a>) -> Outcome<'a> {
        let text = text.as_text().ok_or_else(|| no_such("split", text))?;
        let separator = (separator.as_text()).ok_or_else(|| no_such("split", separator))?;
        self.spend_text(text.len() + separator.len())?;
        let parts = text.split(separator);
        let parts = parts.filter(|part| !separator.is_empty() || !part.is_empty());
        let parts: Vec<_> = (parts.take(LIST_ITEMS_MAX + 1).map(Operand::made_text)).collect();
        if parts.len() > LIST_ITEMS_MAX {
            return Err(fault(format!(
                "`split` can make at most {LIST_ITEMS_MAX} parts"
            )));
        }
        self.spend(parts.len())?;
        Ok(Operand::MadeList(parts.into()))
    }

    /// Adds numbers and numeric texts exactly, as `history.sum` does. Integers give an integer.
    pub(super) fn sum(&mut self, list: &Operand<'a>) -> Outcome<'a> {
        let (mut nanos, mut whole_sum) = (0_i128, Some(0_i64));
        for item in self.items("sum", list)? {
            let text = if let Operand::Int(number) = item {
                number.to_string()
            } else if let Operand::Double(number) = item {
                whole_sum = None;
                number.to_string()
            } else {
                let text = item.as_text().ok_or_else(|| no_such("sum", &item))?;
                self.spend_text(text.len())?;
                text.to_owned()
            };
            let number = Decimal::parse(&text).and_then(Decimal::nanos);
            nanos += number.ok_or_else(|| fault("`sum` needs numbers of at most 19 digits"))?;
            whole_sum = whole_sum.and_then(|sum| sum.checked_add(text.parse().ok()?));
        }
        Ok(whole_sum.map_or_else(|| Operand::Double(from_nanos(nanos)), Operand::Int))
    }

    /// Sorts numbers, texts or times in ascending order.
    pub(super) fn sort(&mut self, list: &Operand<'a>) -> Outcome<'a> {
        let mut items = self.items("sort", list)?;
        let texts = items.iter().filter_map(Operand::as_text);
        let n_rounds = items.len().checked_ilog2().unwrap_or(0) as usize + 1;
        self.spend_text(texts.map(str::len).sum::<usize>() * n_rounds)?;
        self.spend(items.len() * n_rounds)?;
        if items.iter().any(|item| order(&items[0], item).is_none()) {
            return Err(fault("`sort` needs only numbers, only texts or only times"));
        }
        items.sort_by(|left, right| order(left, right).unwrap_or(Ordering::Equal));
        Ok(Operand::MadeList(items.into()))
    }

    /// The items from a start index up to an end index, which can lie beyond the list.
    pub(super) fn slice(&mut self, list: &Operand<'a>, bounds: &[Operand<'a>; 2]) -> Outcome<'a> {
        let range = if let [Operand::Int(start), Operand::Int(end)] = *bounds {
            usize::try_from(start).ok().zip(usize::try_from(end).ok())
        } else {
            None
        };
        let (start, end) = (range.filter(|(start, end)| start <= end))
            .ok_or_else(|| fault("`slice` needs two integers with 0 <= start <= end"))?;
        let items = self.items("slice", list)?.into_iter();
        Ok(Operand::MadeList(items.take(end).skip(start).collect()))
    }

    fn items(
        &mut self,
        method: &str,
        list: &Operand<'a>,
    ) -> Result<Vec<Operand<'a>>, EvaluationError> {
        let n_items = list.n_items().ok_or_else(|| no_such(method, list))?;
        check_length(n_items)?;
        self.spend(n_items)?;
        Ok((0..n_items).filter_map(|idx| list.item(idx)).collect())
    }
}

fn order(left: &Operand<'_>, right: &Operand<'_>) -> Option<Ordering> {
    order_of_numbers(left, right)
        .or_else(|| Some(left.as_text()?.cmp(right.as_text()?)))
        .or_else(|| Some(left.unix_ms()?.cmp(&right.unix_ms()?)))
}
