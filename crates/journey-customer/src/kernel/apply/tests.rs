//! Tests of applying facts.

use std::panic::{AssertUnwindSafe, catch_unwind};

use journey_types::{
    CustomerId, CustomerKey, Generation, InstanceNumber, Sequence, Timestamp, Value, WorkspaceId,
};

use super::apply;
use crate::journeys::{InstanceFact, WaitState};
use crate::kernel::fact::{Fact, FactBody};
use crate::kernel::limits::{TIMELINE_ENTRIES_MAX, TIMELINE_LINE_SIZE_BYTES_MAX};
use crate::kernel::state::CustomerState;
use crate::profile::ProfileFact;

fn created() -> CustomerState {
    let key = CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new("anna").unwrap(),
    };
    let mut state = CustomerState::new(key);
    let generation = Generation::new(3);
    apply(&mut state, &fact(1, FactBody::Created { generation }));
    state
}

fn fact(sequence: u64, body: FactBody) -> Fact {
    Fact {
        sequence: Sequence::new(sequence),
        stamp: Timestamp::from_unix_ms(1_000),
        body,
    }
}

fn trait_changed(value: &str) -> FactBody {
    FactBody::Profile(ProfileFact::TraitChanged {
        name: "city".to_owned(),
        value: Some(Value::text(value)),
        set_at: None,
    })
}

fn is_refused(fact: &Fact) -> bool {
    let mut state = created();
    catch_unwind(AssertUnwindSafe(|| apply(&mut state, fact))).is_err()
}

#[test]
fn a_gap_or_a_repeat_is_a_lost_or_doubled_record() {
    assert!(!is_refused(&fact(2, trait_changed("Bonn"))));
    assert!(is_refused(&fact(1, trait_changed("Bonn"))));
    assert!(is_refused(&fact(3, trait_changed("Bonn"))));
}

#[test]
fn a_fact_stamped_before_the_last_is_rejected() {
    let mut early = fact(2, trait_changed("Bonn"));
    early.stamp = Timestamp::from_unix_ms(999);
    assert!(is_refused(&early));
}

#[test]
fn a_fact_about_an_instance_that_does_not_run_is_rejected() {
    let position = InstanceNumber::new(1).into();
    let wait = WaitState::default();
    assert!(is_refused(&fact(
        2,
        FactBody::Instance(InstanceFact::Waiting { position, wait })
    )));
}

#[test]
fn the_timeline_keeps_the_newest_entries_cut_to_a_line() {
    let mut state = created();
    for sequence in 2..100 {
        apply(&mut state, &fact(sequence, trait_changed(&"ü".repeat(500))));
    }
    assert_eq!(state.timeline.len(), TIMELINE_ENTRIES_MAX);
    assert_eq!(
        state.timeline.iter().last().unwrap().sequence,
        Sequence::new(99)
    );
    assert!(
        state.timeline.size_bytes() <= TIMELINE_ENTRIES_MAX * (TIMELINE_LINE_SIZE_BYTES_MAX + 20)
    );
}

#[test]
fn customer_memory_is_small_and_grows_with_its_data() {
    let before = created().memory_size_bytes();
    assert!(
        before < 600,
        "{before} bytes for a customer that was just born"
    );
    let mut state = created();
    let text = "x".repeat(10_000);
    apply(&mut state, &fact(2, trait_changed(&text)));
    let grown = state.memory_size_bytes() - before;
    assert!((10_000..11_000).contains(&grown), "{grown} bytes more");
    for sequence in 3..1_000 {
        apply(&mut state, &fact(sequence, trait_changed("Bonn")));
    }
    let settled = state.memory_size_bytes() - before;
    assert!(settled < 2_000, "{settled} bytes for a full timeline");
}
