//! A shop's events in one partition with a simulated clock.

mod retail;
mod samples;

use std::sync::Arc;

use anyhow::{bail, ensure};
use journey_customer::kernel::{FactBody, Reply, decide};
use journey_customer::messaging::EffectFact;
use journey_customer::profile::IngestMode;
use journey_model::{Catalog, PublishedDocument, Source, check};
use journey_partition::{Answer, AnsweredEffects, SoloOptions, SoloPartition};
use journey_types::report::{Dimension, Interval, Report, ReportQuery, ReportRange};
use journey_types::{
    CatalogRevision, ClusterKey, CustomerEvent, CustomerKey, JourneyId, Sequence, StoredFormat,
    Timestamp, Value, WorkspaceId, read_json,
};
use parking_lot::Mutex;

/// A message that the partition has sent.
struct Sent {
    customer: CustomerKey,
    journey: String,
    content: String,
    sequence: Sequence,
    at: Timestamp,
}

struct VirtualShop {
    partition: SoloPartition,
    start: Timestamp,
    sent: Arc<Mutex<Vec<Sent>>>,
    n_events: usize,
}

impl VirtualShop {
    fn open(documents: &str, start: Timestamp) -> anyhow::Result<Self> {
        let report = check(&[Source::new("shop", documents)], &Catalog::default());
        ensure!(report.is_publishable(), "{}", report.render());
        let published =
            Vec::from_iter(
                report
                    .documents
                    .into_iter()
                    .map(|document| PublishedDocument {
                        kind: document.kind,
                        id: document.id,
                        version: 1,
                        hash: document.hash,
                        source_name: document.source_name,
                        source: document.source,
                    }),
            );
        let mut partition = SoloPartition::in_memory(SoloOptions {
            decide,
            cluster_key: ClusterKey::new([1; 16]),
            start,
            catalog: Arc::new(Catalog {
                stored_format: StoredFormat::NEWEST,
                ..Catalog::build(CatalogRevision::new(1), &published)?
            }),
            hosted_customers_max: 10_000,
            dirty_size_bytes_max: 64 * 1024 * 1024,
            answers: AnsweredEffects::Messages,
        })?;
        let sent = Arc::<Mutex<Vec<Sent>>>::default();
        let log = Arc::clone(&sent);
        partition.observe(Box::new(move |customer, fact| {
            if let FactBody::Effect(EffectFact::MessageGranted(message)) = &fact.body {
                log.lock().push(Sent {
                    customer: customer.clone(),
                    journey: message.journey.to_string(),
                    content: message.content.to_string(),
                    sequence: fact.sequence,
                    at: fact.stamp,
                });
            }
        }));
        Ok(Self {
            partition,
            start,
            sent,
            n_events: 0,
        })
    }

    /// Sends an event, which must be within the limits of the API and must be accepted.
    fn send(
        &mut self,
        customer: &str,
        name: &str,
        properties: &str,
        occurred_at: Timestamp,
    ) -> anyhow::Result<()> {
        self.n_events += 1;
        let Value::Map(properties) = read_json(properties)? else {
            bail!("not an object: {properties}");
        };
        let event = CustomerEvent {
            customer: CustomerKey {
                workspace: WorkspaceId::default_workspace(),
                customer: customer.parse()?,
            },
            source: "shop".parse()?,
            id: self.n_events.to_string().parse()?,
            name: name.parse()?,
            occurred_at,
            channel: None,
            device: None,
            properties,
        };
        event.validate(self.partition.now())?;
        let answer = self.partition.ingest(event, IngestMode::Live)?;
        let is_accepted = matches!(
            answer,
            Answer::Done {
                reply: Reply::Accepted,
                ..
            }
        );
        ensure!(is_accepted, "{name} of {customer}: {answer:?}");
        Ok(())
    }

    /// The messages since the last call.
    fn take_sent(&self) -> Vec<Sent> {
        std::mem::take(&mut self.sent.lock())
    }

    /// The totals of a journey since the start, by reason. `*` stands for the workspace's totals.
    fn totals(&self, journey: &str) -> anyhow::Result<Report> {
        let range = ReportRange {
            from: self.start.to_string(),
            to: String::new(),
            time_zone: String::new(),
        };
        let mut query = ReportQuery::new(range.buckets(Interval::Total, self.partition.now())?);
        query.group_by.insert(Dimension::Reason);
        let journey = match journey {
            "*" => JourneyId::of_workspace_totals(&WorkspaceId::default_workspace(), None),
            id => id.parse()?,
        };
        Ok(self.partition.report(&journey, &query)?)
    }
}
