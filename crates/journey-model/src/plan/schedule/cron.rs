//! Computes the runs of a cron expression, including across clock changes.

use jiff::SignedDuration;
use jiff::civil::{self, Date};
use jiff::tz::{AmbiguousOffset, TimeZone};
use journey_expression::instant_of;
use journey_types::Timestamp;

use super::local_time;

/// The days to search for a run. A fifth Monday in February can be 40 years away.
const DAYS_MAX: usize = 41 * 366;
/// No zone sets its clocks back by more than this.
const CLOCK_CHANGE_MAX: SignedDuration = SignedDuration::from_hours(3);

/// The bit of [`Cron::days`] for `L`.
pub(super) const LAST_DAY: i8 = 0;
/// The week of [`Cron::nth_weekdays`] for the last such weekday of a month.
pub(super) const LAST_WEEK: i8 = 5;

/// The values that each field allows, as bit sets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Cron {
    pub(super) minutes: u64,
    pub(super) hours: u64,
    pub(super) days: u64,
    pub(super) months: u64,
    /// Bit 0 is Sunday.
    pub(super) weekdays: u64,
    /// Bit `7 * week + weekday`, where week 0 is the first of the month.
    pub(super) nth_weekdays: u64,
    /// Whether one matching day field is enough, which is cron's rule if both are restricted.
    pub(super) takes_either_day: bool,
    /// Whether the schedule keeps its interval across a clock change: it runs in both copies of a
    /// repeated hour, and not in a skipped hour.
    pub(super) runs_every_hour: bool,
}

impl Cron {
    pub(super) fn next_after(&self, after: Timestamp, zone: &TimeZone) -> Option<Timestamp> {
        let now = local_time(after, zone)?;
        let offset_of = |local| zone.to_ambiguous_timestamp(local).offset();
        let is_skipped = |local| matches!(offset_of(local), AmbiguousOffset::Gap { .. });
        let first = self
            .times_from(now)
            .filter(|local| !(self.runs_every_hour && is_skipped(*local)))
            .filter_map(|local| instant_of(local, zone))
            .find(|at| *at > after);
        if !self.runs_every_hour {
            return first;
        }
        let second_copy = |local| match offset_of(local) {
            AmbiguousOffset::Fold { after: offset, .. } => offset.to_timestamp(local).ok(),
            AmbiguousOffset::Unambiguous { .. } | AmbiguousOffset::Gap { .. } => None,
        };
        let repeated = self
            .times_from(now.saturating_sub(CLOCK_CHANGE_MAX))
            .take_while(|local| *local <= now.saturating_add(CLOCK_CHANGE_MAX))
            .filter_map(second_copy)
            .map(|at| Timestamp::from_unix_ms(at.as_millisecond()))
            .find(|at| *at > after);
        first.into_iter().chain(repeated).min()
    }

    /// The matching local times at or after `start`, in order.
    pub(super) fn times_from(
        self,
        start: civil::DateTime,
    ) -> impl Iterator<Item = civil::DateTime> {
        let days = std::iter::successors(Some(start.date()), |day| day.tomorrow().ok());
        let days = days.take(DAYS_MAX).filter(move |day| self.takes(*day));
        let times = days.flat_map(move |day| {
            let hours = (0..24).filter(move |hour| has(self.hours, *hour));
            hours.flat_map(move |hour| {
                let minutes = (0..60).filter(move |minute| has(self.minutes, *minute));
                minutes.map(move |minute| day.at(hour, minute, 0, 0))
            })
        });
        times.skip_while(move |local| *local < start)
    }

    fn takes(&self, date: Date) -> bool {
        if !has(self.months, date.month()) {
            return false;
        }
        let (day, weekday) = (date.day(), date.weekday().to_sunday_zero_offset());
        let n_days_left = date.days_in_month() - day;
        let is_day = has(self.days, day) || (n_days_left == 0 && has(self.days, LAST_DAY));
        let is_weekday = has(self.weekdays, weekday)
            || has(self.nth_weekdays, 7 * ((day - 1) / 7) + weekday)
            || (n_days_left < 7 && has(self.nth_weekdays, 7 * LAST_WEEK + weekday));
        if self.takes_either_day {
            is_day || is_weekday
        } else {
            is_day && is_weekday
        }
    }
}

pub(super) fn has(values: u64, value: i8) -> bool {
    values & (1 << value) != 0
}
