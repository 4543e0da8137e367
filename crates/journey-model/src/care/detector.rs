//! The detectors of struggle, each with what holds where a policy says nothing.

use journey_types::{EventName, TimeSpan};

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

    /// The table of JOURNEYS section 7.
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
    /// Whether it looks at events of this name. `Payment Failed` is read as `payment_failed`.
    #[must_use]
    pub fn covers(&self, event: &str) -> bool {
        let plain = |byte: &u8| {
            if matches!(byte, b' ' | b'.' | b'-') {
                b'_'
            } else {
                byte.to_ascii_lowercase()
            }
        };
        self.events.iter().any(|pattern| {
            let (core, name) = (pattern.trim_matches('*').as_bytes(), event.as_bytes());
            let Some(last) = name.len().checked_sub(core.len()) else {
                return false;
            };
            let (from, to) = (
                if pattern.ends_with('*') { 0 } else { last },
                if pattern.starts_with('*') { last } else { 0 },
            );
            (from..=to).any(|at| {
                name[at..at + core.len()]
                    .iter()
                    .map(plain)
                    .eq(core.iter().map(plain))
            })
        })
    }
}
