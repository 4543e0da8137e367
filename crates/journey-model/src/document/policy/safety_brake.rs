//! The `safety_brake` section of a policy: the bounce and complaint rates at which a journey pauses.

pub(crate) mod read;

use std::fmt;

use journey_types::{TimeSpan, Value};
use serde::{Deserialize, Serialize};

use super::emails::EmailScope;
use crate::document::canonical::map;
use crate::document::share::share_text;

/// Rates are in hundredths of a percent.
const WHOLE: u16 = 10_000;
/// Amazon SES reviews an account from a bounce rate of 5%.
const BOUNCE_RATE_DEFAULT: u16 = 500;
/// The default without safe defaults. Gmail requires a complaint rate below 0.3%.
const COMPLAINT_RATE_DEFAULT: u16 = 30;
/// The safe default. Amazon SES reviews an account from a complaint rate of 0.1%.
const COMPLAINT_RATE_SAFE: u16 = 8;
/// In a small sample, one or two complaints exceed [`COMPLAINT_RATE_SAFE`] by chance.
const COMPLAINTS_MIN_SAFE: u64 = 3;
/// In a smaller sample, a few dead addresses would exceed the bounce rate.
const MESSAGES_MIN_DEFAULT: u64 = 1_000;
/// Most complaints arrive within a day.
const WINDOW_DEFAULT: TimeSpan = TimeSpan::from_hours(24);

/// The settings of the safety brake.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SafetyBrake {
    /// The journeys that the brake can pause.
    pub scope: EmailScope,
    /// The highest tolerated bounce rate, in hundredths of a percent.
    pub bounce_rate: u16,
    /// The highest tolerated complaint rate, in hundredths of a percent.
    pub complaint_rate: u16,
    /// The number of emails that a journey must have sent within the window.
    pub min_messages: u64,
    /// The period over which the rates are measured.
    pub window: TimeSpan,
    /// The number of complaints below which the complaint rate does not count.
    min_complaints: u64,
    /// Whether a policy sets `complaint_rate`.
    has_own_complaint_rate: bool,
}

impl Default for SafetyBrake {
    fn default() -> Self {
        Self {
            scope: EmailScope::default(),
            bounce_rate: BOUNCE_RATE_DEFAULT,
            complaint_rate: COMPLAINT_RATE_DEFAULT,
            min_messages: MESSAGES_MIN_DEFAULT,
            window: WINDOW_DEFAULT,
            min_complaints: 1,
            has_own_complaint_rate: false,
        }
    }
}

/// A kind of report that the safety brake counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BrakeSignal {
    /// The email bounced.
    Bounce,
    /// The recipient reported the email as spam.
    Complaint,
}

/// A rate that exceeded its threshold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BrakeTrip {
    /// The kind of report.
    pub signal: BrakeSignal,
    /// The number of emails with such a report.
    pub n_reported: u64,
    /// The number of sent emails.
    pub n_sent: u64,
    /// The threshold, in hundredths of a percent.
    pub threshold: u16,
}

impl BrakeSignal {
    /// The name in messages and metric labels.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Bounce => "bounce",
            Self::Complaint => "complaint",
        }
    }
}

impl fmt::Display for BrakeTrip {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Rounded up, so that the rate never appears equal to the threshold.
        let rate = (self.n_reported * u64::from(WHOLE)).div_ceil(self.n_sent.max(1));
        write!(
            formatter,
            "the {} rate of {} ({} of {} emails) exceeds {}",
            self.signal.as_str(),
            share_text(u16::try_from(rate).unwrap_or(WHOLE)),
            self.n_reported,
            self.n_sent,
            share_text(self.threshold),
        )
    }
}

impl fmt::Display for SafetyBrake {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "a bounce rate above {} or a complaint rate above {}, over at least {} emails in {}",
            share_text(self.bounce_rate),
            share_text(self.complaint_rate),
            self.min_messages,
            self.window,
        )?;
        if self.min_complaints > 1 {
            write!(
                formatter,
                "; fewer than {} complaints never pause it",
                self.min_complaints
            )?;
        }
        Ok(())
    }
}

impl SafetyBrake {
    /// The name under which the brake appears in the list of operations and in the audit log.
    pub const CALLER: &str = "safety brake";

    /// The first rate above its threshold, regardless of [`Self::min_messages`].
    #[must_use]
    pub fn exceeded(&self, n_sent: u64, n_bounced: u64, n_complained: u64) -> Option<BrakeTrip> {
        let rates = [
            (BrakeSignal::Bounce, n_bounced, self.bounce_rate),
            (BrakeSignal::Complaint, n_complained, self.complaint_rate),
        ];
        let mut trips = rates
            .into_iter()
            .map(|(signal, n_reported, threshold)| BrakeTrip {
                signal,
                n_reported,
                n_sent,
                threshold,
            });
        trips.find(|it| it.n_reported * u64::from(WHOLE) > n_sent * u64::from(it.threshold))
    }

    /// The exceeded rate, if the sample is large enough to pause the journey.
    #[must_use]
    pub fn trip(&self, n_sent: u64, n_bounced: u64, n_complained: u64) -> Option<BrakeTrip> {
        let trip = self.exceeded(n_sent, n_bounced, n_complained)?;
        let is_chance = trip.signal == BrakeSignal::Complaint && n_complained < self.min_complaints;
        (n_sent >= self.min_messages && !is_chance).then_some(trip)
    }

    pub(super) const fn apply_safe_defaults(&mut self) {
        if !self.has_own_complaint_rate {
            self.complaint_rate = COMPLAINT_RATE_SAFE;
            self.min_complaints = COMPLAINTS_MIN_SAFE;
        }
    }

    pub(super) fn canonical(&self) -> Value {
        // With safe defaults, an explicit 0.3% differs from the default.
        let is_explicit =
            self.has_own_complaint_rate && self.complaint_rate == COMPLAINT_RATE_DEFAULT;
        let rate_key = if is_explicit {
            "own_complaint_rate"
        } else {
            "complaint_rate"
        };
        map([
            ("scope", self.scope.canonical()),
            ("bounce_rate", Value::Int(self.bounce_rate.into())),
            (rate_key, Value::Int(self.complaint_rate.into())),
            ("min_messages", Value::Int(self.min_messages.cast_signed())),
            ("window", Value::Int(self.window.ms())),
        ])
    }
}
