//! Tests of properties that hold for every command.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use journey_model::Catalog;
use journey_types::{
    ClusterKey, CustomerId, CustomerKey, EffectKey, Generation, StoredFormat, Timestamp,
    WorkspaceId,
};

use super::decide;
use crate::kernel::command::{Command, Reply};
use crate::kernel::decision::DecideContext;
use crate::kernel::decision::expected_value::ExpectedValues;
use crate::kernel::paused_turn::PausedTurn;
use crate::kernel::rejection::Rejection;
use crate::kernel::state::CustomerState;
use crate::messaging::{DeliverySettings, Outcome};

fn nobody() -> CustomerState {
    CustomerState::new(CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new("anna").unwrap(),
    })
}

fn decide_for(state: &CustomerState, command: &Command) -> Result<(usize, Reply), Rejection> {
    let context = DecideContext {
        stamp: Timestamp::from_unix_ms(5_000),
        catalog: &Catalog::default(),
        cluster_key: &ClusterKey::new([1; 16]),
        generation: Generation::new(1),
        workspace_zone: "UTC",
        delivery: &DeliverySettings::default(),
        unsubscribe_source: crate::messaging::UnsubscribeSource::Worker,
        has_incident_room: true,
        rows_of_ids: crate::profile::RowsOfIds::NotAsked,
        stored_messages: None,
        may_be_behind: false,
        n_sweeps: 0,
        waves: &[],
        expected_values: &ExpectedValues::default(),
        canary_places: &crate::kernel::CanaryPlaces::default(),
        dwell_norms: &crate::insight::DwellTimes::default(),
        learned: &crate::insight::Learned::default(),
        stored_format: StoredFormat::NEWEST,
        restore: Default::default(),
        former_incarnations: &[],
    };
    let decision = decide(state, command, &context)?;
    assert!(!decision.events.is_empty() || decision.state == *state);
    Ok((decision.events.len(), decision.reply))
}

#[test]
fn no_op_command_creates_no_facts_and_no_customer() {
    let state = nobody();
    let fired = Reply::Fired { n_fired: 0 };
    assert_eq!(decide_for(&state, &Command::FireTimers), Ok((0, fired)));
    let continued = decide_for(&state, &Command::ContinueTurn);
    assert_eq!(continued, Ok((0, Reply::Continued)));
    let settle = Command::Settle {
        generation: Generation::new(9),
        effect: EffectKey::own(1),
        attempt: 1,
        outcome: Outcome::Sent,
    };
    assert_eq!(decide_for(&state, &settle), Ok((0, Reply::Settled)));
    let claim = Command::Claim {
        effect: EffectKey::own(1),
        until: Timestamp::MAX,
        worker: String::new(),
    };
    assert!(matches!(
        decide_for(&state, &claim),
        Err(Rejection::NotClaimable { .. })
    ));
}

#[test]
fn a_paused_turn_resumes_first() {
    let mut state = nobody();
    state.paused_turn = Some(Arc::new(PausedTurn {
        stamp: Timestamp::from_unix_ms(1_000),
        round: 1,
        events: Vec::new(),
        positions: Vec::new(),
        usage: BTreeMap::new(),
        depth: 0,
        old_age: None,
    }));
    let fire = AssertUnwindSafe(|| decide_for(&state, &Command::FireTimers));
    assert!(catch_unwind(fire).is_err());
    let resumed = decide_for(&state, &Command::ContinueTurn);
    assert_eq!(resumed, Ok((2, Reply::Continued)), "born and resumed");
}
