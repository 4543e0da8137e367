//! The map of what people do: which events follow which, paths, loops, and where people give up.

mod report;
pub(crate) mod sums;

use std::collections::BTreeMap;

use journey_types::{CustomerEvent, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

pub use self::report::{Group, Map, Path, Step, Transition, Walk};
use self::sums::Sums;
use crate::analysis::Study;
use crate::draft::Drafting;
use crate::encoding::millis;
use crate::error::{DiscoveryError, at_most};
use crate::fields::{Grouping, field, names_failure, property, tells_of_error};
use crate::frequent::Passage;
use crate::limits::{CASE_IDLE, EXAMPLES_MAX, GROUPS_MAX, KINDS_MAX};
use crate::names::{Name, Names, printable};
use crate::sighting::{Seen, Sighting};
use crate::tally::Case;
use crate::totals::Mergeable;

/// What is asked of a map.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct MapOptions {
    /// The event at which a case has succeeded, and ends.
    pub goal: Option<String>,
    /// The field that tells the cases of a customer apart; without it she is one.
    pub case: Option<String>,
    /// A longer pause begins a new case.
    #[serde(with = "millis")]
    pub gap: Option<TimeSpan>,
    /// The property that tells events of one name apart, such as the page.
    pub detail: Option<String>,
    /// Gives a map of each group too; a case belongs to that of its first event.
    pub by: Option<Grouping>,
    /// Cases that are named behind each number.
    pub n_examples: usize,
    /// Paths and loops that are told.
    pub n_walks: usize,
    /// Whether a journey to the goal is drafted.
    pub drafts: bool,
}

/// Finds a [`Map`].
#[derive(Debug, Serialize, Deserialize)]
pub struct MapStudy {
    options: MapOptions,
    goal: Option<Name>,
    /// Event and detail of the steps that have one.
    details: BTreeMap<Name, (String, String)>,
    /// Without a grouping, one of no name.
    groups: BTreeMap<String, Sums>,
    n_people: u64,
    #[serde(skip)]
    last_person: Option<u64>,
}

impl MapStudy {
    /// Nothing seen yet.
    #[must_use]
    pub fn new(options: MapOptions) -> Self {
        Self {
            goal: options.goal.as_deref().map(Name::of),
            options,
            details: BTreeMap::new(),
            groups: BTreeMap::new(),
            n_people: 0,
            last_person: None,
        }
    }

    fn step_of(&mut self, event: &CustomerEvent, names: &mut Names) -> Name {
        let name = event.name.as_str();
        let is_goal = self.options.goal.as_deref() == Some(name);
        let detail = self.options.detail.as_ref().filter(|_| !is_goal);
        let detail = detail.map(|it| property(event, it)).unwrap_or_default();
        if detail.is_empty() {
            return names.learn(name);
        }
        let step = names.learn(&format!("{name}: {detail}"));
        let parts = || (name.to_owned(), printable(&detail));
        self.details.entry(step).or_insert_with(parts);
        step
    }

    fn count(&mut self, events: &[Sighting], names: &Names, end: Timestamp) {
        let is_goal = |it: &Sighting| Some(it.seen.step) == self.goal;
        let goal_idx = events.iter().position(is_goal);
        let events = goal_idx.map_or(events, |goal_idx| &events[..=goal_idx]);
        let (first, last) = (&events[0], &events[events.len() - 1]);
        let idle = self.options.gap.unwrap_or(CASE_IDLE);
        let passage = Passage {
            case: Case::new((first.person, first.case.0), first.at, &first.seen.whose),
            n_examples: self.options.n_examples,
            has_reached: goal_idx.is_some(),
            is_open: goal_idx.is_none() && end.since(last.at) < idle,
        };
        let label = first.seen.labels.first().map_or("", |it| names.text(*it));
        let group = self.options.by.as_ref().map(|by| by.group(label, first.at));
        let sums = self.groups.entry(group.unwrap_or_default()).or_default();
        sums.count(events, &passage, self.options.drafts);
    }

    fn check_transitions(&self) -> Result<(), DiscoveryError> {
        let n_kinds = self.groups.values().map(|it| it.transitions.len()).sum();
        at_most(n_kinds, KINDS_MAX, "transitions")
    }
}

impl Mergeable for MapStudy {
    const KIND: &'static str = "map/1";

    fn empty(&self) -> Self {
        Self::new(self.options.clone())
    }

    fn fits_node(&self) -> bool {
        self.options.n_examples <= EXAMPLES_MAX
    }

    fn merge(&mut self, other: Self) -> Result<(), DiscoveryError> {
        self.n_people += other.n_people;
        self.details.extend(other.details);
        for (group, sums) in other.groups {
            let own = self.groups.entry(group).or_default();
            own.add(&sums, self.options.n_examples);
        }
        at_most(self.groups.len(), GROUPS_MAX, "groups")?;
        self.check_transitions()
    }
}

impl Study for MapStudy {
    type Report = Map;

    fn look_at(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        let step = self.step_of(event, names);
        let options = &self.options;
        let key = options.case.as_ref().map(|it| field(event, it));
        let key = key.unwrap_or_default();
        let customer = event.customer.customer.as_str();
        Some(Seen {
            step,
            mark: (names_failure(event.name.as_str()) || tells_of_error(event)).into(),
            labels: options.by.iter().map(|it| it.label(event, names)).collect(),
            whose: match (options.n_examples, &*key) {
                (0, _) => Box::default(),
                (_, "") => customer.into(),
                (_, key) => format!("{customer}\n{}", printable(key)).into(),
            },
            case: Name::of(&key),
        })
    }

    fn take(
        &mut self,
        person: &[Sighting],
        names: &Names,
        end: Timestamp,
    ) -> Result<(), DiscoveryError> {
        let who = person.first().map(|it| it.person);
        self.n_people += u64::from(std::mem::replace(&mut self.last_person, who) != who);
        let gap = self.options.gap;
        let is_one_case = |one: &Sighting, next: &Sighting| {
            one.case == next.case && gap.is_none_or(|gap| next.at.since(one.at) <= gap)
        };
        for events in person.chunk_by(is_one_case) {
            self.count(events, names, end);
            at_most(self.groups.len(), GROUPS_MAX, "groups")?;
        }
        self.check_transitions()
    }

    fn report(self, names: &Names) -> Map {
        let options = &self.options;
        let mut all = Sums::default();
        for sums in self.groups.values() {
            all.add(sums, options.n_examples);
        }
        let groups = self.groups.iter().filter(|_| options.by.is_some());
        let groups = groups.map(|(name, sums)| Group {
            name: name.clone(),
            map: Map::of(sums, names, options),
        });
        let draft = self.goal.filter(|_| options.drafts).map(|goal| {
            let drafting = Drafting {
                sums: &all,
                names,
                options,
                details: &self.details,
                goal,
            };
            drafting.journey()
        });
        Map {
            people: Some(self.n_people),
            groups: groups.collect(),
            draft,
            ..Map::of(&all, names, options)
        }
    }
}
