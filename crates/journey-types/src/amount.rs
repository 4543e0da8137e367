//! Exact amounts of money, such as the value of a goal.

use std::fmt;

use crate::{Decimal, Value};

const MICROS_PER_UNIT: i128 = 1_000_000;
const NANOS_PER_MICRO: i128 = 1_000;

/// An amount in millionths of a currency unit. Sums of amounts have no rounding error.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Amount(i128);

impl Amount {
    /// A hundredth of a unit.
    pub const CENT: Self = Self(MICROS_PER_UNIT / 100);

    /// The amount of that many millionths.
    #[must_use]
    pub const fn from_micros(micros: i128) -> Self {
        Self(micros)
    }

    /// The amount in millionths.
    #[must_use]
    pub const fn micros(self) -> i128 {
        self.0
    }

    /// Reads a number, or a text such as `"19.99"`, and rounds it to the nearest millionth. Returns
    /// `None` for any other value, and for a number of 10¹⁹ or more.
    #[must_use]
    pub fn of_value(value: &Value) -> Option<Self> {
        match value {
            Value::Int(number) => Some(Self(i128::from(*number) * MICROS_PER_UNIT)),
            // The shortest decimal text of a double is the number that its sender wrote.
            Value::Double(number) => Self::parse(&number.to_string()),
            Value::Text(text) => Self::parse(text.trim()),
            Value::Null | Value::Bool(_) | Value::Time(_) | Value::List(_) | Value::Map(_) => None,
        }
    }

    fn parse(text: &str) -> Option<Self> {
        let nanos = Decimal::parse(text)?.nanos()?;
        let half = nanos.signum() * NANOS_PER_MICRO / 2;
        Some(Self((nanos + half) / NANOS_PER_MICRO))
    }

    /// The nearest double, for statistics and charts.
    #[expect(
        clippy::cast_precision_loss,
        reason = "the result is approximate by definition"
    )]
    #[must_use]
    pub fn to_f64(self) -> f64 {
        self.0 as f64 / MICROS_PER_UNIT as f64
    }
}

/// Writes the exact amount with at least two decimals: `19.99`, `-5.00`, `0.125`.
impl fmt::Display for Amount {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.0 < 0 { "-" } else { "" };
        let whole = (self.0 / MICROS_PER_UNIT).abs();
        let fraction = format!("{:06}", (self.0 % MICROS_PER_UNIT).abs());
        let fraction = fraction.trim_end_matches('0');
        write!(formatter, "{sign}{whole}.{fraction:0<2}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_numeric_text_are_read_exactly() {
        let cases = [
            (Value::Int(-5), Some("-5.00")),
            (Value::Double(19.99), Some("19.99")),
            (Value::Double(0.7 * 3.0), Some("2.10")),
            (Value::Double(-0.7 * 3.0), Some("-2.10")),
            (Value::Double(-1e-9), Some("0.00")),
            (Value::text(" 19.99 "), Some("19.99")),
            (Value::text("-0.125"), Some("-0.125")),
            (Value::text("90071992547409.93"), Some("90071992547409.93")),
            (Value::text("19,99"), None),
            (Value::text("$5"), None),
            (Value::text(""), None),
            (Value::Double(1e300), None),
            (Value::Bool(true), None),
            (Value::Null, None),
        ];
        for (value, expected) in cases {
            let text = Amount::of_value(&value).map(|it| it.to_string());
            assert_eq!(text.as_deref(), expected, "{value}");
        }
    }
}
