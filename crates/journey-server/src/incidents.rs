//! Lists, replays and discards dead letters and quarantined commands.

mod dead_letters;
mod list;
mod operation;
mod quarantine;

use std::collections::VecDeque;
use std::str::FromStr as _;
use std::sync::Arc;

use journey_codec::Held;
use journey_customer::kernel::{CustomerState, Reply};
use journey_customer::messaging::DeadLetter;
use journey_node::convert::workspace_id;
use journey_node::error::{ServerError, internal};
use journey_node::former_incarnation::check_origin;
use journey_node::node::Node;
use journey_node::paging::{token_parts, token_text};
use journey_node::router::scope::RequestScope;
use journey_node::router::walk::PartitionWalk;
use journey_partition::{Answer, PartitionHandle};
use journey_proto::v1 as wire;
use journey_types::{
    CustomerId, CustomerKey, Destination, EffectId, InvalidId, JourneyId, PartitionId, Timestamp,
    WorkspaceId,
};

pub(crate) use self::dead_letters::DeadLetterApi;
use self::list::{Listing, keep_first, list_page, sums_elsewhere};
use self::operation::{IncidentOperation, carry_out};
pub(crate) use self::quarantine::QuarantineApi;
use crate::limits::INCIDENT_CUSTOMERS_AT_ONCE;

/// Selects incidents.
#[derive(Debug, Clone)]
pub(crate) struct Filter {
    workspace: WorkspaceId,
    customer: Option<CustomerId>,
    destination: String,
    journey: String,
}

impl Filter {
    pub(crate) fn of(
        scope: &RequestScope,
        filter: Option<wire::SetAsideFilter>,
    ) -> Result<Self, ServerError> {
        let filter = filter.unwrap_or_default();
        let workspace = workspace_id(&filter.workspace)
            .map_err(|error| ServerError::invalid("filter.workspace", error.to_string()))?;
        scope.workspaces.admit(&workspace)?;
        let customer = (!filter.customer_id.is_empty())
            .then(|| CustomerId::new(&filter.customer_id))
            .transpose()
            .map_err(|error| ServerError::invalid("filter.customer_id", error.to_string()))?;
        let is_invalid = |field, error: InvalidId| ServerError::invalid(field, error.to_string());
        if !filter.destination.is_empty() {
            Destination::from_str(&filter.destination)
                .map_err(|error| is_invalid("filter.destination", error))?;
        }
        if !filter.journey.is_empty() {
            JourneyId::new(&filter.journey).map_err(|error| is_invalid("filter.journey", error))?;
        }
        Ok(Self {
            workspace,
            customer,
            destination: filter.destination,
            journey: filter.journey,
        })
    }

    /// The customer's dead letters that match the filter.
    fn dead_letters_of<'s>(
        &self,
        state: &'s CustomerState,
    ) -> impl Iterator<Item = &'s DeadLetter> {
        let letters = state.incidents.dead_letters.values().map(AsRef::as_ref);
        letters.filter(|letter: &&DeadLetter| {
            let row = &letter.row;
            (self.destination.is_empty() || self.destination == row.destination.to_string())
                && (self.journey.is_empty() || self.journey == row.journey.as_str())
        })
    }
}

/// The partitions that a list goes through.
enum PartitionsMeant<'p> {
    /// The partition of the filter's customer, until it was visited.
    One(Option<PartitionId>),
    All(PartitionWalk<'p>),
}

impl<'p> PartitionsMeant<'p> {
    fn of(node: &'p Node, scope: &'p RequestScope, filter: &Filter, first: PartitionId) -> Self {
        match &filter.customer {
            Some(customer) => Self::One(Some(node.partition_of(&CustomerKey {
                workspace: filter.workspace.clone(),
                customer: customer.clone(),
            }))),
            None => Self::All(node.walk(scope, first.get())),
        }
    }

    async fn next_partition(&mut self) -> Result<Option<PartitionId>, ServerError> {
        match self {
            Self::One(partition) => Ok(partition.take()),
            Self::All(walk) => walk.next_partition().await,
        }
    }
}

/// Parses a page token into a partition and the cursor within it.
fn list_start(token: &str) -> Result<(PartitionId, String), ServerError> {
    let parts = token_parts(token)?;
    let (partition, last) = parts.unwrap_or_default();
    Ok((PartitionId::new(partition), last))
}

