//! The stored bytes of entries that wait for a resume.

use journey_customer::journeys::{ConditionFact, EntrySource, PendingEntry, PendingFact};
use journey_customer::kernel::FactBody;
use journey_types::DefinitionVersion;

use super::{at, event, hex, id};
use crate::wire::Writer;
use crate::wire::message::Message;

pub(super) fn facts() -> Vec<FactBody> {
    let facts = [
        PendingFact::Added {
            journey: id("a"),
            key: Some("k".to_owned()),
            entry: EntrySource::Qualified,
            n_endings: 2,
        },
        PendingFact::Removed { position: 1 },
        PendingFact::EventBuffered {
            position: 1,
            event: event(),
        },
        PendingFact::FailureReported {
            journey: id("a"),
            version: DefinitionVersion::new(3),
        },
        PendingFact::EventDropped {
            journey: id("a"),
            version: DefinitionVersion::new(3),
            event: id("e"),
        },
    ];
    facts
        .map(|it| FactBody::Conditions(ConditionFact::Pending(it)))
        .into()
}

fn written(message: &impl Message) -> String {
    let mut out = Writer::new(None);
    out.shared_events = Some(Default::default());
    message.write_fields(&mut out);
    hex(&out.into_bytes())
}

#[test]
fn pending_entries_keep_their_bytes() {
    let facts: Vec<String> = facts().iter().map(written).collect();
    let expected = [
        "d20a0e0a0c0a016112016b1a021a002002",
        "d20a0412020801",
        "d20a061a0408011000",
        "d20a0722050a01611003",
        "d20a0a2a080a016110031a0165",
    ];
    assert_eq!(facts, expected);
    let entry = PendingEntry {
        journey: id("a"),
        key: Some("k".to_owned()),
        entry: EntrySource::Qualified,
        at: at(5),
        n_endings: 2,
        events: Vec::new(),
        identifier: id("c"),
    };
    assert_eq!(written(&entry), "0a016112016b1a021a00200528023a0163");
}
