//! The detectors of struggle, each with what holds where a policy says nothing.

use journey_types::{EventName, JourneyId, TimeSpan};

/// A way to tell that somebody has a hard time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Detector {
    /// The same failure again.
    RepeatedFailure,
    /// The same `target` clicked again and again.
    RageClicks,
    /// An event with `error`, `error_code` or a `status` from 500 on.
    ErrorCodes,
    /// The same `topic` on one channel after another.
    ChannelHopping,
    /// A `sentiment` below −0.5.
    NegativeText,
    /// An event that did not follow another one in time.
    NoProgress,
    /// To and fro between two pages.
    BackAndForth,
    /// Longer on a page than nearly everybody.
    LongDwell,
}

/// How one is set.
#[derive(Debug, Clone, PartialEq)]
pub struct DetectorRule {
    /// Whether it runs.
    pub is_on: bool,
    /// The names of the events that it looks at, with `*` at either end.
    pub events: Vec<String>,
    /// Of its evidence.
    pub weight: f64,
    /// How many it takes; 0 where it does not count.
    pub times: usize,
    /// Within which time; none where it has no window.
    pub within: TimeSpan,
    /// Of `no_progress`: the event that begins the wait, and the one that has to come.
    pub from_to: Option<(EventName, EventName)>,
}

impl Detector {
    /// All of them.
    pub const ALL: [Self; 8] = [
        Self::RepeatedFailure,
        Self::RageClicks,
        Self::ErrorCodes,
        Self::ChannelHopping,
        Self::NegativeText,
        Self::NoProgress,
        Self::BackAndForth,
        Self::LongDwell,
    ];

    /// As policies and `struggle.reasons` name it.
    #[must_use]
    pub const fn word(self) -> &'static str {
        self.words().0
    }

    /// What it has found, as the customer could be told.
    #[must_use]
    pub const fn finding(self) -> &'static str {
        self.words().1
    }

    const fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::RepeatedFailure => ("repeated_failure", "the same thing failed again"),
            Self::RageClicks => ("rage_clicks", "the same thing was clicked again and again"),
            Self::ErrorCodes => ("error_codes", "an error came up"),
            Self::ChannelHopping => (
                "channel_hopping",
                "one matter was raised on several channels",
            ),
            Self::NegativeText => ("negative_text", "something unhappy was written"),
            Self::NoProgress => ("no_progress", "the next step did not come in time"),
            Self::BackAndForth => ("back_and_forth", "it went back and forth between two pages"),
            Self::LongDwell => ("long_dwell", "a page took unusually long"),
        }
    }

    /// The detector's default rule.
    #[must_use]
    pub fn standard(self) -> DetectorRule {
        let (events, weight, times, within_s): (&[&str], _, _, _) = match self {
            Self::RepeatedFailure => (&["*_failed", "*error", "*declined"], 0.75, 2, 3_600),
            Self::RageClicks => (&["*click*"], 0.5, 4, 3),
            Self::ErrorCodes | Self::NegativeText => (&["*"], 0.3, 0, 0),
            Self::ChannelHopping => (&["*"], 0.5, 3, 3 * 86_400),
            Self::NoProgress => (&["*"], 0.4, 0, 2 * 86_400),
            Self::BackAndForth => (&["*"], 0.3, 2, 600),
            Self::LongDwell => (&["*"], 0.2, 0, 0),
        };
        DetectorRule {
            is_on: !matches!(
                self,
                Self::NoProgress | Self::BackAndForth | Self::LongDwell
            ),
            events: events.iter().map(|it| (*it).to_owned()).collect(),
            weight,
            times,
            within: TimeSpan::from_secs(within_s),
            from_to: None,
        }
    }
}

impl DetectorRule {
    /// Whether it looks at events of this name. `Payment Failed` and `paymentFailed` are read as `payment_failed`.
    #[must_use]
    pub fn covers(&self, event: &str) -> bool {
        self.events.iter().any(|pattern| {
            let core = pattern.trim_matches('*');
            if core.is_empty() {
                return true;
            }
            let (is_open_before, is_open_after) =
                (pattern.starts_with('*'), pattern.ends_with('*'));
            if !is_open_after {
                let mut name = plain(event).rev();
                return plain(core).rev().all(|it| name.next() == Some(it))
                    && (is_open_before || name.next().is_none());
            }
            let mut name = plain(event);
            while !begins_with(name.clone(), plain(core)) {
                if !is_open_before || name.next().is_none() {
                    return false;
                }
            }
            true
        })
    }
}

/// Whether the name of an event begins with the last part of a journey's id: `Reset Failed` with `bank/reset`.
#[must_use]
pub fn is_named_after(event: &EventName, journey: &JourneyId) -> bool {
    let id = journey.as_str().rsplit('/').next().unwrap_or_default();
    begins_with(plain(event.as_str()), id.bytes().chain([b'_']))
}

fn begins_with(mut name: impl Iterator<Item = u8>, mut start: impl Iterator<Item = u8>) -> bool {
    start.all(|it| name.next() == Some(it))
}

/// A name in small letters with `_` between its words. It is read for every event, so nothing is copied.
fn plain(name: &str) -> impl DoubleEndedIterator<Item = u8> + Clone {
    let bytes = name.as_bytes();
    bytes.iter().enumerate().flat_map(move |(at, byte)| {
        let begins_word = byte.is_ascii_uppercase() && at > 0 && bytes[at - 1].is_ascii_lowercase();
        let letter = if matches!(byte, b' ' | b'.' | b'-' | b':') {
            b'_'
        } else {
            byte.to_ascii_lowercase()
        };
        begins_word.then_some(b'_').into_iter().chain([letter])
    })
}

#[cfg(test)]
mod tests {
    use super::{Detector, DetectorRule};

    #[test]
    fn patterns_cover_names_however_their_words_are_joined() {
        let names = [
            "pay_failed",
            "Pay Failed",
            "payFailed",
            "pay_failed_again",
            "repay_failed",
            "payfailed",
        ];
        for (pattern, n_first, others) in [
            ("pay_failed", 3, &[][..]),
            ("*_failed", 3, &["repay_failed"]),
            ("pay_*", 4, &[]),
            ("*y_f*", 5, &[]),
            ("*", 6, &[]),
        ] {
            let rule = DetectorRule {
                events: vec![pattern.to_owned()],
                ..Detector::RepeatedFailure.standard()
            };
            let covered: Vec<_> = names.into_iter().filter(|it| rule.covers(it)).collect();
            assert_eq!(covered, [&names[..n_first], others].concat(), "{pattern}");
        }
    }
}
