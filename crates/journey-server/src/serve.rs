//! Runs the gRPC server with limits, health checks, reflection and graceful shutdown.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use journey_node::job::next_change;
use journey_node::limits::{FORWARD_ANSWER_SIZE_BYTES_MAX, REQUEST_SIZE_BYTES_MAX};
use journey_node::node::Node;
use journey_node::node_error::NodeError;
use journey_proto::internal::node_service_server::NodeServiceServer;
use journey_proto::internal::partition_history_server::PartitionHistoryServer;
use journey_proto::internal::partition_streams_server::PartitionStreamsServer;
use journey_proto::internal::slot_moves_server::SlotMovesServer;
use journey_proto::v1::access_service_server::AccessServiceServer;
use journey_proto::v1::archive_service_server::ArchiveServiceServer;
use journey_proto::v1::atlas_service_server::AtlasServiceServer;
use journey_proto::v1::audience_service_server::AudienceServiceServer;
use journey_proto::v1::audit_service_server::AuditServiceServer;
use journey_proto::v1::backup_service_server::BackupServiceServer;
use journey_proto::v1::care_service_server::CareServiceServer;
use journey_proto::v1::cluster_service_server::ClusterServiceServer;
use journey_proto::v1::contact_service_server::ContactServiceServer;
use journey_proto::v1::customer_service_server::CustomerServiceServer;
use journey_proto::v1::dead_letter_service_server::DeadLetterServiceServer;
use journey_proto::v1::decision_service_server::DecisionServiceServer;
use journey_proto::v1::diagnostics_service_server::DiagnosticsServiceServer;
use journey_proto::v1::discovery_service_server::DiscoveryServiceServer;
use journey_proto::v1::document_service_server::DocumentServiceServer;
use journey_proto::v1::draft_service_server::DraftServiceServer;
use journey_proto::v1::forecast_service_server::ForecastServiceServer;
use journey_proto::v1::identity_service_server::IdentityServiceServer;
use journey_proto::v1::ingest_service_server::IngestServiceServer;
use journey_proto::v1::journey_service_server::JourneyServiceServer;
use journey_proto::v1::message_service_server::MessageServiceServer;
use journey_proto::v1::operation_service_server::OperationServiceServer;
use journey_proto::v1::own_view_service_server::OwnViewServiceServer;
use journey_proto::v1::producer_service_server::ProducerServiceServer;
use journey_proto::v1::quarantine_service_server::QuarantineServiceServer;
use journey_proto::v1::received_event_service_server::ReceivedEventServiceServer;
use journey_proto::v1::report_service_server::ReportServiceServer;
use journey_proto::v1::source_service_server::SourceServiceServer;
use journey_proto::v1::stream_service_server::StreamServiceServer;
use journey_proto::v1::suppression_service_server::SuppressionServiceServer;
use journey_proto::v1::worker_service_server::WorkerServiceServer;
use journey_proto::v1::workspace_service_server::WorkspaceServiceServer;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tonic::server::NamedService as _;
use tonic::service::Routes;
use tonic::transport::Server;
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;

use crate::access::AccessApi;
use crate::api_services::ApiServices;
use crate::archive::ArchiveApi;
use crate::atlas::AtlasApi;
use crate::audiences::AudienceApi;
use crate::audit::AuditApi;
use crate::backups::BackupApi;
use crate::care::CareApi;
use crate::cluster::ClusterApi;
use crate::connections::{CountCalls, Incoming};
use crate::contacts::ContactApi;
use crate::customers::CustomerApi;
use crate::decisions::DecisionApi;
use crate::diagnostics::DiagnosticsApi;
use crate::discovery::DiscoveryApi;
use crate::drafts::DraftApi;
use crate::forecasts::ForecastApi;
use crate::identity::{IdentityApi, PrivacyPageApi};
use crate::incidents::{DeadLetterApi, QuarantineApi};
use crate::ingest::IngestApi;
use crate::internal::InternalApi;
use crate::journeys::JourneyApi;
use crate::limits::{CONNECTION_STREAMS_MAX, LINK_SIZE_BYTES_MAX};
use crate::messages::{Inbox, MessageApi};
use crate::operations::OperationApi;
use crate::producers::ProducerApi;
use crate::received::ReceivedEventApi;
use crate::removal::DocumentApi;
use crate::reports::ReportApi;
use crate::slot_moves::SlotMovesApi;
use crate::sources::SourceApi;
use crate::stream::StreamApi;
use crate::suppressions::SuppressionApi;
use crate::workers::WorkerApi;
use crate::workspaces::WorkspaceApi;

/// How long a silent connection is kept before it is probed.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(20);

