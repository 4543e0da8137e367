//! The time of a scheduled broadcast.

use std::fmt;

use jiff::civil::DateTime;
use jiff::fmt::temporal::Pieces;
use jiff::tz::{Offset, TimeZone, TimeZoneDatabase};
use jiff::{SignedDuration, Timestamp};
use journey_model::IfPassed;

use crate::error::EditError;
use crate::value::Value;

/// A run that is due before every partition has the journey would not take place.
const LEAD_TIME: SignedDuration = SignedDuration::from_secs(30);
/// How long after its time a run counts as in progress. The API does not report its scan.
const SCAN_TIME: SignedDuration = SignedDuration::from_mins(1);
/// The longest time until a clock shows the same time of day again.
const LONGEST_DAY: SignedDuration = SignedDuration::from_hours(25);
/// The offsets at which a local time comes first and last.
const FIRST_OFFSET: Offset = Offset::constant(14);
const LAST_OFFSET: Offset = Offset::constant(-12);
/// Every time zone's offset is a multiple of a quarter of an hour.
const OFFSET_STEP_MINUTES: i64 = 15;

/// A date and time, in one time zone or in that of each customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Schedule {
    /// The time on the clock.
    pub time: DateTime,
    /// An IANA name. With `is_local`, it applies to the customers who have no time zone.
    pub zone: String,
    /// Whether each customer's own time zone applies.
    pub is_local: bool,
    /// With `is_local`, when a customer whose time has already passed gets the message.
    pub if_passed: IfPassed,
}

/// The time zones to offer: UTC, and those that are named after a place.
#[must_use]
pub fn zone_names() -> Vec<String> {
    let database = TimeZoneDatabase::bundled();
    let names = database.available().map(|name| name.to_string());
    let places = names.filter(|name| name.contains('/') && !name.starts_with("Etc/"));
    let mut names: Vec<String> = places.collect();
    names.sort();
    names.insert(0, "UTC".to_owned());
    names
}

impl Schedule {
    /// The default choice. It loses no recipient, and sends nothing at night.
    pub const IF_PASSED: IfPassed = IfPassed::NextDay;

    /// Reads a time such as `2037-05-01 09:00`.
    ///
    /// # Errors
    /// If the time or the zone is not valid. A time must not have its own offset.
    pub fn parse(time: &str, zone: &str, is_local: bool) -> Result<Self, EditError> {
        let local = local_time(time).ok_or_else(|| {
            EditError::Invalid(format!(
                "`{time}` is not a date and time such as `2037-05-01 09:00`. Give the time zone \
                 separately."
            ))
        })?;
        let found = TimeZoneDatabase::bundled().get(zone.trim()).ok();
        let name = found
            .as_ref()
            .and_then(TimeZone::iana_name)
            .ok_or_else(|| {
                EditError::Invalid(format!(
                    "`{zone}` is not a time zone. Use a name such as `Europe/Berlin` or `UTC`."
                ))
            })?;
        Ok(Self {
            time: local,
            zone: name.to_owned(),
            is_local,
            if_passed: Self::IF_PASSED,
        })
    }

    /// Rejects a time that has passed in [`Self::zone`], or is about to.
    ///
    /// # Errors
    /// With the current time in that zone.
    pub fn check(&self, now: Timestamp) -> Result<(), EditError> {
        let lead = self.instant().duration_since(now);
        if lead >= LEAD_TIME {
            return Ok(());
        }
        let problem = if lead.is_positive() {
            format!("less than {} seconds away", LEAD_TIME.as_secs())
        } else {
            "in the past".to_owned()
        };
        Err(EditError::Invalid(format!(
            "{} is {problem} in {}, where it is now {}. Choose a later time, or send now.",
            self.text(),
            self.zone,
            now.to_zoned_datetime(self.time_zone())
                .strftime("%Y-%m-%d %H:%M")
        )))
    }

