//! The skip reasons at one place of a journey, each with its count and latest customer.

use std::cmp::{Ordering, Reverse};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use journey_types::{CustomerKey, StepId, TimeSpan, Timestamp, Value};

use super::{JourneyCounts, MESSAGE_FAILED};
use crate::journeys::Departure;
use crate::kernel::limits::{SKIP_REASON_DETAIL_SIZE_BYTES_MAX, SKIP_REASONS_OF_PLACE_MAX};
use crate::kernel::{Count, JourneyPlace, SkipReason};

/// The code for the reasons that are not counted individually.
pub const OTHER_SKIP_REASONS: &str = "others";

/// The skip reasons at one place.
///
/// # Invariants
/// `kept` holds the first [`crate::kernel::limits::SKIP_REASONS_OF_PLACE_MAX`] reasons in sort order, each
/// with its full count. It is therefore independent of arrival order and partitioning.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SkipReasons {
    /// The reasons that are counted individually.
    pub kept: BTreeMap<SkipReason, SkipCount>,
    /// The total count of all other reasons.
    pub n_others: u64,
}

/// The occurrences of one skip reason.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SkipCount {
    /// The time of the latest occurrence.
    pub last_at: Timestamp,
    /// The customer of the latest occurrence, as an example to inspect.
    pub customer: CustomerKey,
    /// The number of occurrences.
    pub n: u64,
    /// The occurrences on the UTC day of `last_at`, except those that an earlier release counted.
    pub n_on_last_day: u64,
}

/// The texts that replace a removed example.
#[derive(Clone, Copy)]
pub(super) struct Placeholder {
    pub(super) customer: &'static str,
    detail: &'static str,
}

impl Placeholder {
    pub(super) const ERASED: Self = Self {
        customer: "(erased)",
        detail: "(erased)",
    };

    pub(super) const MOVED: Self = Self {
        customer: "(moved)",
        detail: "(removed by a resize)",
    };
}

impl SkipReasons {
    /// Replaces the ids of matching customers and the details that may quote their data. Returns
    /// whether there were any.
    pub(super) fn forget(
        &mut self,
        matches: impl Fn(&CustomerKey) -> bool,
        placeholder: Placeholder,
    ) -> bool {
        let removed: Vec<_> = self
            .kept
            .extract_if(.., |_, met| matches(&met.customer))
            .collect();
        let was_one = !removed.is_empty();
        for (mut skip_reason, mut met) in removed {
            if let SkipReason::NotEvaluated(detail)
            | SkipReason::StepFailed(detail)
            | SkipReason::MessageLost(detail)
            | SkipReason::Parked(detail)
            | SkipReason::GoalValueInvalid(detail)
            | SkipReason::ZoneUnknown(detail) = &mut skip_reason
            {
                placeholder.detail.clone_into(detail);
            }
            met.customer.customer = placeholder.customer.parse().expect("a short text is an id");
            self.count(&skip_reason, met);
        }
        was_one
    }

    /// Adds occurrences of a reason.
    pub(super) fn count(&mut self, skip_reason: &SkipReason, met: SkipCount) {
        // The reason usually exists, so check before cloning it.
        if let Some(known) = self.kept.get_mut(skip_reason) {
            known.add(met);
            return;
        }
        match self.kept.entry(shortened(skip_reason)) {
            Entry::Occupied(known) => known.into_mut().add(met),
            Entry::Vacant(place) => {
                place.insert(met);
            }
        }
        self.trim_to_limit();
    }

    /// Adds the counts of another partition.
    pub(super) fn add(&mut self, others: &Self) {
        self.n_others += others.n_others;
        for (skip_reason, met) in &others.kept {
            self.count(skip_reason, met.clone());
        }
    }

    fn trim_to_limit(&mut self) {
        while self.kept.len() > SKIP_REASONS_OF_PLACE_MAX {
            let last = self.kept.pop_last();
            self.n_others += last.map_or(0, |(_, met)| met.n);
        }
    }

    /// The number of occurrences that prevented an entry.
    pub(super) fn n_blocked_entries(&self) -> u64 {
        let kept = self.kept.iter();
        let kept = kept.filter(|(skip_reason, _)| skip_reason.blocks_entry());
        self.n_others + kept.map(|(_, met)| met.n).sum::<u64>()
    }
}

impl SkipCount {
    /// The occurrences on the UTC day of `now`. If the clock is slightly behind, the next day's
    /// occurrences count as today's.
    #[must_use]
    pub fn n_on_day_of(&self, now: Timestamp) -> u64 {
        let is_over = day_of(self.last_at) < day_of(now);
        if is_over { 0 } else { self.n_on_last_day }
    }

    fn add(&mut self, other: Self) {
        let n = self.n + other.n;
        let n_on_last_day = match day_of(self.last_at).cmp(&day_of(other.last_at)) {
            Ordering::Less => other.n_on_last_day,
            Ordering::Equal => self.n_on_last_day + other.n_on_last_day,
            Ordering::Greater => self.n_on_last_day,
        };
        // The later occurrence is the example. The greater customer key breaks a tie.
        if (other.last_at, &other.customer) > (self.last_at, &self.customer) {
            *self = other;
        }
        self.n = n;
        self.n_on_last_day = n_on_last_day;
    }
}

/// The number of a UTC day.
fn day_of(at: Timestamp) -> i64 {
    at.unix_ms().div_euclid(TimeSpan::from_days(1).ms())
}

