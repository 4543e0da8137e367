//! Traces as a collector gets them: the path of an event through a node, in the caller's trace.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;

use journey_client::wire;
use journey_proto::v1::ingest_service_client::IngestServiceClient;
use journey_transport::{Authority, NodeTls, Port, TlsFiles, TlsMode};
use opentelemetry_proto::tonic::collector::trace::v1::trace_service_server::{
    TraceService, TraceServiceServer,
};
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTraceServiceRequest, ExportTraceServiceResponse,
};
use opentelemetry_proto::tonic::common::v1::AnyValue;
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::trace::v1::Span;
use parking_lot::Mutex;
use tests::wait_until;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::metadata::MetadataMap;
use tonic::{Request, Response, Status};

use crate::world::{World, event, publish, write_file};

/// Keeps every span.
#[derive(Clone, Default)]
struct Collector {
    spans: Arc<Mutex<Vec<Span>>>,
    /// The headers of the latest request.
    headers: Arc<Mutex<MetadataMap>>,
    /// The `service.instance.id` of the latest request.
    instance: Arc<Mutex<Option<AnyValue>>>,
    refuses: Arc<AtomicBool>,
}

#[tonic::async_trait]
impl TraceService for Collector {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        if self.refuses.load(Ordering::Relaxed) {
            return Err(Status::unavailable("the collector is full"));
        }
        self.headers.lock().clone_from(request.metadata());
        let parts = request.into_inner().resource_spans;
        let resources = parts.iter().flat_map(|part| &part.resource);
        let mut attributes = resources.flat_map(|resource| &resource.attributes);
        let instance = attributes.find(|it| it.key == "service.instance.id");
        *self.instance.lock() = instance.and_then(|it| it.value.clone());
        let spans = parts
            .into_iter()
            .flat_map(|part| part.scope_spans)
            .flat_map(|part| part.spans);
        self.spans.lock().extend(spans);
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

impl Collector {
    /// Serves on a free port until the test ends.
    async fn start() -> anyhow::Result<(Self, String)> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = format!("http://{}", listener.local_addr()?);
        let collector = Self::default();
        let served = tonic::transport::Server::builder()
            .add_service(TraceServiceServer::new(collector.clone()))
            .serve_with_incoming(TcpListenerStream::new(listener));
        tokio::spawn(served);
        Ok((collector, address))
    }

    /// The spans of one trace by name, once all of these are there.
    async fn trace(&self, id: &[u8], names: &[&str]) -> anyhow::Result<BTreeMap<String, Span>> {
        let look = || async {
            let spans = self.spans.lock().clone();
            let of_trace = spans.into_iter().filter(|span| span.trace_id == id);
            let found: BTreeMap<String, Span> =
                of_trace.map(|span| (span.name.clone(), span)).collect();
            names
                .iter()
                .all(|name| found.contains_key(*name))
                .then_some(found)
        };
        let found = wait_until("the spans of the trace", look).await;
        found.map_err(|error| anyhow::anyhow!("{error}: {:#?}", self.spans.lock()))
    }
}

/// Starts a TLS proxy for the collector at `address` and returns the proxy's URL. Writes the CA to
/// `ca.crt` in `directory`.
#[expect(clippy::disallowed_methods, reason = "certificates must be valid now")]
async fn tls_proxy(address: &str, directory: &Path) -> anyhow::Result<String> {
    let (authority, ca) = Authority::new(SystemTime::now(), 2)?;
    let issued = authority.issue(&["127.0.0.1".to_owned()], SystemTime::now(), 1)?;
    let files = TlsFiles {
        certificate: write_file(directory, "collector.crt", &issued.certificate)?.into(),
        key: write_file(directory, "collector.key", &issued.key)?.into(),
        authorities: write_file(directory, "ca.crt", &ca.certificate)?.into(),
    };
    let acceptor = NodeTls::load(files, TlsMode::Require, None)?.acceptor(Port::Api);
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("https://{}", listener.local_addr()?);
    let target = address.trim_start_matches("http://").to_owned();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let (acceptor, target) = (acceptor.clone(), target.clone());
            tokio::spawn(async move {
                let mut node = acceptor.accept(stream).await?;
                let mut collector = TcpStream::connect(target).await?;
                tokio::io::copy_bidirectional(&mut node, &mut collector).await
            });
        }
    });
    Ok(url)
}

