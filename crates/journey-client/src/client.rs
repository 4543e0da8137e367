//! A connection to a node and its unary calls.

use journey_proto::v1 as wire;
use journey_proto::v1::archive_service_client::ArchiveServiceClient;
use journey_proto::v1::atlas_service_client::AtlasServiceClient;
use journey_proto::v1::audit_service_client::AuditServiceClient;
use journey_proto::v1::backup_service_client::BackupServiceClient;
use journey_proto::v1::cluster_service_client::ClusterServiceClient;
use journey_proto::v1::customer_service_client::CustomerServiceClient;
use journey_proto::v1::dead_letter_service_client::DeadLetterServiceClient;
use journey_proto::v1::diagnostics_service_client::DiagnosticsServiceClient;
use journey_proto::v1::ingest_service_client::IngestServiceClient;
use journey_proto::v1::journey_service_client::JourneyServiceClient;
use journey_proto::v1::operation_service_client::OperationServiceClient;
use journey_proto::v1::quarantine_service_client::QuarantineServiceClient;
use journey_proto::v1::worker_service_client::WorkerServiceClient;
use journey_proto::v1::workspace_service_client::WorkspaceServiceClient;
use journey_transport::{CallChannel, Dialer};
use prost::bytes::Bytes;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::metadata::MetadataValue;
use tonic::{Request, Status};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;

use crate::address::{each_of, way_to, with_scheme};
use crate::backup_progress::BackupProgress;
use crate::encoded::EncodedIngest;
use crate::error::{ClientError, root_cause};
use crate::ingest::IngestSession;
use crate::limits::{CALL_MAX, DECODED_SIZE_BYTES_MAX};
use crate::worker::WorkerSession;

/// A client of one node. Cheap to clone: clones share the connection.
#[derive(Debug, Clone)]
pub struct Client {
    channel: CallChannel,
    /// Set if the client accepts partial results.
    missing: Option<partial::MissingPartitions>,
}

#[macro_use]
mod macros;

mod access;
pub(crate) mod analysis;
mod audiences;
mod care;
mod cluster;
mod connectors;
mod contacts;
mod decisions;
mod discovery;
mod documents;
mod drafts;
mod forecasts;
mod identity;
mod images;
mod messages;
pub(crate) mod partial;
mod received_events;
mod reports;
mod sources;
mod stream;
mod suppressions;

impl Client {
    /// Connects to a node at an address such as `http://127.0.0.1:7701` (`http://` is optional);
    /// given a comma-separated list, connects to the first node that responds.
    ///
    /// # Errors
    /// [`ClientError::Address`] if the address is invalid, [`ClientError::Unreachable`] if no node
    /// responds within 5 s.
    ///
    /// # Cancel safety
    /// Safe: nothing is left behind.
    pub async fn connect(addresses: &str) -> Result<Self, ClientError> {
        Self::connect_by(&Dialer::default(), addresses).await
    }

    /// Like [`Self::connect`], with a dialer that provides TLS for addresses such as
    /// `https://node1.example:7701`, and can send a token.
    ///
    /// # Errors
    /// As [`Self::connect`].
    ///
    /// # Cancel safety
    /// Safe: nothing is left behind.
    pub async fn connect_by(dialer: &Dialer, addresses: &str) -> Result<Self, ClientError> {
        let (mut asked, mut last) = (Vec::new(), None);
        for address in each_of(addresses) {
            let (endpoint, dialer) = way_to(address, dialer)?;
            match dialer.connect(&endpoint).await {
                Ok(channel) => {
                    return Ok(Self {
                        channel,
                        missing: None,
                    });
                }
                Err(error) => {
                    asked.push(with_scheme(address));
                    last = Some(root_cause(&error));
                }
            }
        }
        Err(last.map_or_else(
            || ClientError::Address {
                address: addresses.to_owned(),
            },
            |reason| ClientError::Unreachable {
                address: asked.join(", "),
                reason,
            },
        ))
    }

