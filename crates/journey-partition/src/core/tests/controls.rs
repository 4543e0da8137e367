//! What operators say of a journey, with leaders that fall in the middle of it.

use std::sync::Arc;

use journey_customer::journeys::{Ending, InstanceFact};
use journey_customer::kernel::FactBody;
use journey_customer::messaging::Outcome;
use journey_model::{Catalog, Instruction, JourneyControl};
use journey_types::{JourneyId, TimeSpan};

use super::harness::{CoreHarness, catalog};
use crate::core::limits::CUSTOMERS_SWEPT_AT_ONCE;
use crate::core::{Input, Lifecycle};

/// More than a sweep looks at in one call.
const N_CUSTOMERS: usize = 2 * CUSTOMERS_SWEPT_AT_ONCE + 5;

impl CoreHarness {
    /// Offers the next catalog, in which the journey is controlled like that.
    fn control(&mut self, control: &JourneyControl) {
        let revision = self.committed.lock().control.catalog_revision.get() + 1;
        let mut changed: Catalog = Arc::unwrap_or_clone(catalog(revision));
        let journey = JourneyId::new("waiting").unwrap();
        Arc::make_mut(&mut changed.controls).insert(journey, control.clone());
        self.input(Input::CatalogOffered(Arc::new(changed)));
    }

    /// Another leader goes on from what is applied; what was on its way is gone.
    pub(super) fn fail_over(&mut self) {
        self.proposed.clear();
        self.input(Input::LeadershipLost);
        self.input(Input::LeadershipGained);
    }

    fn wait_all(&mut self) {
        for n in 0..N_CUSTOMERS {
            self.send(&format!("c{n}"), "wait_a_minute", "1");
        }
        self.commit_all();
    }

    fn instruction(&self) -> Instruction {
        Instruction::new(self.now, "ops")
    }

    fn n_ended(&self, reason: &str) -> usize {
        self.n_facts(|body| {
            matches!(body, FactBody::Instance(InstanceFact::Ended { ending: Ending::Exited(why), .. }) if why == reason)
        })
    }
}

#[test]
fn nothing_of_a_paused_journey_is_dispatched_whoever_leads() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "message_push", "1");
    harness.send("ann", "message_email", "2");
    harness.commit_all();
    let paused = JourneyControl::default()
        .pause(harness.instruction())
        .unwrap();
    harness.control(&paused);
    harness.fail_over();
    harness.commit_all();
    let credit = harness.subscribe(1, &["push", "email"], 10);
    harness.pass(TimeSpan::from_secs(30));
    assert!(harness.dispatches.is_empty(), "the pause is in force");
    assert_eq!(credit.left(), 10);
    let refused = harness.core.counters().n_claims_refused;
    assert_eq!(refused, 0, "nobody tries again and again");
    harness.control(&paused.resume(harness.now).unwrap());
    harness.fail_over();
    harness.commit_all();
    assert_eq!(harness.dispatches.len(), 2);
    for dispatch in std::mem::take(&mut harness.dispatches) {
        harness.settle(&dispatch, Outcome::Sent);
    }
    harness.pass(TimeSpan::from_secs(120));
    assert!(harness.dispatches.is_empty(), "each once");
}

#[test]
fn timers_that_a_pause_held_back_fire_once_and_as_much_later_under_any_leader() {
    let mut harness = CoreHarness::leading();
    harness.wait_all();
    harness.pass(TimeSpan::from_secs(40));
    let paused = JourneyControl::default()
        .pause(harness.instruction())
        .unwrap();
    harness.control(&paused);
    harness.commit_all();
    harness.pass(TimeSpan::from_secs(600));
    assert_eq!(harness.n_fired(), 0, "nothing moves");
    harness.control(&paused.resume(harness.now).unwrap());
    // The catalog is adopted, the first page is visited, and the leader falls.
    harness.commit();
    harness.commit();
    harness.fail_over();
    harness.commit_all();
    harness.pass(TimeSpan::from_secs(19));
    assert_eq!(harness.n_fired(), 0, "twenty seconds were left");
    harness.pass(TimeSpan::from_secs(2));
    assert_eq!(harness.n_fired(), N_CUSTOMERS);
    harness.pass(TimeSpan::from_secs(3_600));
    assert_eq!(harness.n_fired(), N_CUSTOMERS, "each once");
    assert_eq!(harness.committed.lock().control.n_sweeps, 1);
}

#[test]
fn everybody_inside_ends_exactly_once_though_leaders_fall_on_the_way() {
    let mut harness = CoreHarness::leading();
    harness.wait_all();
    let stopped = JourneyControl::default().stop(true, harness.instruction());
    harness.control(&stopped.unwrap());
    for _ in 0..4 {
        if !harness.proposed.is_empty() {
            harness.commit();
        }
        harness.fail_over();
        // The session, and one batch of it.
        harness.commit();
        if !harness.proposed.is_empty() {
            harness.commit();
        }
    }
    harness.commit_all();
    assert_eq!(harness.n_ended("stopped"), N_CUSTOMERS);
    assert_eq!(
        harness.committed.lock().control.n_sweeps,
        1,
        "journaled when it is done"
    );
    let before = harness.committed.lock().facts.len();
    harness.fail_over();
    harness.pass(TimeSpan::from_secs(600));
    assert_eq!(
        harness.committed.lock().facts.len(),
        before,
        "a later leader does not begin again"
    );
}

#[test]
fn a_sweep_tells_how_far_it_is_and_does_not_keep_whom_it_woke() {
    let mut harness = CoreHarness::leading();
    harness.wait_all();
    harness.fail_over();
    harness.commit_all();
    let stopped = JourneyControl::default().stop(true, harness.instruction());
    harness.control(&stopped.unwrap());
    harness.commit();
    assert_eq!(harness.core.n_swept(), 2 * CUSTOMERS_SWEPT_AT_ONCE as u64);
    harness.commit_all();
    assert_eq!(harness.n_ended("stopped"), N_CUSTOMERS);
    assert_eq!(harness.core.n_swept(), 0, "none runs");
    let first = harness.committed.lock().customers.keys().next().cloned();
    assert_eq!(harness.core.lifecycle(&first.unwrap()), Lifecycle::Passive);
}