/// Why the API could not be served.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The address is in use or is not local.
    #[error("cannot listen on {address}: {reason}; choose another address with --listen")]
    Bind {
        /// The address.
        address: SocketAddr,
        /// The cause. It is not the error's `source`, which would print it twice.
        reason: std::io::Error,
    },
    /// The server failed while serving.
    #[error("the gRPC server failed: {0}")]
    Transport(#[from] tonic::transport::Error),
    /// Reflection could not be set up.
    #[error("server reflection failed: {0}")]
    Reflection(#[from] tonic_reflection::server::Error),
}

/// Binds the address; port 0 takes a free one.
///
/// # Errors
/// [`ServeError::Bind`] with the flag that changes the address.
///
/// # Cancel safety
/// Safe.
pub async fn bind(address: SocketAddr) -> Result<TcpListener, ServeError> {
    TcpListener::bind(address)
        .await
        .map_err(|reason| ServeError::Bind { address, reason })
}

/// Serves the API until `shutdown` completes, then drains the calls in progress.
///
/// `serving` sets the `grpc.health.v1` status: `false` diverts clients without closing connections.
///
/// # Errors
/// [`ServeError`] when the server cannot start or fails.
///
/// # Cancel safety
/// Dropping the future closes all connections immediately. Acknowledged writes are durable.
pub fn serve(
    api: ApiServices,
    incoming: Incoming,
    serving: watch::Receiver<bool>,
    shutdown: BoxFuture<'static, ()>,
) -> BoxFuture<'static, Result<(), ServeError>> {
    // Box in a non-async function, here and below. The body of an `async fn` is compiled in the
    // crate that polls it, which would compile the whole server again.
    Box::pin(serve_api(api, incoming, serving, shutdown))
}

/// Serves requests from other nodes indefinitely.
///
/// # Errors
/// [`ServeError`] when the server fails.
///
/// # Cancel safety
/// Dropping it closes every connection at once.
pub fn serve_peers(
    routes: Routes,
    incoming: Incoming,
    keepalive_interval: Duration,
) -> BoxFuture<'static, Result<(), ServeError>> {
    Box::pin(async move {
        let served = Server::builder()
            .layer(CountCalls)
            .http2_keepalive_interval(Some(keepalive_interval))
            .add_routes(routes)
            .serve_with_incoming(incoming.into_stream())
            .await;
        Ok(served?)
    })
}

async fn serve_api(
    api: ApiServices,
    incoming: Incoming,
    serving: watch::Receiver<bool>,
    shutdown: BoxFuture<'static, ()>,
) -> Result<(), ServeError> {
    let (health_reporter, health) = tonic_health::server::health_reporter();
    let serves = *serving.borrow();
    tell_health(&health_reporter, serves).await;

    let reflection = || {
        tonic_reflection::server::Builder::configure()
            .register_encoded_file_descriptor_set(journey_proto::DESCRIPTORS)
            .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
            .register_encoded_file_descriptor_set(tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET)
            .register_encoded_file_descriptor_set(
                tonic_reflection::pb::v1alpha::FILE_DESCRIPTOR_SET,
            )
    };
    let served = Server::builder()
        .layer(CountCalls)
        .layer(api.layers)
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .max_concurrent_streams(Some(CONNECTION_STREAMS_MAX))
        .initial_stream_window_size(Some(1 << 20))
        .initial_connection_window_size(Some(4 << 20))
        .add_routes(api.routes)
        .add_service(health)
        .add_service(reflection().build_v1()?)
        // Many tools support only the older reflection API.
        .add_service(reflection().build_v1alpha()?)
        .serve_with_incoming_shutdown(incoming.into_stream(), shutdown);
    tokio::select! {
        served = served => Ok(served?),
        never = follow_health(health_reporter, serving) => match never {},
    }
}

/// Updates `grpc.health.v1` whenever the node starts or stops serving.
async fn follow_health(reporter: HealthReporter, mut serving: watch::Receiver<bool>) -> Infallible {
    loop {
        next_change(&mut serving).await;
        let serves = *serving.borrow_and_update();
        tell_health(&reporter, serves).await;
    }
}

