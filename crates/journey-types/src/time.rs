//! Instants and spans of time in whole milliseconds. Nothing here reads a clock.

use std::fmt;
use std::num::NonZeroI64;
use std::time::Duration;

/// An instant: milliseconds since 1970-01-01T00:00:00Z, leap seconds not counted. There is no
/// `now()`: every function that needs the time is given it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timestamp {
    /// Offset by 1, so that `Option<Timestamp>` needs no extra memory. Each customer stores several
    /// of them.
    ms_from_one: NonZeroI64,
}

/// The latest representable instant: 9999-12-31T00:00:00Z.
const UNIX_MS_MAX: i64 = 253_402_214_400_000;

impl Timestamp {
    /// 1970-01-01T00:00:00Z.
    pub const EPOCH: Self = Self::from_unix_ms(0);
    /// 9999-12-31T00:00:00Z, later than anything a journey can wait for.
    pub const MAX: Self = Self::from_unix_ms(UNIX_MS_MAX);

    /// Creates an instant, clamped to the years 1970 to 9999.
    #[inline]
    #[must_use]
    pub const fn from_unix_ms(unix_ms: i64) -> Self {
        let unix_ms = if unix_ms < 0 {
            0
        } else if unix_ms > UNIX_MS_MAX {
            UNIX_MS_MAX
        } else {
            unix_ms
        };
        match NonZeroI64::new(unix_ms + 1) {
            Some(ms_from_one) => Self { ms_from_one },
            None => unreachable!(),
        }
    }

    /// Milliseconds since 1970, 0 to 253,402,214,400,000.
    #[must_use]
    pub const fn unix_ms(self) -> i64 {
        self.ms_from_one.get() - 1
    }

    /// This instant moved later by the span, clamped to the range.
    #[must_use]
    pub const fn plus(self, span: TimeSpan) -> Self {
        Self::from_unix_ms(self.unix_ms().saturating_add(span.0))
    }

    /// This instant moved earlier by the span, clamped to the range.
    #[must_use]
    pub const fn minus(self, span: TimeSpan) -> Self {
        Self::from_unix_ms(self.unix_ms().saturating_sub(span.0))
    }

    /// The span from `earlier` to this instant; negative when `earlier` is later.
    #[must_use]
    pub const fn since(self, earlier: Self) -> TimeSpan {
        TimeSpan(self.unix_ms() - earlier.unix_ms())
    }

    /// Reads RFC 3339 text such as `2026-01-05T09:00:00Z` or `2026-01-05T09:00:00.250+01:00`.
    ///
    /// Returns `None` if the text is not RFC 3339. Instants before 1970 are clamped to
    /// [`Timestamp::EPOCH`]; use [`Timestamp::parse_unix_ms`] to detect them.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        Self::parse_unix_ms(text).map(Self::from_unix_ms)
    }

    /// Milliseconds since 1970 of an RFC 3339 text, also before 1970 (negative).
    #[must_use]
    pub fn parse_unix_ms(text: &str) -> Option<i64> {
        text.parse::<jiff::Timestamp>()
            .ok()
            .map(jiff::Timestamp::as_millisecond)
    }
}

impl Default for Timestamp {
    fn default() -> Self {
        Self::EPOCH
    }
}

impl fmt::Debug for Timestamp {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut tuple = formatter.debug_tuple("Timestamp");
        tuple.field(&self.unix_ms()).finish()
    }
}

impl fmt::Display for Timestamp {
    /// RFC 3339 in UTC with milliseconds only where they are not zero: `2026-01-05T09:00:00.250Z`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match jiff::Timestamp::from_millisecond(self.unix_ms()) {
            Ok(instant) => instant.fmt(formatter),
            Err(_) => write!(formatter, "{} ms", self.unix_ms()),
        }
    }
}

/// A text that is not a duration.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{problem}; {}", Self::FORMS)]
pub struct InvalidSpan {
    /// What is wrong with the text.
    pub problem: String,
}

impl InvalidSpan {
    /// Describes the valid forms.
    pub const FORMS: &str = "a duration is a number and a unit: ms, s, m, h, d or w, such as `45s`, `30m`, `1.5h`, `2d`, `1w`";
}

