//! `ReviewRestore`: counts the effects that are due in a held cluster, and skips the possible
//! duplicates. The counts come from dry runs of the commands that the skip and the release execute.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_analysis::scan::next_batch;
use journey_customer::kernel::{Command, CustomerState, Reply};
use journey_customer::messaging::OutboxRow;
use journey_model::Catalog;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::paging::{customer_of_token, token_of_customer, token_parts, token_text};
use journey_node::restore_hold::RestoreHold;
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_partition::{Answer, OperationPreview, PartitionHandle};
use journey_proto::v1 as wire;
use journey_proto::v1::backup_service_client::REVIEW_RESTORE;
use journey_types::{CustomerKey, JourneyId, PartitionId, StepId, Timestamp};
use journey_wire::{timestamp_from_wire, timestamp_to_wire};
use tokio::time::Instant;
use tonic::Status;

use crate::limits::RETRY_PAGE_MAX;

/// How long a page waits for a sweep before the caller asks again. It keeps the caller from spinning.
const SWEEP_WAIT: Duration = Duration::from_millis(200);

/// Reviews the customers of one partition, for at most [`RETRY_PAGE_MAX`].
pub(super) async fn page(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ReviewRestoreRequest,
) -> Result<wire::ReviewRestoreResponse, Status> {
    let metadata = node.metadata().latest().await.map_err(ServerError::from)?;
    let Some(hold) = RestoreHold::of(&metadata) else {
        return Ok(wire::ReviewRestoreResponse::default());
    };
    let stopped_at = stopped_at(&hold, request)?;
    if request.skip_duplicates && request.page_token.is_empty() {
        check_log_applied(&hold)?;
        let noted = hold.skip_before(node.metadata(), stopped_at).await;
        noted.map_err(ServerError::from)?;
    }
    let (number, after) = token_parts(&request.page_token)?.unwrap_or_default();
    if number >= node.n_partitions() {
        return Err(journey_node::paging::not_of_this_list().into());
    }
    let partition = PartitionId::new(number);
    let handle = match node
        .route(scope, partition, REVIEW_RESTORE, || request.clone())
        .await?
    {
        Routed::Local(handle) => handle,
        Routed::Forwarded(response) => return Ok(response),
    };
    let catalog = node.catalog();
    let preview = handle.preview(node.catalog()).await;
    let mut review = Review {
        node,
        handle: &handle,
        catalog: &catalog,
        preview: preview.map_err(|_| node.not_leader(partition))?,
        command: Command::SkipDuplicates {
            backup_at: Timestamp::from_unix_ms(hold.backup_at_ms),
            stopped_at,
        },
        skips: request.skip_duplicates,
        due: BTreeMap::new(),
        n_skipped: 0,
    };
    let next_page_token = match review.scan(&after).await? {
        Some(after) => token_text(number, &after),
        None if number + 1 < node.n_partitions() => token_text(number + 1, ""),
        None => String::new(),
    };
    Ok(wire::ReviewRestoreResponse {
        hold: Some(hold_to_wire(hold)),
        due: review.due.into_values().collect(),
        skipped: review.n_skipped,
        next_page_token,
    })
}

/// A recovered cluster must not send before it knows the refusals that only the lost nodes had.
pub(super) fn check_log_applied(hold: &RestoreHold) -> Result<(), ServerError> {
    if hold.unapplied.is_empty() {
        return Ok(());
    }
    let reason = "the cluster is still applying the restore log; if this persists, check that every \
                  survivor runs and can read `backup.to`, or remove that key to continue without the log";
    Err(ServerError::Unavailable {
        reason: reason.to_owned(),
    })
}

fn stopped_at(
    hold: &RestoreHold,
    request: &wire::ReviewRestoreRequest,
) -> Result<Timestamp, ServerError> {
    let backup_at = Timestamp::from_unix_ms(hold.backup_at_ms);
    let restored_at = Timestamp::from_unix_ms(hold.restored_at_ms);
    match request.stopped_at.as_ref().map(timestamp_from_wire) {
        None => Ok(restored_at),
        Some(at) if backup_at < at && at <= restored_at => Ok(at),
        Some(at) => {
            let text = format!(
                "is {at}; it must be between the backup ({backup_at}) and the restore ({restored_at})"
            );
            Err(ServerError::invalid("stopped_at", text))
        }
    }
}

