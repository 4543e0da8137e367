//! A stored format is adopted through the journal before anything is decided in it.

use std::sync::Arc;

use journey_codec::{JournalEntry, Record};
use journey_customer::kernel::{
    Command, CustomerState, DecideContext, Decision, Rejection, decide,
};
use journey_model::Catalog;
use journey_types::StoredFormat;

use super::harness::{CoreHarness, catalog};
use crate::core::Input;

const LATER: StoredFormat = StoredFormat::NEWEST;

/// The law of a release that stores something new: its events are decided in the later format only.
fn decide_in_later_format(
    state: &CustomerState,
    command: &Command,
    context: &DecideContext<'_>,
) -> Result<Decision, Rejection> {
    let is_new = matches!(command, Command::Ingest { event, .. } if event.name.as_str() == "new");
    assert_eq!(context.stored_format >= LATER, is_new);
    decide(state, command, context)
}

#[test]
fn a_finalized_format_reaches_decide_and_outlives_leaders() {
    let mut core = CoreHarness::with(|options| options.decide = decide_in_later_format).lead();
    core.send("ann", "old", "1");
    core.commit_all();
    let finalized = Catalog {
        stored_format: LATER,
        ..Catalog::clone(&catalog(1))
    };
    core.input(Input::CatalogOffered(Arc::new(finalized)));
    core.send("ann", "new", "2");
    core.commit_all();
    assert_eq!(core.committed.lock().control.stored_format, LATER);
    core.fail_over();
    core.send("bob", "new", "3");
    core.commit_all();
    assert_eq!(core.n_accepted(), 3);
}

#[test]
fn a_leader_migrates_an_old_partition_before_its_first_turn() {
    for has_documents in [true, false] {
        let mut core = CoreHarness::following();
        if has_documents {
            core = core.lead();
            core.input(Input::LeadershipLost);
        }
        core.committed.lock().control.stored_format = StoredFormat::new(3);
        core.input(Input::LeadershipGained);
        core.send("ann", "seen", "1");
        core.commit();

        assert_eq!(
            core.proposed.len(),
            1,
            "no turn follows until it is applied"
        );
        let JournalEntry::Batch(batch) = core.proposed[0].1.entry() else {
            panic!("the session is open");
        };
        let [Record::CatalogAdopted(adopted)] = &batch.records[..] else {
            panic!("{:?}", batch.records);
        };
        assert_eq!(adopted.stored_format, StoredFormat::BASE);
        core.commit_all();
        assert_eq!(core.n_accepted(), 1);
    }
}
