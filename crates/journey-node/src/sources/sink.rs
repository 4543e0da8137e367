//! Connects a source to the cluster through in-process producer calls.

use std::time::Duration;

use journey_proto::v1 as wire;
use journey_proto::v1::event_result::Status as EventStatus;
use journey_sources::{NumberedEvent, Sink, SourceOptions, Verdict};
use journey_types::{RejectedRecord, Timestamp, Watermark};
use journey_wire::event_to_wire;
use tonic::Status;

use crate::ingest::numbered::produce;
use crate::node::Node;
use crate::producers::convert::{
    position_to_wire, rejected_to_wire, watermark_from_wire, watermark_to_wire,
};
use crate::producers::{advance, list};
use crate::received::Sample;
use crate::router::scope::RequestScope;

/// Ingests the events of one source, as a producer with the source's name.
#[derive(Debug)]
pub struct ClusterSink<'s> {
    node: &'s Node,
    source: &'s SourceOptions,
    scope: RequestScope,
}

impl<'s> ClusterSink<'s> {
    /// A sink for `source` on this node.
    pub fn new(node: &'s Node, source: &'s SourceOptions) -> Self {
        let scope = RequestScope::default();
        Self {
            node,
            source,
            scope,
        }
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl Sink for ClusterSink<'_> {
    fn now(&self) -> Timestamp {
        self.node.now()
    }

    async fn watermarks(&self) -> Result<Vec<Watermark>, String> {
        let found = list(self.node, &self.scope, self.source.name.as_str()).await;
        let found = found.map_err(in_words)?.into_iter();
        let watermarks = found.flat_map(|producer| producer.watermarks);
        Ok(watermarks.map(watermark_from_wire).collect())
    }

    async fn produce(&self, events: &[&NumberedEvent]) -> Result<Vec<Verdict>, String> {
        let numbered = events.iter().map(|it| wire::NumberedEvent {
            event: Some(event_to_wire(&it.event)),
            track: it.source_partition,
            position: Some(position_to_wire(it.position)),
        });
        let mode = if self.source.is_history {
            wire::IngestMode::History
        } else {
            wire::IngestMode::Live
        };
        let request = wire::ProduceRequest {
            producer: self.source.name.to_string(),
            events: numbered.collect(),
            mode: mode.into(),
        };
        let sample = Sample::of_producer(self.node, &request);
        let results = produce(self.node, &self.scope, request).await;
        let results = results.map_err(in_words)?;
        if let Some(sample) = sample {
            sample.finish(self.node, &results);
        }
        Ok(results.into_iter().map(verdict).collect())
    }

    async fn advance(
        &self,
        watermarks: Vec<Watermark>,
        rejected: Vec<RejectedRecord>,
    ) -> Result<(), String> {
        let request = wire::AdvanceRequest {
            producer: self.source.name.to_string(),
            watermarks: watermarks.into_iter().map(watermark_to_wire).collect(),
            set_aside: rejected.iter().map(rejected_to_wire).collect(),
            forget: false,
        };
        let advanced = advance(self.node, &self.scope, request).await;
        advanced.map_err(in_words)
    }
}

fn verdict(result: wire::EventResult) -> Verdict {
    match result.status() {
        EventStatus::Accepted => Verdict::Accepted,
        EventStatus::Duplicate => Verdict::Duplicate,
        EventStatus::Rejected if result.reason == "PRODUCER_REFUSED" => {
            Verdict::Fenced(result.message)
        }
        EventStatus::Rejected if !result.retry => Verdict::Rejected(result.reason),
        EventStatus::Rejected | EventStatus::Unspecified => Verdict::Retry {
            reason: result.message,
            after: Duration::from_millis(result.retry_after_ms.into()),
        },
    }
}

fn in_words(status: Status) -> String {
    status.message().to_owned()
}
