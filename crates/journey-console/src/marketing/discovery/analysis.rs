//! Runs a study on the nodes, or else on a bounded sample of the archive, and caches the result.

use std::sync::Arc;
use std::time::Duration;

use journey_client::wire::{DescribeArchiveRequest, DescribeArchiveResponse, ReadArchiveRequest};
use journey_client::{event_from_archive, timestamp_to_wire, wire_to_timestamp};
use journey_discovery::{Analysis, Mergeable, Selection, Study};
use maud::{Html, html};
use parking_lot::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

use super::query::Query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{
    ANALYSIS_KEPT_FOR, ANALYSIS_MEMORY_BYTES, ANALYSIS_TIMEOUT, ANALYZED_EVENTS_MAX,
};
use crate::widgets::format::count;

/// How long a page waits for the nodes before it falls back to a sample.
const NODES_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Debug)]
pub(super) struct Outcome<R> {
    query: Query,
    pub(super) report: R,
    /// If only a sample was read: the number of its events, of its partitions and of all partitions.
    sample: Option<(u64, usize, usize)>,
}

/// The latest outcome.
#[derive(Debug)]
pub(super) struct Cache<R>(Arc<Mutex<Option<Arc<Outcome<R>>>>>);

impl<R> Default for Cache<R> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<R: Send + Sync + 'static> Cache<R> {
    pub(super) async fn get_or_run<S: Mergeable<Report = R>>(
        &self,
        app: &App,
        query: &Query,
        study: S,
    ) -> Result<Arc<Outcome<R>>, Fault> {
        // This call also precedes a cache hit, because the token may have been revoked.
        let workspace = query.workspace().to_owned();
        let request = DescribeArchiveRequest { workspace };
        let archive = app.client.describe_archive(request).await?;
        let cached = self.0.lock().clone();
        if let Some(cached) = cached.filter(|it| it.query == *query) {
            return Ok(cached);
        }
        let permit = timeout(ANALYSIS_TIMEOUT, Arc::clone(&app.analyses).acquire_owned()).await;
        let Ok(Ok(permit)) = permit else {
            return Err(bad_request(
                "Another analysis is reading the archive. Try again.",
            ));
        };
        let now = wire_to_timestamp(&archive.now.unwrap_or_default());
        let selection = query.selection(app, now).await?;
        let question = journey_discovery::Question { study, selection };
        let request = question.request(query.workspace()).map_err(bad_request)?;
        let on_nodes = timeout(NODES_TIMEOUT, app.client.analyze_archive(request)).await;
        let (report, sample) = if let Some(done) = on_nodes.unwrap_or(Ok(None))? {
            let report = spawn_blocking(move || (question.report(&done.result), permit).0).await;
            (report.map_err(bad_request)?.map_err(bad_request)?, None)
        } else {
            let size_bytes = app.memory.task_size_bytes(ANALYSIS_MEMORY_BYTES);
            let memory = timeout(ANALYSIS_TIMEOUT, app.memory.reserve(size_bytes)).await;
            let memory = memory.map_err(|_| journey_transport::MemoryError::Busy)?;
            let mut analysis = Analysis::new(question.study, usize::MAX);
            let sample = read(app, &archive, query, &question.selection, &mut analysis).await?;
            let report = spawn_blocking(move || (analysis.finish(), permit, memory).0).await;
            (report.map_err(bad_request)?.map_err(bad_request)?, sample)
        };
        let query = query.clone();
        let outcome = Arc::new(Outcome {
            query,
            report,
            sample,
        });
        self.store(&outcome);
        Ok(outcome)
    }

    fn store(&self, outcome: &Arc<Outcome<R>>) {
        *self.0.lock() = Some(Arc::clone(outcome));
        let (cache, outcome) = (Arc::clone(&self.0), Arc::downgrade(outcome));
        tokio::spawn(async move {
            sleep(ANALYSIS_KEPT_FOR).await;
            cache
                .lock()
                .take_if(|it| Arc::as_ptr(it) == outcome.as_ptr());
        });
    }
}

impl<R> Outcome<R> {
    pub(super) fn sample_warning(&self) -> Html {
        html! { @if let Some((n_events, n_started, n_partitions)) = self.sample { p.warn {
            "This is a sample: the first " (count(n_events)) " events, from " (n_started) " of "
            (n_partitions) " partitions. Choose a shorter time range, or run " code { "journeyctl discover" }
            ", which reads all events."
        } } }
    }
}

/// Reads one partition after another, so that a partial read is an unbiased sample of customers.
async fn read<S: Study>(
    app: &App,
    archive: &DescribeArchiveResponse,
    query: &Query,
    selection: &Selection,
    analysis: &mut Analysis<S>,
) -> Result<Option<(u64, usize, usize)>, Fault> {
    let since = selection.received_since();
    let (deadline, mut n_events) = (Instant::now() + ANALYSIS_TIMEOUT, 0);
    for (n_started, partition) in (1..).zip(&archive.partitions) {
        let mut request = ReadArchiveRequest {
            workspace: query.workspace().to_owned(),
            partition: partition.partition,
            last_index: partition.last_index,
            since: since.map(timestamp_to_wire),
            ..Default::default()
        };
        loop {
            if n_events >= ANALYZED_EVENTS_MAX || Instant::now() >= deadline {
                return Ok(Some((n_events, n_started, archive.partitions.len())));
            }
            let page = app.client.read_archive(request.clone()).await?;
            for archived in page.events {
                let event = event_from_archive(archived.event.unwrap_or_default());
                let event = event.map_err(bad_request)?;
                if selection.matches(&event) {
                    n_events += 1;
                    analysis.push(&event).map_err(bad_request)?;
                }
            }
            if page.is_last {
                break;
            }
            request.after_index = page.next_index;
        }
    }
    Ok(None)
}

fn bad_request(error: impl ToString) -> Fault {
    Fault::bad_request(error.to_string())
}