    /// Names the time zones in which the local time has passed, if there are any.
    #[must_use]
    pub fn passed_zones(&self, now: Timestamp) -> Option<String> {
        if !self.is_local || self.at_offset(FIRST_OFFSET) > now {
            return None;
        }
        let ahead_seconds = self.at_offset(Offset::UTC).duration_since(now).as_secs();
        let minutes = -(-ahead_seconds).div_euclid(60 * OFFSET_STEP_MINUTES) * OFFSET_STEP_MINUTES;
        let sign = if minutes < 0 { '-' } else { '+' };
        Some(format!(
            "This time has already passed at UTC{sign}{:02}:{:02} and further east. Customers in \
             those time zones {}.",
            minutes.abs() / 60,
            minutes.abs() % 60,
            self.passed_outcome()
        ))
    }

    /// Completes a sentence about the customers whose local time has passed.
    #[must_use]
    pub const fn passed_outcome(&self) -> &'static str {
        match self.if_passed {
            IfPassed::NextDay => "get the message at that time on the next day",
            IfPassed::Now => "get the message at once",
            IfPassed::Skip => "will not get the message",
        }
    }

    /// The instant in [`Self::zone`].
    #[must_use]
    pub fn instant(&self) -> Timestamp {
        let instant = self.time_zone().to_timestamp(self.time);
        instant.unwrap_or(Timestamp::MAX)
    }

    pub(super) fn open_until(&self, published_at: Timestamp) -> Timestamp {
        let has_passed = self.at_offset(FIRST_OFFSET) <= published_at;
        let last = if !self.is_local {
            self.instant()
        } else if has_passed && self.if_passed == IfPassed::NextDay {
            let next_day = published_at.checked_add(LONGEST_DAY);
            (self.at_offset(LAST_OFFSET)).max(next_day.unwrap_or(Timestamp::MAX))
        } else {
            self.at_offset(LAST_OFFSET)
        };
        last.checked_add(SCAN_TIME).unwrap_or(Timestamp::MAX)
    }

    pub(super) fn of(trigger: &Value, journey_zone: &str) -> Option<Self> {
        let is_local = trigger.get("zone").and_then(Value::as_text) == Some("customer");
        let if_passed = trigger.get("if_passed").and_then(Value::as_text);
        Some(Self {
            time: local_time(trigger.get("schedule")?.as_text()?)?,
            zone: journey_zone.to_owned(),
            is_local,
            if_passed: match if_passed.and_then(IfPassed::of_word) {
                Some(choice) => choice,
                None if is_local => IfPassed::Skip,
                None => Self::IF_PASSED,
            },
        })
    }

    pub(super) fn trigger(&self) -> Value {
        let mut trigger = Value::map([("schedule", self.text().into())]);
        if self.is_local {
            trigger.set("zone", "customer".into());
        }
        if self.is_local && self.if_passed != IfPassed::Skip {
            trigger.set("if_passed", self.if_passed.word().into());
        }
        trigger
    }

    fn text(&self) -> String {
        let pattern = match self.time.second() {
            0 => "%Y-%m-%d %H:%M",
            _ => "%Y-%m-%d %H:%M:%S",
        };
        self.time.strftime(pattern).to_string()
    }

    fn time_zone(&self) -> TimeZone {
        let found = TimeZoneDatabase::bundled().get(&self.zone);
        found.unwrap_or(TimeZone::UTC)
    }

    fn at_offset(&self, offset: Offset) -> Timestamp {
        offset.to_timestamp(self.time).unwrap_or(Timestamp::MAX)
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_local {
            write!(out, "{} in each customer's time zone", self.text())
        } else {
            write!(out, "{} {}", self.text(), self.zone)
        }
    }
}

/// `None` unless the text has a date and a time of day, and no offset or zone.
fn local_time(text: &str) -> Option<DateTime> {
    let pieces = Pieces::parse(text.trim()).ok()?;
    let is_plain = pieces.offset().is_none() && pieces.time_zone_annotation().is_none();
    is_plain.then_some(pieces.date().to_datetime(pieces.time()?))
}
