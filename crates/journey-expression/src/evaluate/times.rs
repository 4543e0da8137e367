//! Times in expressions: conversion from text and numbers, arithmetic, and calendar fields.

use std::cmp::Ordering;

use super::functions::shown;
use super::places::zoned;
use super::{Evaluation, Outcome};
use crate::EvaluationError;
use crate::node::{Operator, TimePart};
use crate::operand::{Operand, fault};
use crate::time_value::{TIME_FORMS, TimeValue};

/// CEL's timestamp range: 0001-01-01T00:00:00Z to 9999-12-31T23:59:59.999Z.
const TIME_RANGE_MS: std::ops::RangeInclusive<i64> = -62_135_596_800_000..=253_402_300_799_999;

impl<'a> Evaluation<'a> {
    /// `timestamp(x)`. Unlike an implicit conversion, it also reads small numbers as seconds.
    pub(super) fn timestamp(&self, value: &Operand<'a>) -> Outcome<'a> {
        let number = match value {
            Operand::Int(number) => *number as f64,
            Operand::Double(number) => *number,
            _ => {
                let time = self.time(value);
                return time.map_err(|error| fault(format!("`timestamp`: {error}")));
            }
        };
        let time = TimeValue::of_unix(number).and_then(|it| Operand::of_time(it, self.zone()));
        time.ok_or_else(|| {
            fault(format!(
                "`timestamp({number})` takes seconds or milliseconds since 1970, and the value is out of range"
            ))
        })
    }

    /// Converts a value that must be a time.
    pub(super) fn time(&self, value: &Operand<'a>) -> Outcome<'a> {
        value.to_time(self.zone()).ok_or_else(|| {
            let found = match value {
                Operand::Int(number) => format!("`{number}`"),
                _ => value
                    .as_text()
                    .map_or_else(|| value.kind().to_owned(), shown),
            };
            fault(format!("{found} is not {TIME_FORMS}"))
        })
    }

    fn zone(&self) -> &'a str {
        self.has_read_zone.set(true);
        self.scope.customer.zone
    }

    /// Orders two operands that are times or can be converted to times.
    pub(super) fn order_of_times(
        &self,
        left: &Operand<'a>,
        right: &Operand<'a>,
    ) -> Option<Ordering> {
        Some(self.instant(left)?.cmp(&self.instant(right)?))
    }

    fn instant(&self, value: &Operand<'a>) -> Option<i64> {
        let spelled = || value.time_value()?.unix_ms(self.zone());
        value.unix_ms().or_else(spelled)
    }

    /// `+` and `-` on times and spans. Returns `None` if the operands are of other types.
    pub(super) fn with_times(
        &self,
        operator: Operator,
        left: &Operand<'a>,
        right: &Operand<'a>,
    ) -> Option<Outcome<'a>> {
        let span = |ms: Option<i64>| {
            ms.map(Operand::Span)
                .ok_or_else(|| fault("the span is too long"))
        };
        Some(match (operator, left, right) {
            (Operator::Add, Operand::Span(left), Operand::Span(right)) => {
                span(left.checked_add(*right))
            }
            (Operator::Subtract, Operand::Span(left), Operand::Span(right)) => {
                span(left.checked_sub(*right))
            }
            (Operator::Add, time, Operand::Span(by)) | (Operator::Add, Operand::Span(by), time) => {
                self.time_plus(&time.to_time(self.zone())?, *by)
            }
            (Operator::Subtract, time, Operand::Span(by)) => {
                self.time_plus(&time.to_time(self.zone())?, by.saturating_neg())
            }
            (Operator::Subtract, _, _) => {
                // Two numeric texts are not Unix times unless one side is a time.
                let is_date = |it: &Operand<'a>| {
                    it.unix_ms().is_some()
                        || it.as_text().is_some_and(|it| it.parse::<f64>().is_err())
                };
                (is_date(left) || is_date(right)).then_some(())?;
                span(self.instant(left)?.checked_sub(self.instant(right)?))
            }
            _ => return None,
        })
    }

    pub(super) fn time_plus(&self, time: &Operand<'a>, ms: i64) -> Outcome<'a> {
        let sum = |unix_ms: i64| {
            unix_ms
                .checked_add(ms)
                .filter(|it| TIME_RANGE_MS.contains(it))
        };
        let sum = match time {
            Operand::Date(date, _) => {
                TimeValue::date_plus(*date, ms).and_then(|it| Operand::of_time(it, self.zone()))
            }
            Operand::Local(unix_ms) => sum(*unix_ms).map(Operand::Local),
            _ => time.unix_ms().and_then(sum).map(Operand::Time),
        };
        sum.ok_or_else(|| fault("the time is outside the years 1 to 9999"))
    }

    /// `getMonth()` and its like. A date has the same fields in every zone. Without an argument, a
    /// time that had no zone also has the fields that were written.
    pub(super) fn time_part(
        &self,
        part: TimePart,
        receiver: &Operand<'a>,
        zone: Option<&Operand<'a>>,
    ) -> Outcome<'a> {
        if let (Operand::Span(ms), None) = (receiver, zone) {
            return part_of_span(part, *ms).map(Operand::Int);
        }
        let not_text = || fault("the time zone is text such as 'Europe/London'");
        let zone = zone
            .map(|it| it.as_text().ok_or_else(not_text))
            .transpose()?;
        let local = match receiver.to_time(self.zone()) {
            Some(Operand::Date(date, _)) => date.to_datetime(jiff::civil::Time::midnight()),
            Some(Operand::Local(unix_ms)) => {
                zoned(unix_ms, zone.unwrap_or(self.zone()))?.datetime()
            }
            Some(Operand::Time(unix_ms)) => zoned(unix_ms, zone.unwrap_or("UTC"))?.datetime(),
            _ => {
                return Err(fault(format!(
                    "only timestamps have date and time fields, not {}",
                    receiver.kind()
                )));
            }
        };
        Ok(Operand::Int(part_of_date(part, local)))
    }
}

fn part_of_span(part: TimePart, ms: i64) -> Result<i64, EvaluationError> {
    match part {
        TimePart::Hours => Ok(ms / 3_600_000),
        TimePart::Minutes => Ok(ms / 60_000),
        TimePart::Seconds => Ok(ms / 1_000),
        TimePart::Milliseconds => Ok(ms % 1_000),
        TimePart::FullYear
        | TimePart::Month
        | TimePart::Date
        | TimePart::DayOfMonth
        | TimePart::DayOfWeek
        | TimePart::DayOfYear => Err(fault("a span has no date")),
    }
}

/// CEL counts months, days of the month (but not dates), of the week (from Sunday) and of the year
/// from 0.
fn part_of_date(part: TimePart, date: jiff::civil::DateTime) -> i64 {
    match part {
        TimePart::FullYear => date.year().into(),
        TimePart::Month => i64::from(date.month()) - 1,
        TimePart::Date => date.day().into(),
        TimePart::DayOfMonth => i64::from(date.day()) - 1,
        TimePart::DayOfWeek => date.weekday().to_sunday_zero_offset().into(),
        TimePart::DayOfYear => i64::from(date.day_of_year()) - 1,
        TimePart::Hours => date.hour().into(),
        TimePart::Minutes => date.minute().into(),
        TimePart::Seconds => date.second().into(),
        TimePart::Milliseconds => date.millisecond().into(),
    }
}
