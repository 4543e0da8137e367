//! Expires inactive customers in the partitions that this node leads.
//!
//! The scan only finds candidates. Each customer evaluates the rules again in the turn that expires
//! it, so a pass can be interrupted or repeated at any point.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_customer::kernel::{Command, CustomerState, Reply};
use journey_model::{Catalog, DocumentKind};
use journey_node::catalogs;
use journey_node::error::ServerError;
use journey_node::job::{Job, JobSpec, Next, Scope};
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::work_budget::WorkKind;
use journey_partition::{Answer, PartitionHandle};
use journey_types::PartitionId;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::customer_pass::{next_states, postponed, send_to_each, wait_ready};
use crate::limits::RETENTION_PASS_INTERVAL;

/// Interval between checks for changed policies, new leaderships and interrupted passes.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Interval at which partitions are checked for their daily pass while nothing changes.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);

/// The metadata, catalog, routes and layout. A change replaces one, so only addresses are compared.
type Inputs = [Arc<dyn Send + Sync>; 4];

/// The number of expired customers, by rule.
type Totals = BTreeMap<String, u64>;

/// Expires inactive customers. Applies the retention rules after each change of a policy, after a
/// resize, and at a fixed interval.
#[derive(Clone)]
pub(crate) struct Retention {
    node: Arc<Node>,
    /// The last complete pass of each partition.
    passes: BTreeMap<PartitionId, Pass>,
    /// The last check of all partitions, unless it has left a pass unfinished.
    checked: Option<Check>,
}

#[derive(Clone)]
struct Pass {
    /// The revision of the policies.
    revision: u64,
    /// A pass during a resize can miss customers who move from one partition to another.
    was_resizing: bool,
    ended_at: Instant,
}

/// A check of all led partitions.
#[derive(Clone)]
struct Check {
    inputs: Inputs,
    at: Instant,
}

impl Job for Retention {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Leader,
            ..JobSpec::new("retention")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let check = Check {
            inputs: [
                self.node.metadata().current(),
                self.node.catalog(),
                self.node.routes().table(),
                self.node.layout(),
            ],
            at: Instant::now(),
        };
        if self.checked.as_ref().is_some_and(|it| it.covers(&check)) {
            return Next::After(POLL_INTERVAL);
        }
        self.checked = Some(check);
        for handle in self.node.partitions().values().filter(|it| it.leads()) {
            if let Err(error) = self.pass_if_due(handle).await {
                self.checked = None;
                let partition_id = handle.partition().get();
                tracing::debug!(partition_id, %error, "expiry of customers postponed");
            }
        }
        Next::After(POLL_INTERVAL)
    }
}

impl Retention {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self {
            node,
            passes: BTreeMap::new(),
            checked: None,
        }
    }

    async fn pass_if_due(&mut self, handle: &PartitionHandle) -> Result<(), ServerError> {
        let node = &*self.node;
        let published = node.catalog();
        let mut policies = published.policy_documents.values();
        if policies.all(|it| it.rules.retention.is_empty()) {
            return Ok(());
        }
        let (metadata, catalog) = catalogs::current(node).await?;
        let documents = metadata.documents();
        let policies = documents.filter(|it| it.kind == DocumentKind::Policy.word());
        let revision = policies.map(|it| it.revision).max().unwrap_or_default();
        let last = self.passes.get(&handle.partition());
        let is_resizing = node.layout().resize.is_some();
        let is_recent = last.is_some_and(|it| {
            it.revision == revision
                && (is_resizing || !it.was_resizing)
                && it.ended_at.elapsed() < RETENTION_PASS_INTERVAL
        });
        if is_recent || RestoreHold::is_active(&metadata) {
            return Ok(());
        }
        let mut totals = Totals::new();
        let outcome = pass(node, handle, catalog, &mut totals).await;
        let partition_id = handle.partition().get();
        for (rule, n_customers) in totals {
            tracing::info!(
                partition_id,
                rule,
                n_customers,
                "inactive customers expired"
            );
            self.node.quotas().reset_usage(handle);
        }
        outcome?;
        let passed = Pass {
            revision,
            was_resizing: is_resizing,
            ended_at: Instant::now(),
        };
        self.passes.insert(handle.partition(), passed);
        Ok(())
    }
}

impl Check {
    /// Whether this check makes a later one unnecessary.
    fn covers(&self, later: &Self) -> bool {
        let mut pairs = self.inputs.iter().zip(&later.inputs);
        later.at - self.at < IDLE_INTERVAL && pairs.all(|(one, other)| Arc::ptr_eq(one, other))
    }
}

async fn pass(
    node: &Node,
    handle: &PartitionHandle,
    catalog: Arc<Catalog>,
    totals: &mut Totals,
) -> Result<(), ServerError> {
    wait_ready(handle, catalog.revision).await?;
    let preview = handle.preview(catalog).await.map_err(postponed)?;
    let mut scan = handle.scan(None);
    loop {
        let work = node.work_budget().begin(WorkKind::Maintenance);
        let Some((states, rest)) = next_states(scan).await? else {
            return Ok(());
        };
        scan = rest;
        let mut candidates = Vec::new();
        for state in states {
            let expiry = preview.expiry(&state);
            if expiry.is_some_and(|it| it.postponed_by.is_none())
                && are_members_idle(node, &state).await
            {
                candidates.push(state.key.clone());
            }
        }
        for answer in send_to_each(node, handle, candidates, &Command::Expire).await? {
            let Answer::Done { reply, .. } = answer else {
                continue;
            };
            let Reply::Expiry(expiry) = reply else {
                return Err(postponed("the partition's timers are held"));
            };
            if let Some(expiry) = expiry.filter(|it| it.postponed_by.is_none()) {
                *totals.entry(expiry.rule).or_default() += 1;
            }
        }
        work.rest().await;
    }
}

/// Whether no merged identifier holds an acknowledged event that has not reached the customer.
async fn are_members_idle(node: &Node, person: &CustomerState) -> bool {
    let members: Vec<_> = person
        .identifiers()
        .map(|id| person.key.beside(id))
        .collect();
    for member in members {
        let found = node.identifier(&member).await;
        if !found.is_ok_and(|it| it.state.identity.outgoing.is_empty()) {
            return false;
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::{Arc, Check, Duration, IDLE_INTERVAL, Instant, POLL_INTERVAL};

    #[test]
    fn partitions_are_checked_only_after_a_change_or_the_idle_interval() {
        let first = Check {
            inputs: [Arc::new(0), Arc::new(0), Arc::new(0), Arc::new(0)],
            at: Instant::now(),
        };
        let after = |delay: Duration| Check {
            at: first.at + delay,
            inputs: first.inputs.clone(),
        };
        assert!(first.covers(&after(POLL_INTERVAL)));
        assert!(!first.covers(&after(IDLE_INTERVAL)));
        for input_idx in 0..first.inputs.len() {
            let mut changed = after(POLL_INTERVAL);
            changed.inputs[input_idx] = Arc::new(0);
            assert!(!first.covers(&changed), "input {input_idx}");
        }
    }
}
