//! Tests which requests are admitted, and the errors for rejected requests.

use journey_customer::kernel::{Command, RelayBody, RelayMessage};
use journey_customer::messaging::Outcome;
use journey_customer::profile::IngestMode;
use journey_types::{
    CustomerEvent, CustomerId, CustomerKey, EffectKey, EventId, EventName, Generation, SourceName,
    Timestamp, WorkspaceId,
};

use super::{Intake, PartitionAdmission, SubmitError};
use crate::actor::limits::COMMANDS_WAITING_MAX;

fn event(workspace: &str) -> Vec<(CustomerKey, Command)> {
    let customer = CustomerKey {
        workspace: WorkspaceId::new(workspace).unwrap(),
        customer: CustomerId::new("ann").unwrap(),
    };
    let event = CustomerEvent {
        customer: customer.clone(),
        source: SourceName::new("test").unwrap(),
        id: EventId::new("1").unwrap(),
        name: EventName::new("seen").unwrap(),
        occurred_at: Timestamp::EPOCH,
        channel: None,
        device: None,
        properties: std::collections::BTreeMap::default(),
    };
    let mode = IngestMode::Live;
    vec![(customer, Command::ingest(event, mode))]
}

fn settlement(workspace: &str) -> Vec<(CustomerKey, Command)> {
    let (customer, _) = event(workspace).remove(0);
    let command = Command::Settle {
        generation: Generation::default(),
        effect: EffectKey::default(),
        attempt: 1,
        outcome: Outcome::Sent,
    };
    vec![(customer, command)]
}

#[test]
fn one_workspace_leaves_room_for_another() {
    let admission = PartitionAdmission::new(8);
    let held: Vec<_> = (0..6)
        .map(|_| admission.admit(&event("noisy")).unwrap())
        .collect();
    let refused = admission.admit(&event("noisy")).unwrap_err();
    assert_eq!(refused, SubmitError::WorkspaceBusy { n_waiting: 6 });
    let quiet = admission.admit(&event("quiet")).unwrap();
    let second = admission.admit(&event("quiet")).unwrap();
    assert_eq!(admission.status().n_waiting, 8);
    let full = admission.admit(&event("third")).unwrap_err();
    assert_eq!(full, SubmitError::Overloaded { n_waiting: 8 });
    drop(held);
    drop((quiet, second));
    let status = admission.status();
    assert_eq!((status.n_waiting, status.n_workspace_busy), (0, 1));
    assert_eq!(status.n_partition_busy, 1);
    assert!(
        admission.waiting.lock().by_workspace.is_empty(),
        "nothing is kept of workspaces that have nothing waiting"
    );
    admission.admit(&event("noisy")).unwrap();
}

#[test]
fn settlements_are_taken_in_while_events_are_refused() {
    let admission = PartitionAdmission::new(1);
    let held = admission.admit(&event("w")).unwrap();
    let full = admission.admit(&event("w")).unwrap_err();
    assert_eq!(full, SubmitError::Overloaded { n_waiting: 1 });
    admission.admit(&settlement("w")).unwrap();
    drop(held);
    admission.set_intake(Intake::NoEvents);
    assert_eq!(
        admission.admit(&event("w")).unwrap_err(),
        SubmitError::DiskLow
    );
    admission.admit(&settlement("w")).unwrap();
    admission.set_intake(Intake::Nothing);
    assert_eq!(
        admission.admit(&settlement("w")).unwrap_err(),
        SubmitError::DiskLow
    );
    admission.set_intake(Intake::Open);
    admission.admit(&event("w")).unwrap();
}

#[test]
fn few_requests_with_many_events_fill_the_door_too() {
    let admission = PartitionAdmission::new(4_096);
    let large: Vec<_> = std::iter::repeat_with(|| event("noisy").remove(0))
        .take(COMMANDS_WAITING_MAX / 16)
        .collect();
    let held: Vec<_> = (0..12).map(|_| admission.admit(&large).unwrap()).collect();
    let busy = admission.admit(&event("noisy")).unwrap_err();
    assert_eq!(busy, SubmitError::WorkspaceBusy { n_waiting: 12 });
    let mut quiet = large;
    for (customer, _) in &mut quiet {
        customer.workspace = WorkspaceId::new("quiet").unwrap();
    }
    let others: Vec<_> = (0..4).map(|_| admission.admit(&quiet).unwrap()).collect();
    let full = admission.admit(&event("third")).unwrap_err();
    assert_eq!(full, SubmitError::Overloaded { n_waiting: 16 });
    drop((held, others));
    assert_eq!(admission.waiting.lock().n_commands, 0);
    admission.admit(&event("noisy")).unwrap();
}

#[test]
fn receipts_of_cross_partition_messages_are_admitted_while_events_are_rejected() {
    let admission = PartitionAdmission::new(1);
    let _permit = admission.admit(&event("shop")).unwrap();
    let (customer, _) = event("shop").remove(0);
    let admits = |body| {
        let message = RelayMessage::request(&customer.customer, body);
        admission
            .admit(&[(customer.clone(), message.into())])
            .is_ok()
    };
    let numbers = Vec::new();
    assert!(admits(RelayBody::Delivered { numbers }));
    assert!(!admits(RelayBody::Split));
}