pub(super) fn hold_to_wire(hold: RestoreHold) -> wire::RestoreHold {
    let time = |ms| Some(timestamp_to_wire(Timestamp::from_unix_ms(ms)));
    wire::RestoreHold {
        backup: hold.backup,
        backup_at: time(hold.backup_at_ms),
        restored_at: time(hold.restored_at_ms),
        drill: hold.is_drill,
        reads_sources: hold.reads_sources,
    }
}

/// One page of the review of a partition that this node leads.
struct Review<'a> {
    node: &'a Node,
    handle: &'a PartitionHandle,
    catalog: &'a Catalog,
    preview: OperationPreview,
    command: Command,
    skips: bool,
    due: BTreeMap<(JourneyId, StepId), wire::DueEffects>,
    n_skipped: u64,
}

impl Review<'_> {
    /// Continues after the given customer. Returns where to continue, or `None` at the end.
    async fn scan(&mut self, after: &str) -> Result<Option<String>, ServerError> {
        // A sweep may be repeating a scheduled entry, whose messages belong in the review.
        if after.is_empty() && self.handle.sweep_progress().n_visited > 0 {
            tokio::time::sleep(SWEEP_WAIT).await;
            return Ok(Some(String::new()));
        }
        let deadline = Instant::now() + RETRY_PAGE_MAX;
        let mut scan = self.handle.scan(customer_of_token(after)?.as_ref());
        while let Some(batch) = next_batch(&mut scan).await? {
            let mut to_skip = Vec::new();
            for customer in &batch {
                if let Some(state) = customer.state().map_err(internal)?
                    && self.count(&state)
                    && self.skips
                {
                    to_skip.push(customer.key().clone());
                }
            }
            self.skip(to_skip).await?;
            if let Some(last) = batch.last().filter(|_| Instant::now() > deadline) {
                return Ok(Some(token_of_customer(last.key())));
            }
        }
        Ok(None)
    }

    /// Counts a customer's due effects. Returns whether the customer has a message to skip.
    fn count(&mut self, state: &CustomerState) -> bool {
        let now = self.node.now();
        if state.outbox.is_empty() && state.next_due_at().is_none_or(|due_at| due_at >= now) {
            return false;
        }
        let Some(skipped) = self.preview.dry_run(state, &self.command) else {
            return false;
        };
        let Reply::Skipped { duplicates } = &skipped.reply else {
            return false;
        };
        for row in duplicates {
            let counts = self.counts_of(row);
            counts.due += 1;
            counts.possible_duplicates += 1;
        }
        let fired = self.preview.dry_run(&skipped.state, &Command::FireTimers);
        let rest = fired.as_ref().map_or(&skipped.state, |it| &it.state);
        for row in rest.outbox.values() {
            let is_counted = duplicates.iter().any(|it| it.effect == row.effect);
            let is_deferred = row.is_held() && row.claimable_from() > now;
            if !is_counted && !is_deferred && !self.catalog.is_paused(&row.journey) {
                self.counts_of(row).due += 1;
            }
        }
        duplicates.iter().any(|row| row.message().is_some())
    }

    fn counts_of(&mut self, row: &OutboxRow) -> &mut wire::DueEffects {
        let counts = self.due.entry((row.journey.clone(), row.step.clone()));
        counts.or_insert_with(|| wire::DueEffects {
            journey: row.journey.to_string(),
            step: row.step.to_string(),
            kind: row.kind().to_owned(),
            ..Default::default()
        })
    }

    async fn skip(&mut self, customers: Vec<CustomerKey>) -> Result<(), ServerError> {
        let n_commands = customers.len();
        if n_commands == 0 {
            return Ok(());
        }
        let command = |customer| (customer, self.command.clone());
        let commands = customers.into_iter().map(command).collect();
        let submitted = self.node.submit(self.handle.partition(), commands, None);
        for answer in submitted.answers(n_commands, self.node.answer_max()).await {
            match answer {
                Answer::Done {
                    reply: Reply::Skipped { duplicates },
                    ..
                } => {
                    let messages = duplicates.iter().filter(|row| row.message().is_some());
                    self.n_skipped += messages.count() as u64;
                }
                Answer::Done { .. } | Answer::Rejected(_) => {}
                Answer::Refused(refusal) => {
                    let reason = refusal.to_string();
                    return Err(ServerError::Unavailable { reason });
                }
            }
        }
        Ok(())
    }
}
