//! Interests: weights that decay until they are set again.

use journey_types::{TimeSpan, Timestamp, Value};

use crate::kernel::limits::{INTEREST_DAYS_MAX, INTEREST_HALF_LIFE_DAYS};

const DAY: TimeSpan = TimeSpan::from_days(1);
/// Weights are rounded to six decimal places; further digits are not meaningful.
const PRECISION: f64 = 1e6;

/// An interest as of its last update.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Interest {
    /// The weight before decay.
    pub weight: f64,
    /// The time of the update.
    pub told_at: Timestamp,
}

impl Interest {
    /// The current weight, which decays in daily steps, and the time of the next step. `None` once
    /// the interest has expired.
    #[must_use]
    pub fn at(&self, now: Timestamp) -> Option<(Value, Timestamp)> {
        let n_days = now.since(self.told_at).ms().max(0) / DAY.ms();
        if n_days >= INTEREST_DAYS_MAX {
            return None;
        }
        let half_lives = n_days as f64 / INTEREST_HALF_LIFE_DAYS as f64;
        let weight = (self.weight * 0.5_f64.powf(half_lives) * PRECISION).round() / PRECISION;
        let next = TimeSpan::from_ms((n_days + 1) * DAY.ms());
        Some((Value::double(weight), self.told_at.plus(next)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interest_halves_in_a_month_and_fades_away() {
        let told_at = Timestamp::from_unix_ms(1_767_600_000_000);
        let interest = Interest {
            weight: 3.0,
            told_at,
        };
        let after = |days, ms| {
            let now = told_at.plus(TimeSpan::from_ms(days * DAY.ms() + ms));
            interest.at(now).map(|(weight, next)| {
                assert!(next > now);
                weight.to_string()
            })
        };
        assert_eq!(after(0, 0).as_deref(), Some("3.0"));
        assert_eq!(after(0, 86_399_999).as_deref(), Some("3.0"));
        assert_eq!(after(1, 0).as_deref(), Some("2.93148"));
        assert_eq!(after(30, 5).as_deref(), Some("1.5"));
        assert_eq!(after(60, 0).as_deref(), Some("0.75"));
        assert!(after(299, 0).is_some());
        assert_eq!(after(300, 0), None);
        // The interest was set by a node whose clock is ahead.
        assert_eq!(after(-1, 86_399_000).as_deref(), Some("3.0"));
    }
}
