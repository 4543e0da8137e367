//! The pump over an outbox in which the order of transactions differs from the order of writes.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use journey_event_files::LineFormat;
use journey_types::{Position, ProducerId, RejectedRecord, Timestamp, Watermark, WorkspaceId};
use parking_lot::Mutex;

use crate::envelope::CloudEventHeaders;
use crate::pump::Pump;
use crate::reader::{Bookmarks, Content, Reader, Reading, Record, SourcePartitionStatus};
use crate::{
    NumberedEvent, SharedProgress, Sink, SourceError, SourceKind, SourceOptions, Start, Verdict,
};

/// Accepts every event. Its clock advances with each call.
#[derive(Default)]
struct Cluster {
    elapsed_ms: AtomicI64,
    /// The row ID and the time of each event.
    accepted: Mutex<Vec<(u64, Timestamp)>>,
}

#[async_trait]
impl Sink for Cluster {
    fn now(&self) -> Timestamp {
        let elapsed_ms = self.elapsed_ms.fetch_add(1, Ordering::Relaxed);
        Timestamp::from_unix_ms(1_800_000_000_000 + elapsed_ms)
    }

    async fn watermarks(&self) -> Result<Vec<Watermark>, String> {
        Ok(Vec::new())
    }

    async fn produce(&self, events: &[&NumberedEvent]) -> Result<Vec<Verdict>, String> {
        for it in events {
            let accepted = (it.position.part, it.event.occurred_at);
            self.accepted.lock().push(accepted);
        }
        Ok(vec![Verdict::Accepted; events.len()])
    }

    async fn advance(&self, _: Vec<Watermark>, _: Vec<RejectedRecord>) -> Result<(), String> {
        Ok(())
    }
}

/// Returns one row and the rows that it has overtaken, and then ends the connection.
struct Outbox {
    first: Option<Record>,
    overtaken: Vec<Record>,
}

#[async_trait]
impl Reader for Outbox {
    async fn poll_status(
        &mut self,
        _: &Bookmarks,
    ) -> Result<Vec<SourcePartitionStatus>, SourceError> {
        Ok(Vec::new())
    }

    async fn read(&mut self, _: &mut Bookmarks, _: Timestamp) -> Result<Reading, SourceError> {
        Ok(Reading {
            records: vec![self.first.take().ok_or(SourceError::Changed)?],
            needs_reordering: true,
            ..Reading::default()
        })
    }

    async fn read_overtaken(&mut self) -> Result<Vec<Record>, SourceError> {
        Ok(std::mem::take(&mut self.overtaken))
    }

    async fn find(&mut self, _: &str) -> Result<Vec<Record>, SourceError> {
        Ok(Vec::new())
    }
}

fn row(tx: u64, id: u64) -> Record {
    Record {
        source_partition: 0,
        position: Position {
            epoch: 1,
            serial: tx,
            part: id,
            item: 0,
        },
        place: id.to_string(),
        content: Content::Raw {
            value: r#"{"customer_id":"ann","name":"a"}"#.into(),
            headers: CloudEventHeaders::default(),
            witness: tx,
            at: None,
        },
    }
}

/// Traits and consent follow the time of an event, not the order of arrival.
#[tokio::test]
async fn an_earlier_outbox_row_never_gets_a_later_time() {
    let options = Arc::new(SourceOptions {
        name: ProducerId::new("shop").unwrap(),
        // The pump does not connect, because the test passes the reader.
        kind: SourceKind::Folder {
            path: PathBuf::new(),
            rest: Duration::ZERO,
        },
        format: LineFormat::json(WorkspaceId::default_workspace()),
        is_history: false,
        start: Start::Earliest,
    });
    let (cluster, progress) = (Cluster::default(), SharedProgress::default());
    let mut outbox = Outbox {
        first: Some(row(100, 2)),
        overtaken: vec![row(102, 1)],
    };
    let mut pump = Pump::new(&options, &cluster, &progress);
    let ended = Box::pin(pump.run_loop(&mut outbox)).await;
    assert_eq!(ended, Err(SourceError::Changed));
    let accepted = cluster.accepted.lock();
    assert_eq!(Vec::from_iter(accepted.iter().map(|it| it.0)), [1, 2]);
    assert!(accepted[0].1 <= accepted[1].1, "{accepted:?}");
}
