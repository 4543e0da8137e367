//! A stored format is adopted through the journal before anything is decided in it.

use std::sync::Arc;

use journey_customer::{Command, CustomerState, DecideContext, Decision, Rejection, decide};
use journey_model::Catalog;
use journey_types::StoredFormat;

use super::harness::{CoreHarness, catalog};
use crate::core::Input;

const LATER: StoredFormat = StoredFormat::new(3);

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
