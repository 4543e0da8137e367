//! What operations do to single instances.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use journey_customer::journeys::{
    InstanceChange, InstancePause, OverrideFact, Overrides, Placement, Restoration, Savepoint,
};
use journey_customer::kernel::FactBody;
use journey_types::TimeSpan;

use super::rows::running;
use super::{at, id, instance};
use crate::wire::Writer;
use crate::wire::message::Message as _;

fn pause() -> InstancePause {
    InstancePause {
        journey: id("cart"),
        operations: BTreeSet::from([11, 12]),
        held_since: Some(at(7)),
    }
}

pub(super) fn facts() -> Vec<FactBody> {
    let (number, operation, until) = (instance().number, 12, at(9));
    let exited = || Some("stopped".to_owned());
    let facts = [
        OverrideFact::Touched {
            instance: instance(),
            operation,
            step: id("wait"),
            change: InstanceChange::Migrated,
            is_first: true,
        },
        OverrideFact::PauseSet {
            instance: number,
            pause: Some(pause()),
            held_for: TimeSpan::from_hours(1),
        },
        OverrideFact::StartDeferred {
            instance: number,
            until,
        },
        OverrideFact::PrioritySet {
            instance: number,
            operation,
            priority: Some(90),
        },
        OverrideFact::Saved {
            instance: number,
            operation,
            until,
            exited: exited(),
        },
        OverrideFact::SavepointDropped {
            instance: number,
            operation,
        },
        OverrideFact::Left {
            instance: instance(),
            step: id("wait"),
            was_parked: true,
        },
        OverrideFact::Placed(Box::new(Placement {
            instance: instance(),
            step: id("wait"),
            is_restart: true,
            wait: running().wait,
            open_goals: running().open_goals,
            early_matches: running().early_matches,
        })),
        OverrideFact::Restored(Box::new(Restoration {
            instance: instance(),
            operation,
            step: id("wait"),
            is_parked: true,
            is_revived: true,
            is_secondary: true,
            n_endings: 2,
            reached: vec!["bought".to_owned()],
        })),
        OverrideFact::ExitUndone {
            instance: instance(),
            reason: "stopped".to_owned(),
        },
    ];
    facts.map(FactBody::Overrides).into()
}

/// The part of a customer's state.
pub(super) fn part() -> Bytes {
    let number = instance().number;
    let savepoint = Savepoint {
        instance: running().into(),
        until: at(9),
        exited: Some((instance().version, "stopped".to_owned())),
    };
    let mut out = Writer::new(None);
    Overrides {
        pauses: BTreeMap::from([(number, pause())]),
        starts: BTreeMap::from([(number, at(8))]),
        priorities: BTreeMap::from([((number, 12), 90)]),
        savepoints: BTreeMap::from([((number, 12), savepoint)]),
    }
    .write_fields(&mut out);
    out.into_bytes().into()
}
