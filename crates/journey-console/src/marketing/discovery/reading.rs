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

use super::question::Question;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{
    ANALYSIS_KEPT_FOR, ANALYSIS_MEMORY_BYTES, ANALYSIS_TIMEOUT, ANALYZED_EVENTS_MAX,
};
use crate::widgets::format::count;

/// How long a page waits for the nodes before it falls back to a sample.
const NODES_TIMEOUT: Duration = Duration::from_secs(20);

/// What a study has found.
#[derive(Debug)]
pub(super) struct Answer<R> {
    question: Question,
    pub(super) report: R,
    /// Where not all was read: how many events, of how many partitions that were begun, of how many.
    cut: Option<(u64, usize, usize)>,
}

/// The latest answer.
#[derive(Debug)]
pub(super) struct Kept<R>(Arc<Mutex<Option<Arc<Answer<R>>>>>);

impl<R> Default for Kept<R> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<R: Send + Sync + 'static> Kept<R> {
    pub(super) async fn answer<S: Mergeable<Report = R>>(
        &self,
        app: &App,
        question: &Question,
        study: S,
    ) -> Result<Arc<Answer<R>>, Fault> {
        // Also for what is kept: a token may have been revoked.
        let workspace = question.workspace().to_owned();
        let request = DescribeArchiveRequest { workspace };
        let archive = app.client.describe_archive(request).await?;
        let kept = self.0.lock().clone();
        if let Some(kept) = kept.filter(|it| it.question == *question) {
            return Ok(kept);
        }
        let seat = timeout(ANALYSIS_TIMEOUT, Arc::clone(&app.analyses).acquire_owned()).await;
        let Ok(Ok(seat)) = seat else {
            return Err(Fault::bad_request(
                "Another analysis is reading the archive. Try again.",
            ));
        };
        let now = wire_to_timestamp(&archive.now.unwrap_or_default());
        let selection = question.selection(app, now).await?;
        let asked = journey_discovery::Question { study, selection };
        let request = asked.request(question.workspace()).map_err(unusable)?;
        let on_nodes = timeout(NODES_TIMEOUT, app.client.analyze_archive(request)).await;
        let (report, cut) = if let Some(done) = on_nodes.unwrap_or(Ok(None))? {
            let report = spawn_blocking(move || (asked.report(&done.result), seat).0).await;
            (report.map_err(unusable)?.map_err(unusable)?, None)
        } else {
            let size_bytes = app.memory.task_size_bytes(ANALYSIS_MEMORY_BYTES);
            let memory = timeout(ANALYSIS_TIMEOUT, app.memory.reserve(size_bytes)).await;
            let memory = memory.map_err(|_| journey_transport::MemoryError::Busy)?;
            let mut analysis = Analysis::new(asked.study, usize::MAX);
            let cut = read(app, &archive, question, &asked.selection, &mut analysis).await?;
            let report = spawn_blocking(move || (analysis.finish(), seat, memory).0).await;
            (report.map_err(unusable)?.map_err(unusable)?, cut)
        };
        let question = question.clone();
        let answer = Arc::new(Answer {
            question,
            report,
            cut,
        });
        self.keep(&answer);
        Ok(answer)
    }

    fn keep(&self, answer: &Arc<Answer<R>>) {
        *self.0.lock() = Some(Arc::clone(answer));
        let (kept, answer) = (Arc::clone(&self.0), Arc::downgrade(answer));
        tokio::spawn(async move {
            sleep(ANALYSIS_KEPT_FOR).await;
            kept.lock().take_if(|it| Arc::as_ptr(it) == answer.as_ptr());
        });
    }
}

impl<R> Answer<R> {
    /// Says so where it is of a part of the events.
    pub(super) fn caveat(&self) -> Html {
        html! { @if let Some((n_events, n_begun, n_partitions)) = self.cut { p.warn {
            "This is a sample: the first " (count(n_events)) " events, from " (n_begun) " of "
            (n_partitions) " partitions. Choose a shorter time range, or run " code { "journeyctl discover" }
            ", which reads all events."
        } } }
    }
}

/// Partition by partition, so that a part is a fair sample of people.
async fn read<S: Study>(
    app: &App,
    archive: &DescribeArchiveResponse,
    question: &Question,
    selection: &Selection,
    analysis: &mut Analysis<S>,
) -> Result<Option<(u64, usize, usize)>, Fault> {
    let since = selection.received_since();
    let (deadline, mut n_events) = (Instant::now() + ANALYSIS_TIMEOUT, 0);
    for (n_begun, partition) in (1..).zip(&archive.partitions) {
        let mut request = ReadArchiveRequest {
            workspace: question.workspace().to_owned(),
            partition: partition.partition,
            last_index: partition.last_index,
            since: since.map(timestamp_to_wire),
            ..Default::default()
        };
        loop {
            if n_events >= ANALYZED_EVENTS_MAX || Instant::now() >= deadline {
                return Ok(Some((n_events, n_begun, archive.partitions.len())));
            }
            let page = app.client.read_archive(request.clone()).await?;
            for archived in page.events {
                let event = event_from_archive(archived.event.unwrap_or_default());
                let event = event.map_err(unusable)?;
                if selection.matches(&event) {
                    n_events += 1;
                    analysis.push(&event).map_err(unusable)?;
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

fn unusable(error: impl ToString) -> Fault {
    Fault::bad_request(error.to_string())
}
