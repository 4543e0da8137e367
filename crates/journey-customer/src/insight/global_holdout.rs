//! A customer's group in the global holdout, and the sums that compare the two groups.
//!
//! A customer joins a group with the first covered message that could reach them. Until then both
//! groups were treated alike, so they differ only by chance. The sums are signed, because a merge
//! can subtract a customer in another partition than the one that added them.

pub(crate) mod queries;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use journey_model::{Catalog, GlobalHoldout};
use journey_types::{JourneyId, Timestamp, WorkspaceId};

use crate::kernel::limits::PERSON_VALUE_MICROS_MAX;
use crate::kernel::{Measure, RECORD_SIZE_BYTES};

/// The periods whose membership a customer keeps: two years of quarters. A policy that returns to
/// one of them does not count the customer again. `apply` reads this limit, so it cannot change.
const PERIODS_KEPT_MAX: usize = 8;

/// The sums are stored with the counts of version 0 under this id, as those of placements are.
pub static GLOBAL_HOLDOUT_COUNTS: LazyLock<JourneyId> =
    LazyLock::new(|| JourneyId::new("journeyd/global_holdout").expect("a valid id"));

/// One measurement, with its own groups and results.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct HoldoutPeriod {
    /// The `period` of the policy.
    pub name: String,
    /// The `share` of the policy, in hundredths of a percent.
    pub share: u16,
    /// The workspace's latest deletion, so that a new workspace of that name starts from zero.
    pub deleted_at: Option<Timestamp>,
}

impl HoldoutPeriod {
    /// The period that these settings define for a workspace.
    #[must_use]
    pub fn of(settings: &GlobalHoldout, catalog: &Catalog, workspace: &WorkspaceId) -> Self {
        Self {
            name: settings.period.clone(),
            share: settings.share,
            deleted_at: catalog.deletions.get(workspace).map(|it| it.started_at),
        }
    }
}

/// A person's group and conversions in one period.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HoldoutMembership {
    /// The period.
    pub period: HoldoutPeriod,
    /// Whether the person is held out.
    pub is_held_out: bool,
    /// The start of the person's measurement.
    pub joined_at: Timestamp,
    /// The goals that were reached since.
    pub goals: BTreeSet<String>,
    /// The total value of all conversions, in millionths.
    pub value_micros: i64,
    /// Whether the value of a conversion could not be evaluated.
    pub has_invalid_value: bool,
}

impl HoldoutMembership {
    /// A membership without conversions.
    #[must_use]
    pub const fn new(period: HoldoutPeriod, is_held_out: bool, joined_at: Timestamp) -> Self {
        Self {
            period,
            is_held_out,
            joined_at,
            goals: BTreeSet::new(),
            value_micros: 0,
            has_invalid_value: false,
        }
    }

    /// Adds this membership to those of a person. Within a period, the earlier group stays and the
    /// conversions add up.
    pub(crate) fn add_to(self, all: &mut Vec<Self>) {
        let Some(own) = all.iter_mut().find(|it| it.period == self.period) else {
            return all.push(self);
        };
        (own.joined_at, own.is_held_out) =
            (own.joined_at, own.is_held_out).min((self.joined_at, self.is_held_out));
        own.goals.extend(self.goals);
        own.value_micros = own.value_micros.saturating_add(self.value_micros);
        own.has_invalid_value |= self.has_invalid_value;
    }

    /// Like [`Self::add_to`], but an existing membership keeps its group, so that a split can
    /// return it. Forgets the oldest period beyond the limit, whose results stay.
    pub(crate) fn record_in(&self, all: &mut Vec<Self>) {
        let own = all.iter().find(|it| it.period == self.period);
        let group = own.unwrap_or(self);
        let added = Self {
            is_held_out: group.is_held_out,
            joined_at: group.joined_at,
            ..self.clone()
        };
        added.add_to(all);
        let others = (0..all.len()).filter(|idx| all[*idx].period != self.period);
        if let Some(oldest) = others.min_by_key(|idx| all[*idx].joined_at)
            && all.len() > PERIODS_KEPT_MAX
        {
            all.remove(oldest);
        }
    }

    /// Adds the person to the sums of a workspace (`sign` is 1), or subtracts the person (-1).
    pub(crate) fn count(&self, sums: &mut HoldoutSums, workspace: &WorkspaceId, sign: i64) {
        let group = HoldoutGroup {
            workspace: workspace.clone(),
            period: self.period.clone(),
            is_held_out: self.is_held_out,
        };
        let bound = PERSON_VALUE_MICROS_MAX;
        let value = i128::from(self.value_micros.clamp(-bound, bound));
        sums.entry(group).or_default().add(&GroupSums {
            people: sign,
            goals: self.goals.iter().map(|it| (it.clone(), sign)).collect(),
            value_micros: i128::from(sign) * value,
            value_squares: i128::from(sign) * value * value,
            n_invalid_values: sign * i64::from(self.has_invalid_value),
            first_joined_at: Some(self.joined_at),
        });
    }
}

impl Measure for HoldoutMembership {
    fn size_bytes(&self) -> usize {
        let goals = self.goals.iter().map(|it| it.len() + 2);
        RECORD_SIZE_BYTES + self.period.name.len() + goals.sum::<usize>()
    }
}

/// Identifies one of the two groups of a period.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct HoldoutGroup {
    /// The workspace of its customers.
    pub workspace: WorkspaceId,
    /// The period.
    pub period: HoldoutPeriod,
    /// Whether it is the holdout.
    pub is_held_out: bool,
}

/// The sums of every group.
pub type HoldoutSums = BTreeMap<HoldoutGroup, GroupSums>;

/// Sums over the people of one group.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct GroupSums {
    /// The number of people.
    pub people: i64,
    /// The number of people who reached each goal.
    pub goals: BTreeMap<String, i64>,
    /// Their total value, in millionths.
    pub value_micros: i128,
    /// The sum of the squares of each person's value.
    pub value_squares: i128,
    /// The number of people with a conversion whose value could not be evaluated.
    pub n_invalid_values: i64,
    /// When the first person joined.
    pub first_joined_at: Option<Timestamp>,
}

impl GroupSums {
    pub(crate) fn add(&mut self, other: &Self) {
        self.people += other.people;
        for (goal, n) in &other.goals {
            *self.goals.entry(goal.clone()).or_default() += n;
        }
        self.goals.retain(|_, n| *n != 0);
        self.value_micros = self.value_micros.saturating_add(other.value_micros);
        self.value_squares = self.value_squares.saturating_add(other.value_squares);
        self.n_invalid_values += other.n_invalid_values;
        let both = self
            .first_joined_at
            .into_iter()
            .chain(other.first_joined_at);
        self.first_joined_at = both.min();
    }
}
