//! The export to a collector on loopback, and the count of lost spans.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, SystemTime};

use journey_transport::{Acceptor, Authority, NodeTls, Port, TlsFiles, TlsMode};
use opentelemetry_proto::tonic::collector::trace::v1::trace_service_server::{
    TraceService, TraceServiceServer,
};
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTraceServiceRequest, ExportTraceServiceResponse,
};
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::{SpanData, SpanExporter};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::sync::watch;
use tonic::transport::Server;
use tonic::transport::server::TcpIncoming;
use tonic::{Request, Response, Status};
use tracing_subscriber::layer::SubscriberExt as _;

use super::runtime;
use crate::limits::QUEUED_SPANS_MAX;
use crate::{Collector, Exporter, Origin, Sampling};

const TOKEN: &str = "Bearer s3cret";
const ALWAYS: Sampling = Sampling {
    per_million: 1_000_000,
};
const WAIT_MAX: Duration = Duration::from_secs(30);

/// A collector that requires [`TOKEN`].
struct Service(SyncSender<ExportTraceServiceRequest>);

#[tonic::async_trait]
impl TraceService for Service {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        let token = request.metadata().get("authorization");
        if token.is_none_or(|token| token != TOKEN) {
            return Err(Status::unauthenticated(format!("{token:?} is wrong")));
        }
        self.0.try_send(request.into_inner()).unwrap();
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

/// Serves a collector on a free port, with TLS if the acceptor has it.
fn serve(
    runtime: &Runtime,
    acceptor: Acceptor,
) -> (SocketAddr, Receiver<ExportTraceServiceRequest>) {
    let bind = || runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let (front, back) = (bind(), bind());
    let (address, back_address) = (front.local_addr().unwrap(), back.local_addr().unwrap());
    let (sender, requests) = sync_channel(16);
    let service = TraceServiceServer::new(Service(sender));
    runtime.spawn(Server::builder().serve_with_incoming(service, TcpIncoming::from(back)));
    runtime.spawn(async move {
        while let Ok((stream, _)) = front.accept().await {
            if let Ok(mut stream) = acceptor.accept(stream).await {
                let mut back = TcpStream::connect(back_address).await.unwrap();
                tokio::spawn(
                    async move { tokio::io::copy_bidirectional(&mut stream, &mut back).await },
                );
            }
        }
    });
    (address, requests)
}

/// Returns an acceptor for 127.0.0.1, and writes its CA to `ca.crt` in `directory`.
#[expect(clippy::disallowed_methods, reason = "certificates must be valid now")]
fn tls_acceptor(directory: &Path) -> Acceptor {
    let (authority, ca) = Authority::new(SystemTime::now(), 2).unwrap();
    let names = ["127.0.0.1".to_owned()];
    let issued = authority.issue(&names, SystemTime::now(), 1).unwrap();
    let write = |name: &str, text: String| {
        let path = directory.join(name);
        std::fs::write(&path, text).unwrap();
        path
    };
    let files = TlsFiles {
        certificate: write("collector.crt", issued.certificate),
        key: write("collector.key", issued.key),
        authorities: write("ca.crt", ca.certificate),
    };
    let tls = NodeTls::load(files, TlsMode::Require, None).unwrap();
    tls.acceptor(Port::Api)
}

fn origin() -> Origin {
    Origin {
        release: "1.2.3".to_owned(),
        instance: "node-1:7701".to_owned(),
    }
}

fn record(exporter: &Exporter, n_spans: usize) {
    let subscriber = tracing_subscriber::registry().with(exporter.layer());
    tracing::subscriber::with_default(subscriber, || {
        for _ in 0..n_spans {
            let customer_id = "ann@mail.example";
            drop(tracing::debug_span!("request", op = "Ingest", customer_id).entered());
        }
    });
}

/// Starts an exporter and records one span.
fn export(address: &str, ca_file: Option<&Path>, token: &str) -> Exporter {
    let mut collector = Collector::new(address, ca_file).unwrap();
    collector.add_header("Authorization", token).unwrap();
    let exporter = Exporter::start(collector, origin(), ALWAYS).unwrap();
    record(&exporter, 1);
    exporter
}

/// Returns the error of an export that must fail and lose its span.
fn failure(exporter: &Exporter) -> String {
    let error = exporter.provider.force_flush().unwrap_err();
    assert_eq!(exporter.n_lost(), 1);
    error.to_string()
}

#[test]
fn spans_arrive_over_tls_with_the_header_and_without_other_fields() {
    let (runtime, directory) = (runtime().unwrap(), tempfile::tempdir().unwrap());
    let (address, requests) = serve(&runtime, tls_acceptor(directory.path()));
    let ca_file = directory.path().join("ca.crt");
    let exporter = export(&format!("https://{address}"), Some(&ca_file), TOKEN);
    let request = requests.recv_timeout(WAIT_MAX).unwrap();
    let span = &request.resource_spans[0].scope_spans[0].spans[0];
    assert_eq!(span.name, "request");
    let keys: Vec<&str> = span.attributes.iter().map(|it| it.key.as_str()).collect();
    assert_eq!(keys, ["op"]);
    let resource = request.resource_spans[0].resource.as_ref().unwrap();
    assert_eq!(resource.attributes.len(), 3);
    for value in ["journeyd", "1.2.3", "node-1:7701"] {
        assert!(format!("{resource:?}").contains(value), "{resource:?}");
    }
    assert!(!format!("{request:?}").contains("mail.example"));
    assert!(!format!("{exporter:?}").contains("s3cret"));
    assert_eq!(exporter.n_lost(), 0);
}

#[test]
fn shutdown_sends_the_queued_spans() {
    let runtime = runtime().unwrap();
    let (address, requests) = serve(&runtime, Acceptor::default());
    export(&format!("http://{address}"), None, TOKEN).shutdown();
    requests.try_recv().unwrap();
}

#[test]
fn an_untrusted_collector_receives_nothing() {
    let (runtime, directory) = (runtime().unwrap(), tempfile::tempdir().unwrap());
    let (address, requests) = serve(&runtime, tls_acceptor(directory.path()));
    let error = failure(&export(&format!("https://{address}"), None, TOKEN));
    assert!(error.contains("untrusted authority"), "{error}");
    assert!(requests.try_recv().is_err());
}

#[test]
fn a_rejected_token_is_not_quoted_in_the_error() {
    let runtime = runtime().unwrap();
    let (address, _requests) = serve(&runtime, Acceptor::default());
    let error = failure(&export(&format!("http://{address}"), None, "expired-token"));
    assert!(error.contains("Unauthenticated"), "{error}");
    assert!(!error.contains("expired-token"), "{error}");
}

/// A client that reports the size of each batch and then hangs until it is released.
#[derive(Debug)]
struct Stalled {
    batch_sizes: SyncSender<usize>,
    is_released: watch::Receiver<bool>,
}

impl SpanExporter for Stalled {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        self.batch_sizes.try_send(batch.len()).unwrap();
        self.is_released.clone().wait_for(|it| *it).await.unwrap();
        Ok(())
    }
}

#[test]
fn a_stalled_collector_blocks_neither_callers_nor_shutdown_and_overflow_is_counted() {
    let (batch_sizes, batches) = sync_channel(64);
    let (release, is_released) = watch::channel(false);
    let client = Stalled {
        batch_sizes,
        is_released,
    };
    let exporter = Exporter::new(client, runtime().unwrap(), origin(), ALWAYS);
    record(&exporter, 1);
    assert_eq!(batches.recv_timeout(WAIT_MAX), Ok(1));
    record(&exporter, QUEUED_SPANS_MAX + 100);
    assert_eq!(exporter.n_lost(), 100);
    exporter.shutdown();
    release.send(true).unwrap();
    assert_eq!(batches.iter().sum::<usize>(), QUEUED_SPANS_MAX);
}
