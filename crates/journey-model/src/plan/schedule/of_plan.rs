//! The schedules of a journey, taken together.

use journey_types::Timestamp;
use sha2::{Digest as _, Sha256};

use super::{IfPassed, Schedule, Times};
use crate::plan::{Again, EntryRule, EntryTrigger, Plan};

impl EntryRule {
    /// The schedule of a `schedule` or `anniversary` trigger.
    #[must_use]
    pub const fn schedule(&self) -> Option<&Schedule> {
        match &self.trigger {
            EntryTrigger::Schedule(schedule) => Some(schedule),
            EntryTrigger::Event { .. }
            | EntryTrigger::Api
            | EntryTrigger::Qualify
            | EntryTrigger::AfterJourney { .. } => None,
        }
    }
}

impl Plan {
    /// The schedules of all `schedule` and `anniversary` triggers.
    pub fn schedules(&self) -> impl Iterator<Item = &Schedule> {
        self.entry.iter().filter_map(EntryRule::schedule)
    }

    /// Whether the journey has a schedule whose runs are the same for all customers.
    pub(crate) fn has_shared_schedule(&self) -> bool {
        self.schedules().any(|it| !it.is_per_customer())
    }

    /// The journey's anniversary, or its schedule in the customer's time zone. It has at most one.
    #[must_use]
    pub fn customer_schedule(&self) -> Option<&Schedule> {
        self.schedules().find(|it| it.is_per_customer())
    }

    /// Names a scheduled run in the same way for all customers who enter in it. `zone` is the
    /// customer's time zone. Returns `None` for an anniversary, whose runs are personal.
    #[must_use]
    pub fn run_name(&self, run_at: Timestamp, zone: &str) -> Option<String> {
        let zone = match self.customer_schedule() {
            Some(schedule) if schedule.anniversary().is_some() => return None,
            // With `if_passed`, some customers have this run at another time.
            Some(Schedule {
                times: Times::Local(local),
                if_passed: IfPassed::NextDay | IfPassed::Now,
                ..
            }) => return Some(local.to_string()),
            Some(_) => journey_expression::find_zone(zone)?,
            None => jiff::tz::TimeZone::UTC,
        };
        let run_at = jiff::Timestamp::from_millisecond(run_at.unix_ms()).ok()?;
        Some(zone.to_datetime(run_at).to_string())
    }

    /// Whether an edit of the trigger repeats its single run for the customers who had it, so that a
    /// new `where` or an earlier time loses nobody. That is safe only without re-entry.
    #[must_use]
    pub fn repeats_run_after_edit(&self) -> bool {
        let schedule = self.customer_schedule();
        self.reentry.again == Again::Never
            && schedule.is_some_and(|schedule| schedule.if_passed != IfPassed::Skip)
    }

    /// A hash of everything in the document that determines the runs of that trigger.
    pub(crate) fn customer_schedule_key(&self) -> Option<u64> {
        let schedule = self.customer_schedule()?;
        let timing = schedule.anniversary();
        let timing = timing.map(|it| format!("{} {}", it.at, it.days_before));
        let mut hash = Sha256::new();
        for part in [Some(&schedule.text), timing.as_ref(), self.zone.as_ref()] {
            hash.update(part.map_or("", String::as_str));
            hash.update([0]);
        }
        if schedule.if_passed != IfPassed::Skip {
            hash.update(schedule.if_passed.word());
        }
        if self.repeats_run_after_edit() {
            let rules = self.entry.iter().filter(|rule| rule.schedule().is_some());
            for condition in rules.filter_map(|rule| rule.condition.as_ref()) {
                hash.update(condition.source());
            }
        }
        Some(u64::from_be_bytes(*hash.finalize().first_chunk()?))
    }

    /// The first run after an instant, for a customer without a time zone or a date trait.
    #[must_use]
    pub fn next_run(&self, after: Timestamp) -> Option<Timestamp> {
        self.schedules()
            .filter_map(|schedule| schedule.next_after(after, self.zone.as_deref()))
            .min()
    }
}