impl From<InvalidSpan> for String {
    fn from(error: InvalidSpan) -> Self {
        error.to_string()
    }
}

/// A signed span of time in milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct TimeSpan(i64);

impl TimeSpan {
    /// A span of zero length.
    pub const ZERO: Self = Self(0);

    /// A span of that many milliseconds.
    #[must_use]
    pub const fn from_ms(ms: i64) -> Self {
        Self(ms)
    }

    /// A span of that many seconds.
    #[must_use]
    pub const fn from_secs(secs: i64) -> Self {
        Self(secs.saturating_mul(1_000))
    }

    /// A span of that many hours.
    #[must_use]
    pub const fn from_hours(hours: i64) -> Self {
        Self::from_secs(hours.saturating_mul(3_600))
    }

    /// A span of that many days of 24 hours.
    #[must_use]
    pub const fn from_days(days: i64) -> Self {
        Self::from_hours(days.saturating_mul(24))
    }

    /// The whole milliseconds of a duration, saturating at the longest span.
    #[must_use]
    pub fn from_duration(duration: Duration) -> Self {
        Self(i64::try_from(duration.as_millis()).unwrap_or(i64::MAX))
    }

    /// This span as a duration. A negative span becomes zero.
    #[must_use]
    pub fn to_duration(self) -> Duration {
        Duration::from_millis(self.0.max(0).unsigned_abs())
    }

    /// The span in milliseconds.
    #[must_use]
    pub const fn ms(self) -> i64 {
        self.0
    }

    /// Whether it is below zero.
    #[must_use]
    pub const fn is_negative(self) -> bool {
        self.0 < 0
    }

    /// Reads a duration of the journey language: a number with an optional fraction and one unit of
    /// `ms`, `s`, `m`, `h`, `d`, `w`, such as `45s`, `1.5h`, `2d`. No sign, no blanks, no second
    /// part.
    ///
    /// # Errors
    /// When the text has another form, or the duration overflows.
    pub fn parse(text: &str) -> Result<Self, InvalidSpan> {
        let unit_at = text
            .find(|c: char| !c.is_ascii_digit() && c != '.')
            .unwrap_or(text.len());
        let (number, unit) = text.split_at(unit_at);
        let invalid = |problem: &str| InvalidSpan {
            problem: format!("`{text}` {problem}"),
        };
        let unit_ms: i128 = match unit {
            "ms" => 1,
            "s" => 1_000,
            "m" => 60_000,
            "h" => 3_600_000,
            "d" => 86_400_000,
            "w" => 604_800_000,
            "" => return Err(invalid("has no unit")),
            _ => return Err(invalid(&format!("has the unknown unit `{}`", unit.trim()))),
        };
        let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
        let digits_max = 12;
        let is_number = |digits: &str| {
            !digits.is_empty()
                && digits.len() <= digits_max
                && digits.bytes().all(|byte| byte.is_ascii_digit())
        };
        if !is_number(whole) || !is_number(fraction) {
            return Err(invalid("does not start with a number"));
        }
        let parse = |digits: &str| digits.parse::<i128>().expect("at most 12 digits fit");
        let scale = 10_i128.pow(u32::try_from(fraction.len()).expect("at most 12 digits"));
        let ms = (parse(whole) * scale + parse(fraction)) * unit_ms / scale;
        i64::try_from(ms)
            .map(Self)
            .map_err(|_| invalid("is too long"))
    }
}

impl fmt::Display for TimeSpan {
    /// The shortest form of the journey language: the largest unit that divides it, such as `36h`
    /// or `1500ms`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        const UNITS: [(i64, &str); 5] = [
            (604_800_000, "w"),
            (86_400_000, "d"),
            (3_600_000, "h"),
            (60_000, "m"),
            (1_000, "s"),
        ];
        for (unit_ms, unit) in UNITS {
            if self.0 != 0 && self.0 % unit_ms == 0 {
                return write!(formatter, "{}{unit}", self.0 / unit_ms);
            }
        }
        if self.0 == 0 {
            formatter.write_str("0s")
        } else {
            write!(formatter, "{}ms", self.0)
        }
    }
}

#[cfg(test)]
mod tests;
