//! Turns rows into events in chunks, so that a send log of any size takes bounded memory.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_customer::messaging::parallel_run::EXTERNAL_MESSAGE_SENT;
use journey_event_files::LoggedSend;
use journey_model::LineProblem;
use journey_types::{
    CustomerEvent, CustomerId, CustomerKey, IdentifierKind, Value, WorkspaceId, draw,
};
use tokio::runtime::Handle;

use super::send_log::SendLogError;
use crate::{Client, ClientError, wire};

/// Concurrent lookups of customers: enough to hide the latency of a remote cluster.
const LOOKUPS_AT_ONCE: usize = 32;
/// Memory of the rows whose customers are looked up together: a few thousand rows.
const CHUNK_SIZE_BYTES: usize = 512 * 1024;
/// Memory of the cached lookups: several hundred thousand customers. A full cache is emptied.
const CACHE_SIZE_BYTES: usize = 64 * 1024 * 1024;

/// The customer of an id or an address in the log.
type Match = Result<CustomerId, LineProblem>;
type Row = Result<LoggedSend, LineProblem>;

/// Looks the customers up before it passes their rows on, because an event would create an unknown
/// customer. Its methods block, so it needs a blocking thread of the runtime.
pub(super) struct Loader<'l, F> {
    client: &'l Client,
    workspace: &'l WorkspaceId,
    on_event: F,
    /// Each row with its line number.
    chunk: Vec<(u64, Row)>,
    chunk_size_bytes: usize,
    cache: BTreeMap<String, Match>,
    cache_size_bytes: usize,
}

impl<'l, E, F> Loader<'l, F>
where
    E: From<SendLogError>,
    F: FnMut(u64, Result<CustomerEvent, LineProblem>) -> Result<(), E>,
{
    pub(super) const fn new(client: &'l Client, workspace: &'l WorkspaceId, on_event: F) -> Self {
        Self {
            client,
            workspace,
            on_event,
            chunk: Vec::new(),
            chunk_size_bytes: 0,
            cache: BTreeMap::new(),
            cache_size_bytes: 0,
        }
    }

    pub(super) fn push(&mut self, line: u64, row: Row) -> Result<(), E> {
        self.chunk_size_bytes += size_of::<Row>();
        if let Ok(send) = &row {
            self.chunk_size_bytes += send.customer.len() + send.campaign.len() + send.message.len();
        }
        self.chunk.push((line, row));
        if self.chunk_size_bytes >= CHUNK_SIZE_BYTES {
            self.flush()?;
        }
        Ok(())
    }

    pub(super) fn flush(&mut self) -> Result<(), E> {
        self.look_up_customers()?;
        self.chunk_size_bytes = 0;
        for (line, row) in std::mem::take(&mut self.chunk) {
            let event = row.and_then(|send| {
                let customer = self.cache[&send.customer].clone()?;
                Ok(event_of(self.workspace, customer, send))
            });
            (self.on_event)(line, event)?;
        }
        Ok(())
    }

    /// Adds the customers of the chunk to the cache.
    fn look_up_customers(&mut self) -> Result<(), SendLogError> {
        if self.cache_size_bytes >= CACHE_SIZE_BYTES {
            self.cache.clear();
            self.cache_size_bytes = 0;
        }
        let mut names = BTreeSet::new();
        for (_, row) in &self.chunk {
            if let Ok(send) = row
                && !self.cache.contains_key(&send.customer)
                && names.insert(send.customer.clone())
            {
                // The match holds an id or a problem of about the name's length.
                self.cache_size_bytes += size_of::<(String, Match)>() + 2 * send.customer.len();
            }
        }
        // As a task, the lookups are cancelled if the runtime shuts down.
        let runtime = Handle::current();
        let lookups = find_all(self.client.clone(), self.workspace.to_string(), names);
        let found = runtime.block_on(runtime.spawn(lookups));
        self.cache
            .extend(found.map_err(|_| SendLogError::Cancelled)??);
        Ok(())
    }
}

async fn find_all(
    client: Client,
    workspace: String,
    names: BTreeSet<String>,
) -> Result<BTreeMap<String, Match>, ClientError> {
    let lookup = move |query: String| find(client.clone(), workspace.clone(), query);
    let found = stream::iter(names).map(lookup);
    found.buffer_unordered(LOOKUPS_AT_ONCE).try_collect().await
}

async fn find(
    client: Client,
    workspace: String,
    query: String,
) -> Result<(String, Match), ClientError> {
    let request = wire::FindCustomersRequest {
        workspace,
        query: query.clone(),
    };
    let found = match_of(&query, &client.find_customers(request).await?);
    Ok((query, found))
}

fn match_of(query: &str, found: &wire::FindCustomersResponse) -> Match {
    let ids = found.customers.iter();
    let mut ids: Vec<_> = ids
        .filter_map(|customer| CustomerId::new(&customer.customer_id).ok())
        .collect();
    if ids.iter().any(|id| id.as_str() == query) {
        ids.retain(|id| id.as_str() == query);
    } else if ids.iter().any(|id| id.kind() != IdentifierKind::Email) {
        // A forwarded opt-out creates an `email:` id beside the customer who has the address.
        ids.retain(|id| id.kind() != IdentifierKind::Email);
    }
    let (reason, message) = match &ids[..] {
        [only] => return Ok(only.clone()),
        [] if found.index_behind => (
            "unknown_customer",
            "is not indexed yet; load the log again later",
        ),
        [] => ("unknown_customer", "matches no customer"),
        _ => (
            "ambiguous_customer",
            "matches several customers; export the log with customer ids",
        ),
    };
    Err(LineProblem::new(reason, format!("`{query}` {message}")))
}

fn event_of(workspace: &WorkspaceId, customer: CustomerId, row: LoggedSend) -> CustomerEvent {
    let hash = draw([&*row.campaign, &*row.message, &*row.sent_at.to_string()]);
    let properties = [("campaign", row.campaign), ("message", row.message)];
    CustomerEvent {
        customer: CustomerKey {
            workspace: workspace.clone(),
            customer,
        },
        source: "send_log".parse().expect("a valid source"),
        id: format!("{hash:x}").parse().expect("a valid id"),
        name: EXTERNAL_MESSAGE_SENT.parse().expect("a valid name"),
        occurred_at: row.sent_at,
        channel: None,
        device: None,
        properties: properties
            .map(|(name, it)| (name.to_owned(), Value::text(it)))
            .into(),
    }
}
