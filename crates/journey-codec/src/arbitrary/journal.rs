//! Entries of a journal, with the turns in them.

use journey_customer::kernel::Fact;
use journey_types::{BackupMark, JourneyId, Sequence, StoredFormat};
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;

use super::{
    batch_number, body, customer_key, id, revision, sequence, session, timestamp, version,
};
use crate::journal::{
    BackupMarked, Batch, CatalogAdopted, JournalEntry, Record, SessionOpened, Turn,
};

/// Turns as they should be (one stamp, sequences in a row), and some that are not.
pub(crate) fn turn() -> BoxedStrategy<Turn> {
    customer_key()
        .prop_flat_map(|customer| {
            let regular = (timestamp(), 0_u64..1_000, vec(body(&customer), 0..8)).prop_map(
                |(stamp, first, bodies)| {
                    (first..)
                        .zip(bodies)
                        .map(|(sequence, body)| Fact {
                            sequence: Sequence::new(sequence),
                            stamp,
                            body,
                        })
                        .collect()
                },
            );
            let irregular = vec(
                (sequence(), timestamp(), body(&customer)).prop_map(|(sequence, stamp, body)| {
                    Fact {
                        sequence,
                        stamp,
                        body,
                    }
                }),
                0..4,
            );
            prop_oneof![3 => regular, 1 => irregular].prop_map(move |events| Turn {
                customer: customer.clone(),
                events,
            })
        })
        .boxed()
}

fn record() -> BoxedStrategy<Record> {
    prop_oneof![
        4 => turn().prop_map(Record::Turn),
        1 => any::<u64>().prop_map(|mark| {
            let mark = BackupMark::new(mark);
            Record::BackupMarked(BackupMarked { mark })
        }),
        1 => (
            timestamp(),
            revision(),
            any::<[u8; 32]>(),
            any::<u64>(),
            vec((id::<JourneyId>(), version()), 0..3),
            btree_map(id::<JourneyId>(), timestamp(), 0..3),
        ).prop_map(
            |(stamp, revision, digest, n_sweeps, retired, waves)| {
                Record::CatalogAdopted(CatalogAdopted {
                    stamp,
                    revision,
                    digest,
                    n_sweeps,
                    stored_format: StoredFormat::UNVERSIONED,
                    retired,
                    waves, report_retention: None, has_backfilled: false })
            }
        ),
    ]
    .boxed()
}

/// Any entry.
pub(crate) fn entry() -> BoxedStrategy<JournalEntry> {
    prop_oneof![
        1 => any::<u64>().prop_map(|opener| JournalEntry::SessionOpened(SessionOpened { opener })),
        6 => (session(), batch_number(), vec(record(), 0..4)).prop_map(
            |(session, number, records)| JournalEntry::Batch(Batch { session, number, records })
        ),
    ]
    .boxed()
}
