//! Membership and health calls to other nodes. They are rare, so each has its own connection.

use std::time::Duration;

use journey_archive::ArchiveKind;
use journey_consensus::{GroupId, NewNode};
use journey_proto::internal as wire;
use journey_proto::internal::members_client::MembersClient;
use journey_transport::{CallChannel, Dialer};
use journey_types::StoredFormat;
use tokio::sync::mpsc;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Endpoint;
use tonic::{Code, Request, Status, Streaming};

/// The connection timeout, after which a node counts as unresponsive.
const CONNECT_WAIT_MAX: Duration = Duration::from_secs(1);
/// Interval between keepalive pings. Without them, a backup would wait forever for a frozen node.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
/// Timeout of a keepalive ping. It is long, because one false alarm ends a whole backup.
const KEEPALIVE_ANSWER_MAX: Duration = Duration::from_secs(50);
/// A join is two changes of the metadata, each of which may wait for an election.
const JOIN_WAIT_MAX: Duration = Duration::from_secs(15);
/// Short, because an identity is read from memory and starting nodes wait for it.
const IDENTIFY_WAIT_MAX: Duration = Duration::from_secs(2);
/// A mark is one journal entry, which waits for the partition's commands in flight.
const MARK_WAIT_MAX: Duration = Duration::from_secs(10);
/// A node that drains its leaderships responds within [`DRAINED_WAIT_MAX`].
const DRAIN_LEADERS_WAIT_MAX: Duration = Duration::from_secs(12);
/// A report is read from memory.
const REPORT_WAIT_MAX: Duration = Duration::from_secs(2);
/// A page ends with a whole entry of up to 2 MiB, whose events each name their customer here.
const ARCHIVE_PAGE_SIZE_BYTES_MAX: usize = 32 * 1024 * 1024;

const _: () = assert!(
    DRAINED_WAIT_MAX.as_millis() < DRAIN_LEADERS_WAIT_MAX.as_millis(),
    "whoever gives leaderships away says how far it came"
);

/// Asks the node at `address` to admit this node to its cluster.
///
/// # Errors
/// When the node is unreachable, times out or rejects the call.
pub async fn join(
    dialer: &Dialer,
    address: &str,
    node: &NewNode,
    cluster: u64,
) -> Result<wire::JoinAnswer, Status> {
    let mut client = connect(dialer, address).await?;
    let mut request = Request::new(wire::JoinRequest {
        cluster,
        join_key: node.join_key.to_vec().into(),
        api_address: node.place.api_address.clone(),
        peer_address: node.place.peer_address.clone(),
        zone: node.place.zone.clone(),
        weight: node.place.weight,
        newest_format: StoredFormat::NEWEST.get(),
    });
    request.set_timeout(JOIN_WAIT_MAX);
    Ok(client.join(request).await?.into_inner())
}

/// Exchanges identities with the node at `address`.
///
/// # Errors
/// When the node is unreachable, times out or rejects the call.
pub async fn identify(
    dialer: &Dialer,
    address: &str,
    own: wire::IdentifyRequest,
) -> Result<wire::IdentifyAnswer, Status> {
    let asked = async {
        let mut client = connect(dialer, address).await?;
        match client.identify(own).await {
            Ok(answer) => Ok(answer.into_inner()),
            // An earlier release lacks this call, but its report identifies the member.
            Err(refused) if refused.code() == Code::Unimplemented => {
                let with_replicas = true;
                let report = client.report(wire::ReportRequest { with_replicas }).await?;
                Ok(identity_in_report(address, &report.into_inner()))
            }
            Err(refused) => Err(refused),
        }
    };
    // The timeout covers the whole call, because a failing DNS lookup can be slow too.
    let answer = tokio::time::timeout(IDENTIFY_WAIT_MAX, asked).await;
    answer.unwrap_or_else(|_| {
        let waited = IDENTIFY_WAIT_MAX.as_secs();
        Err(Status::unavailable(format!("no answer in {waited} s")))
    })
}

fn identity_in_report(address: &str, report: &wire::NodeReport) -> wire::IdentifyAnswer {
    let mut replicas = report.replicas.iter();
    let of_metadata = replicas.find(|replica| replica.group == GroupId::METADATA.get());
    wire::IdentifyAnswer {
        cluster: report.cluster,
        node: of_metadata.map(|replica| wire::KnownNode {
            node: report.node,
            metadata_replica: replica.replica,
            peer_address: address.to_owned(),
        }),
        ..wire::IdentifyAnswer::default()
    }
}

/// Fetches the status report of the node at `address`.
///
/// # Errors
/// When the node is unreachable, times out or rejects the call.
pub async fn report(
    dialer: &Dialer,
    address: &str,
    with_replicas: bool,
) -> Result<wire::NodeReport, Status> {
    let mut client = connect(dialer, address).await?;
    let mut request = Request::new(wire::ReportRequest { with_replicas });
    request.set_timeout(REPORT_WAIT_MAX);
    Ok(client.report(request).await?.into_inner())
}

