//! The author's choice for the customers inside, and the `migrate` section that it results in.

use journey_edit::Value;

use super::compared::{Compared, MIGRATE};
use crate::shell::visit::Sent;

/// The customers who get a new version of a journey.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rollout {
    NewCustomers,
    Everyone,
    Canary,
}

impl Rollout {
    pub(super) const fn word(self) -> &'static str {
        match self {
            Self::NewCustomers => "new",
            Self::Everyone => "everyone",
            Self::Canary => "canary",
        }
    }
}

/// The fields of the review form, from a query or from a POST.
#[derive(Clone, Copy)]
pub(super) struct Choice<'f>(pub(super) &'f Sent);

/// A changed journey that is live.
#[derive(Debug)]
pub(super) struct LiveJourney {
    /// Its position among the draft's documents.
    pub(super) idx: usize,
    /// The number of instances at each step that has any, in the order of the live version.
    pub(super) inside: Vec<(String, u64)>,
    /// Only names, tests or the like change, so the customers inside are not affected.
    pub(super) is_cosmetic: bool,
    /// The cluster would ignore the change, because it compares only a journey's behavior.
    pub(super) has_same_hash: bool,
}

impl Choice<'_> {
    pub(super) fn rollout(self) -> Rollout {
        let (word, all) = (
            self.0.field("rollout"),
            [Rollout::Everyone, Rollout::Canary],
        );
        let found = all.into_iter().find(|it| it.word() == word);
        found.unwrap_or(Rollout::NewCustomers)
    }

    /// The canary's share in percent.
    pub(super) fn share(self) -> String {
        self.field_or("share", None, "5")
    }

    /// The share as the API takes it, which is empty without a canary.
    pub(super) fn canary(self) -> String {
        let share = (self.rollout() == Rollout::Canary).then(|| format!("{}%", self.share()));
        share.unwrap_or_default()
    }

    /// The rule for running waits.
    pub(super) fn timers(self, journey: &Compared) -> String {
        let own = journey.document.value.get(MIGRATE);
        let name = timers_field(journey);
        self.field_or(&name, own.and_then(|it| it.get("timers")), "keep")
    }

    /// The rule for a step that the new version lacks.
    pub(super) fn target(self, journey: &Compared, step: &str) -> String {
        let own = journey.document.value.get(MIGRATE);
        let mapped = own.and_then(|it| it.get("map")?.get(step));
        let written = mapped.or_else(|| own?.get("unknown"));
        self.field_or(&target_field(journey, step), written, "keep")
    }

    fn field_or(self, name: &str, written: Option<&Value>, default: &str) -> String {
        let given = Some(self.0.field(name).to_owned()).filter(|it| !it.is_empty());
        let given = given.or_else(|| written.map(Value::scalar_text));
        given.unwrap_or_else(|| default.to_owned())
    }

    /// The `migrate` section with which a journey is published.
    pub(super) fn migration(
        self,
        rollout: Rollout,
        journey: &Compared,
        live: &LiveJourney,
    ) -> Option<Value> {
        let value = &journey.document.value;
        if rollout != Rollout::Everyone || live.is_cosmetic {
            // This section moves nobody, but it changes the hash, so a new name takes effect.
            let steps = value.get("steps").map_or(&[][..], Value::entries).iter();
            let kept = steps.map(|(id, _)| (id.clone(), "keep".into()));
            let section = Value::map([("map", Value::Map(kept.collect()))]);
            return live.has_same_hash.then_some(section);
        }
        let mut section = value.get(MIGRATE).cloned().unwrap_or_default();
        section.set("timers", self.timers(journey).into());
        let removed = live.inside.iter().filter(|it| is_removed(journey, &it.0));
        for (step, _) in removed {
            let mut map = section.get("map").cloned().unwrap_or_default();
            map.set(step, self.target(journey, step).into());
            section.set("map", map);
        }
        Some(section)
    }
}

pub(super) fn is_removed(journey: &Compared, step: &str) -> bool {
    let steps = journey.document.value.get("steps");
    steps.and_then(|it| it.get(step)).is_none()
}

pub(super) fn timers_field(journey: &Compared) -> String {
    format!("timers.{}", journey.document.id)
}

pub(super) fn target_field(journey: &Compared, step: &str) -> String {
    format!("at.{}.{step}", journey.document.id)
}
