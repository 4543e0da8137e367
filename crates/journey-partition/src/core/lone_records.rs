//! Partition-level records, such as backup marks. Each gets its own batch, so that every turn is
//! strictly before or after it.

use std::sync::Arc;

use journey_codec::{BackupMarked, Batch, JournalEntry, Record, encode_entry};
use journey_types::BackupMark;

use super::PartitionCore;
use super::api::{Output, Refusal, TicketId};
use super::batch::InFlight;
use super::counters::FactMetrics;
use super::replies::Held;
use super::session::Leadership;
use crate::decided::DecidedEntry;

impl PartitionCore {
    /// Journals a backup's mark; the ticket is answered once it is applied.
    pub(super) fn mark_backup(&mut self, ticket: TicketId, mark: BackupMark) {
        if self.takes_lone_records() {
            self.propose_alone(ticket, Record::BackupMarked(BackupMarked { mark }));
        } else {
            let result = Err(self.refusal_of_lone_records());
            self.outputs.push(Output::ReadProven { ticket, result });
        }
    }

    /// Whether such a record can be proposed now. Records are not queued, so a rejected caller must
    /// retry.
    pub(super) const fn takes_lone_records(&self) -> bool {
        matches!(
            &self.leadership,
            Leadership::Leading(session) if !session.is_adopting && session.ends_for.is_none()
        )
    }

    pub(super) fn refusal_of_lone_records(&self) -> Refusal {
        match &self.leadership {
            Leadership::Follower => Refusal::NotLeader,
            Leadership::Stopped { reason } => Refusal::Stopped {
                reason: reason.clone(),
            },
            Leadership::Leading(_) | Leadership::Waiting { .. } | Leadership::Opening { .. } => {
                Refusal::NoSession {
                    reason: "it is starting a new session or adopting a new catalog".to_owned(),
                }
            }
        }
    }

    pub(super) fn propose_alone(&mut self, ticket: TicketId, record: Record) {
        let Leadership::Leading(session) = &mut self.leadership else {
            unreachable!("records are proposed inside a session only");
        };
        let (id, number) = (session.id, session.next);
        session.next = number.next();
        let entry = JournalEntry::Batch(Batch {
            session: id,
            number,
            records: vec![record],
        });
        let encoded = encode_entry(&entry);
        let proposal = self.next_proposal(encoded.len());
        let mut proven = self.replies.take_unproven();
        proven.push(Held::Read { ticket });
        self.in_flight.push(InFlight {
            proposal,
            number,
            turns: Vec::new(),
            metrics: FactMetrics::default(),
            proven,
            adopts: None,
        });
        let entry = Arc::new(DecidedEntry::new(entry, Vec::new()));
        self.outputs.push(Output::Propose {
            proposal,
            entry,
            encoded,
        });
    }
}
