//! The `safety_brake` section of a policy: the bounce and complaint rates at which a journey pauses.

use std::fmt;
use std::ops::RangeInclusive;

use journey_types::{TimeSpan, Value};
use serde::{Deserialize, Serialize};

use super::emails::EmailScope;
use crate::canonical::map;
use crate::fields::Fields;
use crate::reading::Reader;
use crate::share::{share_of, share_text};
use crate::yaml::Node;

/// Rates are in hundredths of a percent.
const WHOLE: u16 = 10_000;
/// Amazon SES reviews an account from a bounce rate of 5%.
const BOUNCE_RATE_DEFAULT: u16 = 500;
/// Gmail requires a complaint rate below 0.3%.
const COMPLAINT_RATE_DEFAULT: u16 = 30;
/// With this sample, the default complaint rate tolerates three complaints.
const MESSAGES_MIN_DEFAULT: u64 = 1_000;
/// Most complaints arrive within a day.
const WINDOW_DEFAULT: TimeSpan = TimeSpan::from_hours(24);
/// The counts are kept by the hour, for a little more than a week.
const WINDOWS: RangeInclusive<TimeSpan> = TimeSpan::from_hours(1)..=TimeSpan::from_days(7);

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
        )
    }
}

impl SafetyBrake {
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

    pub(super) fn canonical(&self) -> Value {
        map([
            ("scope", self.scope.canonical()),
            ("bounce_rate", Value::Int(self.bounce_rate.into())),
            ("complaint_rate", Value::Int(self.complaint_rate.into())),
            ("min_messages", Value::Int(self.min_messages.cast_signed())),
            ("window", Value::Int(self.window.ms())),
        ])
    }
}

/// Invalid fields are reported, which makes the caller discard the whole policy.
pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<SafetyBrake> {
    let mut fields = Fields::of(node, "`safety_brake`", reader.problems)?;
    let [bounce_rate, complaint_rate] = ["bounce_rate", "complaint_rate"]
        .map(|name| fields.take(name).and_then(|node| read_rate(reader, node)));
    let min_messages = fields.take("min_messages");
    let window = fields.take("window");
    let scope = EmailScope::read(reader, &mut fields);
    fields.finish(reader.problems);
    let min_messages = min_messages.and_then(|node| reader.whole_number(node, 1, i32::MAX.into()));
    let window = window.and_then(|node| read_window(reader, node));
    Some(SafetyBrake {
        scope,
        bounce_rate: bounce_rate.unwrap_or(BOUNCE_RATE_DEFAULT),
        complaint_rate: complaint_rate.unwrap_or(COMPLAINT_RATE_DEFAULT),
        min_messages: min_messages.map_or(MESSAGES_MIN_DEFAULT, i64::unsigned_abs),
        window: window.unwrap_or(WINDOW_DEFAULT),
    })
}

fn read_rate(reader: &mut Reader<'_, '_>, node: &Node) -> Option<u16> {
    let text = reader.text(node, "a percentage such as the text `5%`")?;
    let rate = share_of(text).filter(|it| *it <= WHOLE);
    if rate.is_none() {
        let message = format!("`{text}` is not a valid rate");
        let advice = "write a percentage up to `100%` with at most two decimals, such as `0.3%`";
        reader.problems.error(node.span.clone(), message, advice);
    }
    rate
}

fn read_window(reader: &mut Reader<'_, '_>, node: &Node) -> Option<TimeSpan> {
    let window = reader.duration(node)?;
    if !WINDOWS.contains(&window) {
        let (min, max) = (WINDOWS.start(), WINDOWS.end());
        let message = format!("`window` is {window}, but must be from {min} to {max}");
        reader.problems.error_only(node.span.clone(), message);
    }
    Some(window)
}