const HELLO: &str = "\
journey: hello
entry: [ { event: signed_up } ]
steps:
  say: { message: { content: hi, channels: [push] }, next: end }
---
content: hi
variants: [ { channel: push, body: 'Dear {{ customer.id }}' } ]
";

#[tokio::test]
async fn the_path_of_an_event_arrives_in_the_trace_of_its_caller() -> anyhow::Result<()> {
    let (collector, address) = Collector::start().await?;
    let config = format!("[traces]\nendpoint = \"{address}\"\nshare = \"100%\"\n");
    let world = World::start_with(&config).await?;
    publish(&world.client, HELLO).await?;
    let mut ingest = IngestServiceClient::connect(world.node.address().to_owned()).await?;
    let mut request = Request::new(wire::IngestRequest {
        events: vec![event("ann@mail.example", "1", "signed_up")],
        mode: 0,
    });
    let given = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    request.metadata_mut().insert("traceparent", given.parse()?);
    ingest.ingest(request).await?;
    let trace = 0x4bf9_2f35_77b3_4da6_a3ce_929d_0e0e_4736_u128.to_be_bytes();
    let names = [
        "request",
        "ingest",
        "partition",
        "decide",
        "propose",
        "apply",
    ];
    let spans = collector.trace(&trace, &names).await?;
    assert_eq!(
        spans["request"].parent_span_id,
        0x00f0_67aa_0ba9_02b7_u64.to_be_bytes()
    );
    for (child, parent) in [
        ("ingest", "request"),
        ("partition", "ingest"),
        ("decide", "partition"),
        ("propose", "partition"),
        ("apply", "propose"),
    ] {
        assert_eq!(
            spans[child].parent_span_id, spans[parent].span_id,
            "{child} in {parent}"
        );
    }
    let took = |name: &str| spans[name].end_time_unix_nano - spans[name].start_time_unix_nano;
    assert!(took("propose") > took("apply"), "{spans:#?}");
    assert!(took("request") > took("propose"), "{spans:#?}");
    // A dispatch is a trace of its own. The id of its effect holds that of the customer.
    let mut worker = world.client.work(wire::Subscribe::default()).await?;
    worker.next().await?;
    let delivered = || async {
        let spans = collector.spans.lock().clone();
        spans.into_iter().find(|span| span.name == "deliver")
    };
    let delivered = wait_until("the hand-over", delivered).await?;
    let keys: Vec<&str> = delivered
        .attributes
        .iter()
        .map(|it| it.key.as_str())
        .collect();
    assert_eq!(keys, ["attempt", "worker_id"]);
    for attribute in &delivered.attributes {
        let value = attribute.value.as_ref().and_then(|it| it.value.as_ref());
        assert!(matches!(value, Some(Value::IntValue(_))), "{attribute:?}");
    }
    let all = format!("{:?}", collector.spans.lock());
    assert!(!all.contains("mail.example"), "{all}");
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn spans_name_the_advertised_address_of_their_node() -> anyhow::Result<()> {
    let (collector, address) = Collector::start().await?;
    // The collector's port is not the node's, and no other process owns it.
    let advertised = address.trim_start_matches("http://");
    let config = format!(
        "[traces]\nendpoint = \"{address}\"\nshare = \"100%\"\n[cluster]\nadvertise = \"{advertised}\"\n"
    );
    let world = World::start_with(&config).await?;
    let mut ingest = IngestServiceClient::connect(world.node.address().to_owned()).await?;
    let events = vec![event("ann", "1", "seen")];
    ingest
        .ingest(wire::IngestRequest { events, mode: 0 })
        .await?;
    let instance = wait_until("a span", || async { collector.instance.lock().clone() }).await?;
    let expected = Value::StringValue(advertised.to_owned());
    assert_eq!(instance.value, Some(expected));
    Ok(())
}

#[tokio::test]
async fn a_call_that_waits_has_its_write_in_its_trace() -> anyhow::Result<()> {
    let (collector, address) = Collector::start().await?;
    let config = format!("[traces]\nendpoint = \"{address}\"\nshare = \"100%\"\n");
    let world = World::start_with(&config).await?;
    let ingest = IngestServiceClient::connect(world.node.address().to_owned()).await?;
    // No two of these events fit one write, so most calls wait in the mailbox.
    let mut calls = JoinSet::new();
    for trace in 1..=16_u128 {
        let mut large = event("ann", &trace.to_string(), "seen");
        large.properties_json = serde_json::json!({ "text": "x".repeat(30_000) }).to_string();
        let mut request = Request::new(wire::IngestRequest {
            events: vec![large],
            mode: 0,
        });
        let given = format!("00-{trace:032x}-00f067aa0ba902b7-01");
        request.metadata_mut().insert("traceparent", given.parse()?);
        let mut ingest = ingest.clone();
        calls.spawn(async move { ingest.ingest(request).await.map(|_| trace) });
    }
    for trace in calls.join_all().await {
        let id = trace?.to_be_bytes();
        collector.trace(&id, &["propose", "apply"]).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_collector_that_refuses_costs_spans_and_one_line() -> anyhow::Result<()> {
    let (collector, address) = Collector::start().await?;
    collector.refuses.store(true, Ordering::Relaxed);
    let config = format!("[traces]\nendpoint = \"{address}\"\nshare = \"100%\"\n");
    let world = World::start_with(&config).await?;
    let mut n_events = 0;
    let lost = || {
        n_events += 1;
        let id = n_events.to_string();
        let world = &world;
        async move {
            crate::world::accept(&world.client, event("ann", &id, "seen"))
                .await
                .ok()?;
            let lost = crate::health::metric(&world.node, "journey_spans_lost_total").ok()??;
            (lost > 0.0).then_some(())
        }
    };
    wait_until("spans to be lost", lost).await?;
    let warnings = world.node.warnings();
    assert_eq!(warnings.len(), 1, "{warnings:#?}");
    assert!(
        warnings[0].contains("collector does not accept traces"),
        "{warnings:#?}"
    );
    Ok(())
}

#[tokio::test]
async fn spans_arrive_over_tls_with_headers_and_without_personal_data() -> anyhow::Result<()> {
    let (collector, address) = Collector::start().await?;
    let directory = tempfile::tempdir()?;
    let address = tls_proxy(&address, directory.path()).await?;
    let token = write_file(directory.path(), "token", "Bearer s3cret\n")?;
    let config = format!(
        "[traces]\nendpoint = \"{address}\"\nshare = \"100%\"\nca-file = \"{}\"\n\
         headers = {{ X-Tenant = \"shop\" }}\nheader-files = {{ authorization = \"{token}\" }}\n",
        directory.path().join("ca.crt").display()
    );
    let world = World::start_with(&config).await?;
    crate::world::accept(&world.client, event("ann@mail.example", "1", "seen")).await?;
    // The `decide` span has the field `customer_id`.
    let decided = || async {
        let spans = collector.spans.lock().clone();
        spans.into_iter().find(|span| span.name == "decide")
    };
    let decided = wait_until("the `decide` span", decided).await?;
    assert!(decided.attributes.is_empty(), "{decided:?}");
    let all = format!("{:?}", collector.spans.lock());
    assert!(!all.contains("mail.example"), "{all}");
    let headers = collector.headers.lock().clone();
    let header = |name: &str| headers.get(name).map(|value| value.as_bytes().to_vec());
    assert_eq!(header("authorization"), Some(b"Bearer s3cret".to_vec()));
    assert_eq!(header("x-tenant"), Some(b"shop".to_vec()));
    assert!(!world.node.log().concat().contains("s3cret"));
    world.expect_no_warnings();
    Ok(())
}
