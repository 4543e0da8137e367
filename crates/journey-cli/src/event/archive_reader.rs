//! The archives of all partitions as one stream by the time of arrival, up to where each ended when
//! the reading began. One page of each is held, and the next one is requested meanwhile.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::time::Duration;

use journey_client::{Client, ClientError, timestamp_to_wire, wire, wire_to_timestamp};
use journey_types::{CustomerEvent, Timestamp};
use journey_wire::event_from_archive;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

use crate::arguments::PastInstant;
use crate::nodes::Nodes;

/// How long one page is asked for: a failover, or the restart of a node.
const PAGE_WAIT_MAX: Duration = Duration::from_secs(60);
/// Pause before it is asked for again.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// Which events of a workspace are read.
#[derive(Default)]
pub(crate) struct Selection {
    pub(crate) since: Option<PastInstant>,
    pub(crate) until: Option<PastInstant>,
    pub(crate) names: Vec<String>,
    pub(crate) customer: Option<String>,
    /// Whether the events leave the program, which the audit log records.
    pub(crate) is_export: bool,
}

/// An event of the archive.
pub(crate) struct Received {
    pub(crate) event: wire::CustomerEvent,
    pub(crate) occurred_at: Timestamp,
    pub(crate) received_at: Timestamp,
    pub(crate) is_history: bool,
}

pub(crate) struct ArchiveReader {
    nodes: Nodes,
    cursors: Vec<Cursor>,
    /// The cursors that have an event, by its arrival.
    order: BinaryHeap<Reverse<(Timestamp, usize)>>,
    complete_since: Option<Timestamp>,
    n_events: u64,
}

/// How far one partition is read.
struct Cursor {
    events: VecDeque<Received>,
    next_page: Option<AbortOnDropHandle<Result<ReadPage, ClientError>>>,
}

/// A page, with the request for it and the client that has read it.
struct ReadPage {
    client: Client,
    request: wire::ReadArchiveRequest,
    response: wire::ReadArchiveResponse,
}

impl ArchiveReader {
    pub(crate) async fn open(
        nodes: &Nodes,
        workspace: &str,
        selection: Selection,
    ) -> anyhow::Result<Self> {
        let client = nodes.connect().await?;
        let archive = describe(&client, workspace).await?;
        let now = wire_to_timestamp(&archive.now.unwrap_or_default());
        let [since, until] = [selection.since, selection.until].map(|it| Some(it?.seen_from(now)));
        if let Some((since, until)) = since.zip(until) {
            anyhow::ensure!(
                since < until,
                "--since ({since}) is not before --until ({until})"
            );
        }
        let cursors = archive.partitions.iter().map(|partition| Cursor {
            events: VecDeque::new(),
            next_page: Some(request_page(
                nodes.clone(),
                client.clone(),
                wire::ReadArchiveRequest {
                    workspace: workspace.to_owned(),
                    partition: partition.partition,
                    after_index: 0,
                    last_index: partition.last_index,
                    since: since.map(timestamp_to_wire),
                    until: until.map(timestamp_to_wire),
                    names: selection.names.clone(),
                    customer_id: selection.customer.clone().unwrap_or_default(),
                    as_taken: false,
                    is_export: selection.is_export,
                },
            )),
        });
        let mut reader = Self {
            nodes: nodes.clone(),
            cursors: cursors.collect(),
            order: BinaryHeap::new(),
            complete_since: None,
            n_events: 0,
        };
        for cursor_idx in 0..reader.cursors.len() {
            reader.line_up(cursor_idx).await?;
        }
        Ok(reader)
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Received>, ClientError> {
        let Some(Reverse((_, cursor_idx))) = self.order.pop() else {
            return Ok(None);
        };
        let event = self.cursors[cursor_idx].events.pop_front();
        self.n_events += 1;
        self.line_up(cursor_idx).await?;
        Ok(event)
    }

    pub(crate) const fn n_events(&self) -> u64 {
        self.n_events
    }

    /// From when on nothing was missing; what expired while it was read counts.
    pub(crate) const fn complete_since(&self) -> Option<Timestamp> {
        self.complete_since
    }

    /// The same in words.
    pub(crate) fn completeness(&self) -> String {
        completeness(self.complete_since)
    }

    /// Reads on until the cursor has an event, or its partition has no more.
    async fn line_up(&mut self, cursor_idx: usize) -> Result<(), ClientError> {
        loop {
            let cursor = &mut self.cursors[cursor_idx];
            if let Some(first) = cursor.events.front() {
                self.order.push(Reverse((first.received_at, cursor_idx)));
                return Ok(());
            }
            let Some(next_page) = cursor.next_page.take() else {
                return Ok(());
            };
            let page = next_page.await;
            let page = page.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()));
            let ReadPage {
                client,
                mut request,
                response,
            } = page?;
            let complete_since = response.complete_since.as_ref().map(wire_to_timestamp);
            self.complete_since = self.complete_since.max(complete_since);
            request.after_index = response.next_index;
            let next_page = || request_page(self.nodes.clone(), client, request);
            *cursor = Cursor {
                next_page: (!response.is_last).then(next_page),
                events: response.events.into_iter().map(Received::from).collect(),
            };
        }
    }
}

/// Starts to read a page, with retries.
fn request_page(
    nodes: Nodes,
    mut client: Client,
    request: wire::ReadArchiveRequest,
) -> AbortOnDropHandle<Result<ReadPage, ClientError>> {
    AbortOnDropHandle::new(tokio::spawn(async move {
        let deadline = Instant::now() + PAGE_WAIT_MAX;
        loop {
            match client.read_archive(request.clone()).await {
                Err(error) if error.is_retryable() && Instant::now() < deadline => {}
                answered => {
                    return answered.map(|response| ReadPage {
                        client,
                        request,
                        response,
                    });
                }
            }
            sleep(RETRY_PAUSE).await;
            client = nodes.connect().await.unwrap_or(client);
        }
    }))
}

impl From<wire::ArchivedEvent> for Received {
    fn from(archived: wire::ArchivedEvent) -> Self {
        let event = archived.event.unwrap_or_default();
        Self {
            occurred_at: wire_to_timestamp(&event.occurred_at.unwrap_or_default()),
            received_at: wire_to_timestamp(&archived.received_at.unwrap_or_default()),
            is_history: archived.history,
            event,
        }
    }
}

pub(super) async fn describe(
    client: &Client,
    workspace: &str,
) -> Result<wire::DescribeArchiveResponse, ClientError> {
    let workspace = workspace.to_owned();
    client
        .describe_archive(wire::DescribeArchiveRequest { workspace })
        .await
}

pub(crate) fn completeness(since: Option<Timestamp>) -> String {
    match since {
        Some(since) => format!("the archive is complete for events received since {since}"),
        None => "the archive is complete since the cluster was created".to_owned(),
    }
}

impl Received {
    pub(crate) fn into_event(self) -> anyhow::Result<CustomerEvent> {
        Ok(event_from_archive(self.event)?)
    }
}
