//! What pauses, retries and the counting of people have added to records and rows.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use journey_customer::journeys::{Ending, EntrySource, Instance, InstanceFact, PauseHold};
use journey_customer::kernel::{CustomerState, FactBody};
use journey_types::{CatalogRevision, InstanceNumber, Lsn, StoredFormat, TimeSpan};

use super::{at, batch_of, event, facts, id, instance, key, rows, turn_of};
use crate::{
    CatalogAdopted, Control, JournalEntry, PartId, Record, decode_checkpoint, decode_counts,
    decode_customer, decode_entry, encode_checkpoint, encode_counts, encode_customer, encode_entry,
};
use journey_customer::reporting::JourneyCounts;

/// One fact of every kind that was added, by name.
pub(super) fn facts() -> Vec<(&'static str, FactBody)> {
    let number = InstanceNumber::new(4);
    let hour = TimeSpan::from_hours(1);
    let retried = FactBody::Instance(InstanceFact::Retried {
        instance: instance(),
    });
    let held_back = FactBody::Instance(InstanceFact::PauseHold {
        instance: number,
        runs_step: true,
        recheck_at: at(90),
    });
    let kept = FactBody::Instance(InstanceFact::EventBuffered {
        instance: number,
        event: event(),
    });
    let not_kept = FactBody::Instance(InstanceFact::EventDropped {
        instance: instance(),
        event: id("cart_added"),
    });
    let resumed = FactBody::Instance(InstanceFact::Resumed {
        instance: number,
        paused_total: TimeSpan::from_hours(3),
        delayed_by: hour,
        timers: facts::rest().timers,
    });
    let taken = FactBody::Instance(InstanceFact::BufferedEventTaken { instance: number });
    let mut entered = facts::entered(EntrySource::Event(event()));
    if let FactBody::Instance(InstanceFact::Entered(entered)) = &mut entered {
        entered.is_secondary = true;
        entered.n_endings = 2;
        entered.paused_total = hour;
    }
    let mut ended = facts::ended(Ending::Completed);
    if let FactBody::Instance(InstanceFact::Ended { still_enrolled, .. }) = &mut ended {
        *still_enrolled = true;
    }
    vec![
        ("instance_retried", retried),
        ("instance_held_back", held_back),
        ("event_kept", kept),
        ("event_not_kept", not_kept),
        ("instance_resumed", resumed),
        ("kept_event_taken", taken),
        ("instance_entered_beside", entered),
        ("instance_ended_beside", ended),
    ]
}

fn entries() -> Vec<(&'static str, JournalEntry)> {
    let adopted = batch_of(Record::CatalogAdopted(CatalogAdopted {
        stamp: at(1_700_000_000_500),
        revision: CatalogRevision::new(3),
        digest: [0xab; 32],
        n_sweeps: 4,
        stored_format: StoredFormat::UNVERSIONED,
        retired: Vec::new(),
        waves: BTreeMap::new(),
        has_backfilled: false,
        report_retention: None,
    }));
    let facts = facts().into_iter();
    let turns = facts.map(|(name, fact)| (name, turn_of(vec![fact])));
    std::iter::once(("sweep_done", adopted))
        .chain(turns)
        .collect()
}

fn customer() -> CustomerState {
    let mut state = CustomerState::new(key());
    let held_back = PauseHold {
        recheck_at: at(90),
        runs_step: true,
        events: VecDeque::from([event()]),
    };
    let instance = Instance {
        delayed_by: TimeSpan::from_hours(1),
        is_secondary: true,
        n_endings: 2,
        paused_total: TimeSpan::from_hours(3),
        held_back: Some(Arc::new(held_back)),
        ..rows::running()
    };
    state.instances.insert(instance.number, Arc::new(instance));
    state
}

fn control() -> Control {
    Control {
        n_sweeps: 4,
        stored_format: StoredFormat::UNVERSIONED,
        ..rows::control()
    }
}

fn counts() -> JourneyCounts {
    JourneyCounts {
        n_secondary: 3,
        n_secondary_ended: 1,
        events_not_kept: 5,
        ..rows::counts()
    }
}

/// Everything by name.
pub(super) fn all() -> Vec<(&'static str, Bytes)> {
    let entries = entries().into_iter();
    let mut all: Vec<_> = entries
        .map(|(name, entry)| (name, encode_entry(&entry)))
        .collect();
    let written = encode_customer(&customer(), Lsn::new(21), None);
    all.push(("head", written.head));
    all.extend(written.parts.into_iter().map(|(_, bytes)| ("part", bytes)));
    all.push(("floor", encode_checkpoint(&control(), None)));
    all.push(("counts", encode_counts(&counts())));
    all
}

/// That stored bytes give what they were made of.
pub(super) fn check(stored: &BTreeMap<&str, Vec<u8>>) {
    for (name, entry) in entries() {
        assert_eq!(decode_entry(&stored[name]).unwrap(), entry, "{name}");
    }
    let row = |_: PartId, _: Lsn| stored.get("part").cloned().map(Bytes::from);
    let (state, _) = decode_customer(&stored["head"], row).unwrap();
    assert_eq!(state, customer());
    assert_eq!(
        decode_checkpoint(&stored["floor"]).unwrap(),
        (control(), None)
    );
    assert_eq!(decode_counts(&stored["counts"]).unwrap(), counts());
}