    /// Creates a client for one address. It connects on the first call and reconnects
    /// automatically.
    ///
    /// # Errors
    /// [`ClientError::Address`] if the address is invalid.
    pub fn lazy(address: &str) -> Result<Self, ClientError> {
        Self::lazy_by(&Dialer::default(), address)
    }

    /// Like [`Self::lazy`], with a dialer.
    ///
    /// # Errors
    /// As [`Self::lazy`].
    pub fn lazy_by(dialer: &Dialer, address: &str) -> Result<Self, ClientError> {
        let (endpoint, dialer) = way_to(address, dialer)?;
        let channel = dialer.connect_lazy(&endpoint);
        Ok(Self {
            channel,
            missing: None,
        })
    }

    /// Whether the node reports that it is serving (`grpc.health.v1`).
    ///
    /// # Errors
    /// [`ClientError::Refused`] if the node does not respond.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn is_serving(&self) -> Result<bool, ClientError> {
        let request = HealthCheckRequest {
            service: String::new(),
        };
        let mut health = HealthClient::new(self.channel.clone());
        let answer = health.check(request).await?.into_inner();
        Ok(answer.status() == ServingStatus::Serving)
    }

    fn archive_service(&self) -> ArchiveServiceClient<CallChannel> {
        ArchiveServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn atlas_service(&self) -> AtlasServiceClient<CallChannel> {
        AtlasServiceClient::new(self.channel.clone())
    }

    fn audit_service(&self) -> AuditServiceClient<CallChannel> {
        AuditServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn ingest_service(&self) -> IngestServiceClient<CallChannel> {
        IngestServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn journey_service(&self) -> JourneyServiceClient<CallChannel> {
        JourneyServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn operation_service(&self) -> OperationServiceClient<CallChannel> {
        OperationServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn workspace_service(&self) -> WorkspaceServiceClient<CallChannel> {
        WorkspaceServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn backup_service(&self) -> BackupServiceClient<CallChannel> {
        BackupServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn cluster_service(&self) -> ClusterServiceClient<CallChannel> {
        ClusterServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn customer_service(&self) -> CustomerServiceClient<CallChannel> {
        CustomerServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn diagnostics_service(&self) -> DiagnosticsServiceClient<CallChannel> {
        DiagnosticsServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn dead_letter_service(&self) -> DeadLetterServiceClient<CallChannel> {
        DeadLetterServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn quarantine_service(&self) -> QuarantineServiceClient<CallChannel> {
        QuarantineServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn worker_service(&self) -> WorkerServiceClient<CallChannel> {
        WorkerServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Returns the range of events that the archive covers.
        describe_archive, archive_service, DescribeArchiveRequest => DescribeArchiveResponse
    );
    unary!(
        /// Reads one page of a partition's archived events.
        read_archive, archive_service, ReadArchiveRequest => ReadArchiveResponse
    );
    unary!(
        /// Lists one page of the audit log.
        list_audit, audit_service, ListAuditRequest => ListAuditResponse
    );
    unary!(
        /// Approves documents, so that another user can publish them.
        approve_journeys, journey_service, ApproveJourneysRequest => ApproveJourneysResponse
    );
    unary!(
        /// Sends one batch of events and waits until it is durable.
        ingest, ingest_service, IngestRequest => IngestResponse
    );
    unary!(
        /// Validates documents without publishing them.
        check_journeys, journey_service, CheckJourneysRequest => CheckJourneysResponse
    );
    unary!(
        /// Publishes documents atomically.
        publish_journeys, journey_service, PublishJourneysRequest => PublishJourneysResponse
    );
    unary!(
        /// Waits until a published revision is active on every partition.
        await_revision, journey_service, AwaitRevisionRequest => AwaitRevisionResponse
    );
    totals!(
        /// Lists journeys, one page.
        list_journeys, journey_service, ListJourneysRequest => ListJourneysResponse
    );
    unary!(
        /// Sets a global variable.
        set_context, journey_service, SetContextRequest => ContextFact
    );
    unary!(
        /// Lists global variables.
        list_context, journey_service, ListContextRequest => ListContextResponse
    );
    totals!(
        /// Reads the atlas, one page.
        get_atlas, atlas_service, GetAtlasRequest => Atlas
    );
    totals!(
        /// Compares a touchpoint map with the journeys that it links to.
        get_touchpoint_map, atlas_service, GetTouchpointMapRequest => TouchpointMap
    );
    totals!(
        /// Lists segments, one page.
        list_segments, journey_service, ListSegmentsRequest => ListSegmentsResponse
    );
    unary!(
        /// Lists published documents, one page.
        list_documents, journey_service, ListDocumentsRequest => ListDocumentsResponse
    );
    unary!(
        /// Returns the source text of one document.
        get_document, journey_service, GetDocumentRequest => GetDocumentResponse
    );
    totals!(
        /// Lists skip reasons, over all journeys.
        list_obstacles, journey_service, ListObstaclesRequest => ListObstaclesResponse
    );
    totals!(
        /// Reads one journey.
        get_journey, journey_service, GetJourneyRequest => GetJourneyResponse
    );
    totals!(
        /// Reads the counts of one journey.
        get_journey_counts, journey_service, GetJourneyCountsRequest => GetJourneyCountsResponse
    );
    totals!(
        /// Returns the experiment results of one journey.
        get_journey_results, journey_service, GetJourneyResultsRequest => GetJourneyResultsResponse
    );
    unary!(
        /// Enrolls customers in a journey, and returns one result per customer.
        enroll, journey_service, EnrollRequest => EnrollResponse
    );
    totals!(
        /// Returns whether a journey is paused or stopped, and how many customers are in it.
        get_journey_control, journey_service, GetJourneyControlRequest => JourneyControl
    );
    unary!(
        /// Pauses a journey. Safe to repeat.
        pause_journey, journey_service, ControlJourneyRequest => ControlJourneyResponse
    );
    unary!(
        /// Resumes a journey and reopens it for entries. Safe to repeat.
        resume_journey, journey_service, ControlJourneyRequest => ControlJourneyResponse
    );
    unary!(
        /// Closes a journey to new entries, and optionally ends its running instances.
        stop_journey, journey_service, StopJourneyRequest => ControlJourneyResponse
    );
    unary!(
        /// Retries the current step of one page of parked instances. Safe to repeat.
        retry_journey, journey_service, RetryJourneyRequest => RetryJourneyResponse
    );
    unary!(
        /// Reads one customer.
        get_customer, customer_service, GetCustomerRequest => GetCustomerResponse
    );
    unary!(
        /// Lists customers, one page.
        list_customers, customer_service, ListCustomersRequest => ListCustomersResponse
    );
    unary!(
        /// Finds customers by email address, phone number or identifier.
        find_customers, customer_service, FindCustomersRequest => FindCustomersResponse
    );
    unary!(
        /// Scans for customers by name or condition, one page.
        search_customers, customer_service, SearchCustomersRequest => SearchCustomersResponse
    );
    unary!(
        /// Lists the running instances of one customer.
        list_instances, customer_service, ListInstancesRequest => ListInstancesResponse
    );
    unary!(
        /// Returns a customer's timeline: the latest entries, or one page.
        get_timeline, customer_service, GetTimelineRequest => GetTimelineResponse
    );
    unary!(
        /// Explains a customer's status in journeys.
        explain_customer, customer_service, ExplainCustomerRequest => ExplainCustomerResponse
    );

    unary!(
        /// Returns a node's diagnostics for operators.
        diagnose, diagnostics_service, DiagnoseRequest => DiagnoseResponse
    );
    unary!(
        /// Sets a node's log level. Safe to repeat.
        set_log_level, diagnostics_service, SetLogLevelRequest => SetLogLevelResponse
    );
    unary!(
        /// Tests a connector of the node. A repeat sends the test message again.
        test_connector, diagnostics_service, TestConnectorRequest => TestConnectorResponse
    );

    unary!(
        /// Previews the effect of an operation on one page of customers. Changes nothing.
        preview_operation, operation_service, PreviewOperationRequest => OperationEffect
    );
    unary!(
        /// Starts a bulk operation on customers. Without an `id`, a retry starts a second one.
        start_operation, operation_service, StartOperationRequest => StartOperationResponse
    );
    unary!(
        /// Previews the changes of a publish and their effect on one page of enrolled customers.
        plan_edit, operation_service, PlanEditRequest => PlanEditResponse
    );
    unary!(
        /// Publishes as an operation that can be reverted.
        publish_edit, operation_service, PublishEditRequest => PublishEditResponse
    );
    totals!(
        /// Lists the retained operations, newest first.
        list_operations, operation_service, ListOperationsRequest => ListOperationsResponse
    );
    unary!(
        /// Cancels an operation for the customers that it has not reached yet. Safe to repeat.
        cancel_operation, operation_service, CancelOperationRequest => Operation
    );
    totals!(
        /// Lists workspaces with their usage and quotas.
        list_workspaces, workspace_service, ListWorkspacesRequest => ListWorkspacesResponse
    );
    unary!(
        /// Sets the quota of a workspace. Safe to repeat.
        set_quota, workspace_service, SetQuotaRequest => Quota
    );
    unary!(
        /// Counts one page of the customers that the retention rules would expire.
        preview_retention, workspace_service, PreviewRetentionRequest => PreviewRetentionResponse
    );
    unary!(
        /// Starts to delete a workspace with all its data.
        delete_workspace, workspace_service, DeleteWorkspaceRequest => WorkspaceDeletion
    );
    unary!(
        /// Returns the progress of the latest deletion of a workspace.
        get_workspace_deletion, workspace_service, GetWorkspaceDeletionRequest => WorkspaceDeletion
    );
    unary!(
        /// Lists the backups in a storage location.
        list_backups, backup_service, ListBackupsRequest => ListBackupsResponse
    );
    unary!(
        /// Counts one page of the effects that are due in a held cluster, and optionally skips the
        /// possible duplicates. Safe to repeat.
        review_restore, backup_service, ReviewRestoreRequest => ReviewRestoreResponse
    );
    unary!(
        /// Ends the hold of a restored cluster. Safe to repeat.
        release_restore, backup_service, ReleaseRestoreRequest => ReleaseRestoreResponse
    );

    /// Creates a backup. The stream reports progress, and its last message describes the backup.
    /// The call has no deadline, because its duration depends on the amount of data.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the node's reason and details.
    ///
    /// # Cancel safety
    /// Dropping the stream before its end cancels the backup.
    pub async fn create_backup(
        &self,
        request: wire::CreateBackupRequest,
    ) -> Result<BackupProgress, ClientError> {
        let answer = self.backup_service().create_backup(request).await?;
        Ok(BackupProgress::of(answer.into_inner()))
    }

    unary!(
        /// Lists dead letters, one page.
        list_dead_letters, dead_letter_service, ListSetAsideRequest => ListDeadLettersResponse
    );
    unary!(
        /// Reads one dead letter with all attempts.
        get_dead_letter, dead_letter_service, GetDeadLetterRequest => GetDeadLetterResponse
    );
    unary!(
        /// Dispatches dead letters again.
        replay_dead_letters, dead_letter_service,
        SetAsideRequest => SetAsideReport
    );
    unary!(
        /// Discards dead letters.
        discard_dead_letters, dead_letter_service,
        SetAsideRequest => SetAsideReport
    );
    unary!(
        /// Lists quarantined commands, one page, and parked customers.
        list_quarantined, quarantine_service, ListSetAsideRequest => ListQuarantinedResponse
    );
    unary!(
        /// Reads one quarantined command with its event.
        get_quarantined, quarantine_service, GetQuarantinedRequest => GetQuarantinedResponse
    );
    unary!(
        /// Ingests quarantined events again.
        replay_quarantined, quarantine_service,
        SetAsideRequest => SetAsideReport
    );
    unary!(
        /// Discards quarantined commands.
        discard_quarantined, quarantine_service,
        SetAsideRequest => SetAsideReport
    );
    unary!(
        /// Resumes processing for a parked customer.
        release_customer, quarantine_service, ReleaseCustomerRequest => ReleaseCustomerResponse
    );

    unary!(
        /// Records outcomes outside of a worker stream.
        settle, worker_service, SettleRequest => SettleResponse
    );
    unary!(
        /// Checks whether a dispatch is still valid.
        confirm, worker_service, ConfirmRequest => ConfirmResponse
    );

    /// Like [`Client::ingest`], with an already encoded `IngestRequest`.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the node's reason and details.
    ///
    /// # Cancel safety
    /// Dropping the future discards the response; the call may have taken effect.
    pub async fn ingest_encoded(
        &self,
        request: Bytes,
    ) -> Result<wire::IngestResponse, ClientError> {
        let channel = self.channel.clone();
        let mut grpc = Grpc::new(channel).max_decoding_message_size(DECODED_SIZE_BYTES_MAX);
        let unavailable = |error| Status::unavailable(format!("the node was not ready: {error}"));
        grpc.ready().await.map_err(unavailable)?;
        let codec = EncodedIngest {
            size_bytes: request.len(),
        };
        let path = PathAndQuery::from_static(INGEST_PATH);
        let answer = grpc.unary(bounded(request), path, codec).await?;
        Ok(answer.into_inner())
    }

    /// Like [`Client::ingest`], but preserves order after failures. With `is_direct`, the node does
    /// not forward events: it returns `NOT_LEADER` and the leader's address instead.
    pub(crate) async fn ingest_at(
        &self,
        request: wire::IngestRequest,
        is_direct: bool,
    ) -> Result<wire::IngestResponse, ClientError> {
        let mut request = bounded(request);
        let metadata = request.metadata_mut();
        metadata.insert(IN_ORDER, MetadataValue::from_static("1"));
        if is_direct {
            metadata.insert(DIRECT, MetadataValue::from_static("2"));
        }
        Ok(self.ingest_service().ingest(request).await?.into_inner())
    }

    /// Opens an ingest stream.
    ///
    /// # Errors
    /// [`ClientError::Refused`] when the node does not accept the stream.
    ///
    /// # Cancel safety
    /// Safe: nothing was sent.
    pub async fn ingest_stream(&self) -> Result<IngestSession, ClientError> {
        IngestSession::open(self.ingest_service()).await
    }

    /// Subscribes to effects.
    ///
    /// # Errors
    /// [`ClientError::Refused`] if the node rejects the subscription.
    ///
    /// # Cancel safety
    /// Safe: effects claimed for the abandoned stream are offered again after their `until`.
    pub async fn work(&self, subscribe: wire::Subscribe) -> Result<WorkerSession, ClientError> {
        WorkerSession::open(self.worker_service(), subscribe).await
    }
}

/// The gRPC path of [`Client::ingest`].
const INGEST_PATH: &str = "/journey.v1.IngestService/Ingest";
/// Request metadata: not to be forwarded. The value 2 means that the client routes by slot ranges.
const DIRECT: &str = "journey-hop";
/// Request metadata: after a transient failure, reject the later events of the same partition.
const IN_ORDER: &str = "journey-in-order";

/// Creates a request with a deadline, which is propagated to the node.
fn bounded<M>(message: M) -> Request<M> {
    let mut request = Request::new(message);
    request.set_timeout(CALL_MAX);
    request
}