/// Sets the same health status for the node (the empty name) and the listed services.
async fn tell_health(reporter: &HealthReporter, serves: bool) {
    let status = if serves {
        ServingStatus::Serving
    } else {
        ServingStatus::NotServing
    };
    let services = [
        "",
        IngestServiceServer::<IngestApi>::NAME,
        JourneyServiceServer::<JourneyApi>::NAME,
        CustomerServiceServer::<CustomerApi>::NAME,
        WorkerServiceServer::<WorkerApi>::NAME,
        DeadLetterServiceServer::<DeadLetterApi>::NAME,
        QuarantineServiceServer::<QuarantineApi>::NAME,
        ClusterServiceServer::<ClusterApi>::NAME,
        AccessServiceServer::<AccessApi>::NAME,
        AtlasServiceServer::<AtlasApi>::NAME,
        AudienceServiceServer::<AudienceApi>::NAME,
        ForecastServiceServer::<ForecastApi>::NAME,
        AuditServiceServer::<AuditApi>::NAME,
        ArchiveServiceServer::<ArchiveApi>::NAME,
        BackupServiceServer::<BackupApi>::NAME,
        DiagnosticsServiceServer::<DiagnosticsApi>::NAME,
        DiscoveryServiceServer::<DiscoveryApi>::NAME,
        DocumentServiceServer::<DocumentApi>::NAME,
        DraftServiceServer::<DraftApi>::NAME,
        WorkspaceServiceServer::<WorkspaceApi>::NAME,
        MessageServiceServer::<MessageApi>::NAME,
        OperationServiceServer::<OperationApi>::NAME,
        DecisionServiceServer::<DecisionApi>::NAME,
        CareServiceServer::<CareApi>::NAME,
        ContactServiceServer::<ContactApi>::NAME,
        IdentityServiceServer::<IdentityApi>::NAME,
        OwnViewServiceServer::<PrivacyPageApi>::NAME,
        ProducerServiceServer::<ProducerApi>::NAME,
        ReceivedEventServiceServer::<ReceivedEventApi>::NAME,
        SourceServiceServer::<SourceApi>::NAME,
        StreamServiceServer::<StreamApi>::NAME,
        SuppressionServiceServer::<SuppressionApi>::NAME,
    ];
    for service in services {
        reporter.set_service_status(service, status).await;
    }
}

pub(crate) fn services(node: &Arc<Node>, inbox: Option<Arc<Inbox>>) -> Routes {
    let node = || Arc::clone(node);
    Routes::default()
        .add_service(DecisionServiceServer::new(DecisionApi(node())))
        .add_service(CareServiceServer::new(CareApi(node())))
        .add_service(ContactServiceServer::new(ContactApi(node())))
        .add_service(
            NodeServiceServer::new(InternalApi(node()))
                .max_decoding_message_size(REQUEST_SIZE_BYTES_MAX),
        )
        .add_service(
            ProducerServiceServer::new(ProducerApi(node()))
                .max_decoding_message_size(REQUEST_SIZE_BYTES_MAX),
        )
        .add_service(MessageServiceServer::new(MessageApi {
            node: node(),
            inbox,
        }))
        .add_service(ReceivedEventServiceServer::new(ReceivedEventApi(node())))
        .add_service(ReportServiceServer::new(ReportApi(node())))
        .add_service(SlotMovesServer::new(SlotMovesApi(node())))
        .add_service(SourceServiceServer::new(SourceApi(node())))
        .add_service(StreamServiceServer::new(StreamApi(node())))
        .add_service(
            PartitionHistoryServer::new(ArchiveApi(node()))
                .max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX),
        )
        .add_service(PartitionStreamsServer::new(StreamApi(node())))
        .add_service(SuppressionServiceServer::new(SuppressionApi(node())))
        .add_service(
            IngestServiceServer::new(IngestApi::new(node()))
                .max_decoding_message_size(REQUEST_SIZE_BYTES_MAX),
        )
        .add_service(
            JourneyServiceServer::new(JourneyApi::new(node()))
                .max_decoding_message_size(REQUEST_SIZE_BYTES_MAX),
        )
        .add_service(CustomerServiceServer::new(CustomerApi::new(node())))
        .add_service(
            WorkerServiceServer::new(WorkerApi::new(node()))
                .max_decoding_message_size(REQUEST_SIZE_BYTES_MAX),
        )
        .add_service(DeadLetterServiceServer::new(DeadLetterApi::new(node())))
        .add_service(QuarantineServiceServer::new(QuarantineApi::new(node())))
        .add_service(ClusterServiceServer::new(ClusterApi::new(node())))
        .add_service(AccessServiceServer::new(AccessApi::new(node())))
        .add_service(ArchiveServiceServer::new(ArchiveApi(node())))
        .add_service(AtlasServiceServer::new(AtlasApi::new(node())))
        .add_service(AudienceServiceServer::new(AudienceApi::new(node())))
        .add_service(ForecastServiceServer::new(ForecastApi::new(node())))
        .add_service(AuditServiceServer::new(AuditApi::new(node())))
        .add_service(BackupServiceServer::new(BackupApi::new(node())))
        .add_service(DiagnosticsServiceServer::new(DiagnosticsApi::new(node())))
        .add_service(DiscoveryServiceServer::new(DiscoveryApi(node())))
        .add_service(DocumentServiceServer::new(DocumentApi(node())))
        .add_service(DraftServiceServer::new(DraftApi(node())))
        .add_service(WorkspaceServiceServer::new(WorkspaceApi::new(node())))
        .add_service(OperationServiceServer::new(OperationApi::new(node())))
        .add_service(
            IdentityServiceServer::new(IdentityApi(node()))
                .max_decoding_message_size(REQUEST_SIZE_BYTES_MAX),
        )
        .add_service(
            OwnViewServiceServer::new(PrivacyPageApi::new(node()))
                .max_decoding_message_size(2 * LINK_SIZE_BYTES_MAX),
        )
}

impl From<ServeError> for NodeError {
    fn from(error: ServeError) -> Self {
        Self::Serve(Box::new(error))
    }
}