/// Customers of one partition with an incident, the oldest first.
struct Customers<'f> {
    handle: PartitionHandle,
    filter: &'f Filter,
    after: Option<(Timestamp, CustomerKey)>,
    found: VecDeque<(Timestamp, CustomerKey)>,
    is_done: bool,
}

impl<'f> Customers<'f> {
    /// Starts after the cursor `after`, or at the beginning if it is empty.
    fn of(handle: &PartitionHandle, filter: &'f Filter, after: &str) -> Result<Self, ServerError> {
        let bad = || ServerError::invalid("page_token", "is not a page token of this list");
        let after = (!after.is_empty()).then(|| {
            let (since, customer) = after.split_once('|').ok_or_else(bad)?;
            let since = Timestamp::from_unix_ms(since.parse().map_err(|_| bad())?);
            let customer = CustomerKey {
                workspace: filter.workspace.clone(),
                customer: CustomerId::new(customer).map_err(|_| bad())?,
            };
            Ok::<_, ServerError>((since, customer))
        });
        Ok(Self {
            handle: handle.clone(),
            filter,
            after: after.transpose()?,
            found: VecDeque::new(),
            is_done: false,
        })
    }

    /// The next customer and the token to continue after that customer.
    fn next(&mut self, node: &Node) -> Result<Option<(String, Arc<CustomerState>)>, ServerError> {
        if let Some(customer) = &self.filter.customer {
            if std::mem::replace(&mut self.is_done, true) {
                return Ok(None);
            }
            let key = CustomerKey {
                workspace: self.filter.workspace.clone(),
                customer: customer.clone(),
            };
            let state = self.handle.customer(&key)?;
            return Ok(state.map(|state| (String::new(), state)));
        }
        loop {
            while let Some((since, key)) = self.found.pop_front() {
                self.after = Some((since, key.clone()));
                if key.workspace != self.filter.workspace {
                    continue;
                }
                if let Some(state) = node.listed_customer(&self.handle, &key)? {
                    let last = format!("{}|{}", since.unix_ms(), key.customer);
                    let partition = self.handle.partition().get();
                    return Ok(Some((token_text(partition, &last), state)));
                }
            }
            let page = self
                .handle
                .incident_customers(self.after.as_ref(), INCIDENT_CUSTOMERS_AT_ONCE);
            self.found.extend(page.map_err(internal)?);
            if self.found.is_empty() {
                return Ok(None);
            }
        }
    }
}

/// A page token past the end of the list, used to request only the totals.
fn token_behind_all() -> String {
    token_text(u32::MAX, "")
}

/// Adds another node's totals.
pub(crate) fn add_sum(sum: &mut wire::SetAsideSum, other: Option<wire::SetAsideSum>) {
    let other = other.unwrap_or_default();
    sum.count += other.count;
    sum.size_bytes += other.size_bytes;
    sum.size_bytes_max += other.size_bytes_max;
}

/// The incident totals of this node's partitions.
pub(crate) fn sum(held: impl Iterator<Item = Held>, size_bytes_max: u64) -> wire::SetAsideSum {
    held.fold(wire::SetAsideSum::default(), |sum, held| {
        wire::SetAsideSum {
            count: sum.count + held.n,
            size_bytes: sum.size_bytes + held.size_bytes,
            size_bytes_max: sum.size_bytes_max + size_bytes_max,
        }
    })
}

/// Reads an id of this cluster.
pub(crate) fn parsed_id(node: &Node, text: &str) -> Result<EffectId, String> {
    let id: EffectId = text.parse().map_err(|error: InvalidId| error.to_string())?;
    check_origin(node, &id)?;
    Ok(id)
}

fn put_answer(result: &mut wire::SetAsideResult, answer: Answer) {
    match answer {
        Answer::Done { reply, .. } => {
            result.done = true;
            if let Reply::Replayed { note } = reply {
                result.note = note;
            }
        }
        Answer::Rejected(rejection) => result.note = rejection.to_string(),
        Answer::Refused(refusal) => {
            result.note = refusal.to_string();
            result.retry = refusal.is_retryable();
        }
    }
}