/// Asks a partition's leader to journal a backup's mark. The leader then waits for the requests of
/// the returned sender.
///
/// # Errors
/// When the node is unreachable, times out or cannot journal the mark.
pub async fn write_backup_partition(
    dialer: &Dialer,
    address: &str,
    request: wire::BackUpPartitionRequest,
) -> Result<(BackupRequests, Streaming<wire::BackupPart>), Status> {
    let marked = async {
        let mut client = connect(dialer, address).await?;
        let step = Some(wire::write_backup_request::Step::Mark(request));
        let (requests, later) = mpsc::channel(1);
        let all = tokio_stream::once(wire::WriteBackupRequest { step });
        let all = all.chain(ReceiverStream::new(later));
        let mut parts = client.write_backup_partition(all).await?.into_inner();
        let first = parts.message().await?;
        first.ok_or_else(|| Status::unavailable("the node sent nothing"))?;
        Ok((requests, parts))
    };
    within_mark_wait(marked).await
}

/// The request stream of a `WriteBackupPartition` call.
pub type BackupRequests = mpsc::Sender<wire::WriteBackupRequest>;

/// Streams one of a partition's archives from the node at `address`.
///
/// # Errors
/// When the node is unreachable, times out or rejects the call.
pub async fn fetch_archive(
    dialer: &Dialer,
    address: &str,
    kind: ArchiveKind,
    request: wire::FetchArchiveRequest,
) -> Result<Streaming<wire::ArchivePage>, Status> {
    let asked = async {
        let client = connect(dialer, address).await?;
        let mut client = client.max_decoding_message_size(ARCHIVE_PAGE_SIZE_BYTES_MAX);
        let pages = match kind {
            ArchiveKind::Events => client.fetch_archive(request).await?,
            ArchiveKind::Stream => client.fetch_stream(request).await?,
        };
        Ok(pages.into_inner())
    };
    within_mark_wait(asked).await
}

async fn within_mark_wait<T>(
    answered: impl Future<Output = Result<T, Status>>,
) -> Result<T, Status> {
    let answered = tokio::time::timeout(MARK_WAIT_MAX, answered).await;
    answered.unwrap_or_else(|_| {
        let waited = MARK_WAIT_MAX.as_secs();
        Err(Status::unavailable(format!("no answer in {waited} s")))
    })
}

/// Asks the node at `address` to wait for a mark. The stream returns its replica's hash at the
/// mark.
///
/// # Errors
/// When the node is unreachable, times out or has no such replica.
pub async fn hash_at_mark(
    dialer: &Dialer,
    address: &str,
    request: wire::HashAtMarkRequest,
) -> Result<Streaming<wire::StateHash>, Status> {
    let awaited = async {
        let mut client = connect(dialer, address).await?;
        let mut hashes = client.hash_at_mark(request).await?.into_inner();
        let first = hashes.message().await?;
        first.ok_or_else(|| Status::unavailable("the node sent nothing"))?;
        Ok(hashes)
    };
    within_mark_wait(awaited).await
}

/// Asks the node at `address` to transfer all its leaderships. With `ends`, cancels the drain.
///
/// # Errors
/// When the node is unreachable, times out or rejects the call.
pub async fn drain_leaders(
    dialer: &Dialer,
    address: &str,
    ends: bool,
) -> Result<wire::DrainLeadersAnswer, Status> {
    let mut client = connect(dialer, address).await?;
    let mut request = Request::new(wire::DrainLeadersRequest { ends });
    request.set_timeout(DRAIN_LEADERS_WAIT_MAX);
    Ok(client.drain_leaders(request).await?.into_inner())
}

async fn connect(dialer: &Dialer, address: &str) -> Result<MembersClient<CallChannel>, Status> {
    let endpoint = Endpoint::from_shared(format!("http://{address}"));
    let endpoint = endpoint.map_err(|error| {
        Status::invalid_argument(format!("`{address}` is not an address: {error}"))
    })?;
    let endpoint = endpoint.connect_timeout(CONNECT_WAIT_MAX).tcp_nodelay(true);
    let endpoint = endpoint
        .http2_keep_alive_interval(KEEPALIVE_INTERVAL)
        .keep_alive_timeout(KEEPALIVE_ANSWER_MAX)
        .keep_alive_while_idle(true);
    let channel = dialer.connect(&endpoint).await;
    let channel = channel.map_err(|error| {
        Status::unavailable(format!("no connection to {address}: {}", cause(&error)))
    })?;
    Ok(MembersClient::new(channel))
}

/// The root cause of an error. The outer errors only report that a connection failed.
fn cause(error: &dyn std::error::Error) -> String {
    let mut error = error;
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}

/// How long a drain request waits for all leaderships to be transferred.
pub const DRAINED_WAIT_MAX: Duration = Duration::from_secs(10);