/// The place and the skip reason that a count implies, if any.
pub(super) fn implied_by(count: Count<'_>) -> Option<(JourneyPlace, SkipReason)> {
    let at = |step: &StepId| JourneyPlace::Step(step.clone());
    match count {
        Count::EntryRefused {
            reason,
            place,
            detail,
        } => {
            let reason = match detail {
                "" => reason.to_owned(),
                detail => format!("{reason}: {detail}"),
            };
            Some((place?.clone(), SkipReason::EntryRefused(reason)))
        }
        Count::StepMoved { from, how, .. } => match how {
            Departure::Failed(reason) => Some((at(from), SkipReason::StepFailed(reason.clone()))),
            Departure::Refused(code) => Some((at(from), SkipReason::MessageRefused(code.clone()))),
            Departure::Done
            | Departure::Skipped
            | Departure::TimedOut
            | Departure::Branch(_)
            | Departure::AlreadyDue { .. } => None,
        },
        Count::MessageDeferred { step, reason } => {
            Some((at(step), SkipReason::MessageDeferred(reason.to_owned())))
        }
        Count::Parked { step, reason } => Some((at(step?), SkipReason::Parked(reason.to_owned()))),
        Count::Raised(event) if event.name.as_str() == MESSAGE_FAILED => {
            let said = |name: &str| event.properties.get(name).and_then(Value::as_text);
            let step = StepId::new(said("step")?).ok()?;
            let reason = said("reason").unwrap_or_default().to_owned();
            Some((JourneyPlace::Step(step), SkipReason::MessageLost(reason)))
        }
        Count::Entered { .. }
        | Count::Unmet(_)
        | Count::Raised(_)
        | Count::TimerFired
        | Count::GoalReached(..)
        | Count::Totals
        | Count::Retried
        | Count::EventDropped
        | Count::Ended { .. }
        | Count::HoldoutEnded { .. }
        | Count::ArmDrawn { .. }
        | Count::Results(_)
        | Count::MessageGranted(_)
        | Count::MessageWithdrawn(_)
        | Count::MessageRefused(_)
        | Count::Touched { .. }
        | Count::MovedOut { .. }
        | Count::MovedIn { .. }
        | Count::ExitUndone(_)
        | Count::Transferred(_)
        | Count::Care(_)
        | Count::Forked(_)
        | Count::Joined(..)
        | Count::Trial(..)
        | Count::Purchases(..)
        | Count::GlobalHoldout { .. }
        | Count::StatusChanged(..)
        | Count::Complained(_)
        | Count::TaskOverdue => None,
    }
}

/// A copy of the reason with its detail truncated to the stored length.
fn shortened(skip_reason: &SkipReason) -> SkipReason {
    let mut skip_reason = skip_reason.clone();
    match &mut skip_reason {
        SkipReason::ConditionFalse | SkipReason::EventTooOld | SkipReason::HistorySaturated => {}
        SkipReason::EntryRefused(detail)
        | SkipReason::MessageRefused(detail)
        | SkipReason::NotEvaluated(detail)
        | SkipReason::StepFailed(detail)
        | SkipReason::MessageLost(detail)
        | SkipReason::Parked(detail)
        | SkipReason::MessageDeferred(detail)
        | SkipReason::GoalValueInvalid(detail)
        | SkipReason::ZoneUnknown(detail) => {
            detail.truncate(detail.floor_char_boundary(SKIP_REASON_DETAIL_SIZE_BYTES_MAX));
        }
    }
    skip_reason
}

/// A skip reason at a place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkipReasonLine<'c> {
    /// The place in the journey.
    pub place: &'c JourneyPlace,
    /// The machine-readable code.
    pub code: &'static str,
    /// The human-readable description.
    pub text: String,
    /// The recorded cause; see [`crate::kernel::SkipReason::detail`].
    pub detail: &'c str,
    /// The number of occurrences.
    pub n: u64,
    /// The latest time and customer; `None` for [`OTHER_SKIP_REASONS`].
    pub met: Option<&'c SkipCount>,
}

/// The sort key of a line: by place, then most frequent first.
#[must_use]
pub fn skip_reason_order<'t>(
    kind: &'t str,
    name: &'t str,
    n: u64,
    text: &'t str,
) -> impl Ord + use<'t> {
    (kind, name, Reverse(n), text)
}

impl JourneyCounts {
    /// The skip reasons, in order.
    #[must_use]
    pub fn skip_reason_lines(&self) -> Vec<SkipReasonLine<'_>> {
        let mut lines = Vec::new();
        for (place, skip_reasons) in &self.skip_reasons {
            let kept = skip_reasons.kept.iter();
            lines.extend(kept.map(|(skip_reason, met)| SkipReasonLine {
                place,
                code: skip_reason.code(),
                text: skip_reason.to_string(),
                detail: skip_reason.detail().unwrap_or_default(),
                n: met.n,
                met: Some(met),
            }));
            if skip_reasons.n_others > 0 {
                lines.push(SkipReasonLine {
                    place,
                    code: OTHER_SKIP_REASONS,
                    text: "other reasons".to_owned(),
                    detail: "",
                    n: skip_reasons.n_others,
                    met: None,
                });
            }
        }
        fn order<'l>(line: &'l SkipReasonLine<'_>) -> impl Ord + use<'l> {
            skip_reason_order(line.place.kind(), line.place.name(), line.n, &line.text)
        }
        lines.sort_by(|one, other| order(one).cmp(&order(other)));
        lines
    }
}

#[cfg(test)]
mod tests;
