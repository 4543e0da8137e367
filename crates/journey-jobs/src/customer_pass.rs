//! One pass over a partition's customers that sends a command to some of them.

use std::sync::Arc;

use journey_customer::kernel::{Command, CustomerState};
use journey_node::error::{ServerError, internal};
use journey_node::limits::{ADOPTION_TIMEOUT, CUSTOMERS_READ_AT_ONCE, RETRY_AFTER_BUSY};
use journey_node::node::Node;
use journey_partition::{Answer, CustomerScan, PartitionHandle, Refusal, SubmitError};
use journey_types::{CatalogRevision, CustomerKey};

/// Waits until the partition is led here, and has adopted a catalog revision.
pub(crate) async fn wait_ready(
    handle: &PartitionHandle,
    revision: CatalogRevision,
) -> Result<(), ServerError> {
    handle.prove_leadership().await.map_err(postponed)?;
    let adopted = tokio::time::timeout(ADOPTION_TIMEOUT, handle.wait_catalog(revision)).await;
    adopted.map_err(postponed)?.map_err(postponed)
}

/// Reads the next customers of a scan on a blocking thread, because a whole slot is decrypted at
/// once. Returns them with the scan, or `None` at its end.
pub(crate) async fn next_states(
    mut scan: CustomerScan,
) -> Result<Option<(Vec<Arc<CustomerState>>, CustomerScan)>, ServerError> {
    let read = tokio::task::spawn_blocking(move || {
        let (mut states, mut is_finished) = (Vec::new(), true);
        for customer in scan.by_ref().take(CUSTOMERS_READ_AT_ONCE) {
            states.extend(customer.and_then(|it| it.state()).map_err(internal)?);
            is_finished = false;
        }
        Ok((!is_finished).then_some((states, scan)))
    });
    read.await.map_err(internal)?
}

/// Sends a command to each customer, and returns the answers in any order. Waits while the
/// partition is busy. Unlike [`Node::submit`], it does not count as ingest for the work budget.
/// A customer who has moved is left to the target's own pass.
pub(crate) async fn send_to_each(
    node: &Node,
    handle: &PartitionHandle,
    mut customers: Vec<CustomerKey>,
    command: &Command,
) -> Result<Vec<Answer>, ServerError> {
    let mut answered = Vec::new();
    while !customers.is_empty() {
        let commands = customers.iter().map(|it| (it.clone(), command.clone()));
        let answers = match handle.submit(commands.collect(), None) {
            Ok(answers) => answers.await.map_err(postponed)?,
            Err(SubmitError::Closed) => return Err(node.not_leader(handle.partition())),
            Err(_) => Vec::new(),
        };
        let sent: Vec<CustomerKey> = customers.drain(..answers.len()).collect();
        for (customer, answer) in sent.into_iter().zip(answers) {
            match answer {
                Answer::Refused(
                    Refusal::HotCustomer { .. }
                    | Refusal::PartitionBusy { .. }
                    | Refusal::WorkspaceBusy { .. },
                ) => customers.push(customer),
                Answer::Done { .. }
                | Answer::Rejected(_)
                | Answer::Refused(
                    Refusal::CustomerParked { .. }
                    | Refusal::Quarantined { .. }
                    | Refusal::SlotMoving,
                ) => answered.push(answer),
                Answer::Refused(refusal) => return Err(postponed(refusal)),
            }
        }
        if !customers.is_empty() {
            tokio::time::sleep(RETRY_AFTER_BUSY).await;
        }
    }
    Ok(answered)
}

/// The error of a pass that a later step repeats.
pub(crate) fn postponed(reason: impl ToString) -> ServerError {
    let reason = reason.to_string();
    ServerError::Unavailable { reason }
}
