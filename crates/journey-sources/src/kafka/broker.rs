//! One connection to a broker, and the three questions that a reader has.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use rskafka::client::{Credentials, SaslConfig};
use rskafka::messenger::{Messenger, RequestError};
use rskafka::protocol::error::Error as Refusal;
use rskafka::protocol::messages::{
    FetchRequest, FetchRequestPartition, FetchRequestTopic, FetchResponsePartition, IsolationLevel,
    ListOffsetsRequest, ListOffsetsRequestPartition, ListOffsetsRequestTopic, MetadataRequest,
    MetadataRequestTopic, NORMAL_CONSUMER,
};
use rskafka::protocol::primitives::{Boolean, Int32, Int64, String_};
use tokio::io::{AsyncRead, AsyncWrite, BufStream};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::error::SourceError;
use crate::limits::{CONNECT_MAX, KAFKA_ANSWER_SIZE_BYTES_MAX};
use crate::options::{Connection, Sasl, address_of};

/// What no reader of this version of the protocol is given.
const ZSTD: &str =
    "the topic is compressed with zstd, which is not supported; use gzip, snappy or lz4";

/// The partitions of a topic by the host and port of their leader.
pub(super) type Layout = BTreeMap<(String, u16), Vec<u64>>;

/// An end of a partition.
#[derive(Debug, Clone, Copy)]
pub(super) enum End {
    Earliest,
    /// Of what is committed.
    Latest,
}

trait Socket: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Socket for T {}

pub(super) struct Broker {
    address: String,
    messenger: Messenger<BufStream<Box<dyn Socket>>>,
}

impl Broker {
    /// The first of the configured ones that lets us in.
    pub(super) async fn any_of(connection: &Connection, sasl: Sasl) -> Result<Self, SourceError> {
        let mut failures = Vec::new();
        for server in &connection.servers {
            match Self::connect(server, connection, sasl).await {
                Ok(broker) => return Ok(broker),
                Err(failure) => failures.push(failure.to_string()),
            }
        }
        Err(SourceError::Failed(failures.join("; ")))
    }

    pub(super) async fn connect(
        server: &(String, u16),
        connection: &Connection,
        sasl: Sasl,
    ) -> Result<Self, SourceError> {
        let address = address_of(server);
        let attempt = format!("connecting to {address}");
        let failed = |error: &dyn Error| SourceError::of(&attempt, error);
        let connecting = async {
            let socket = TcpStream::connect((server.0.as_str(), server.1)).await;
            let socket = socket.map_err(|error| failed(&error))?;
            socket.set_nodelay(true).map_err(|error| failed(&error))?;
            let socket: Box<dyn Socket> = match &connection.tls {
                None => Box::new(socket),
                Some(tls) => {
                    let name = ServerName::try_from(server.0.clone());
                    let name = name.map_err(|error| failed(&error))?;
                    let secured = TlsConnector::from(Arc::clone(tls)).connect(name, socket);
                    let attempt = format!("{attempt} with TLS");
                    Box::new(secured.await.map_err(|it| SourceError::of(&attempt, &it))?)
                }
            };
            let socket = BufStream::new(socket);
            let mut messenger =
                Messenger::new(socket, KAFKA_ANSWER_SIZE_BYTES_MAX, "journeyd".into());
            if messenger.sync_versions().await.is_err() {
                let problem =
                    "does not answer as a broker; are the port, `tls` and `cert-file` right?";
                return Err(SourceError::Failed(format!("{address} {problem}")));
            }
            if let Some(login) = login(connection, sasl) {
                let attempt = format!("logging in at {address}");
                let logged_in = messenger.do_sasl(login).await;
                logged_in.map_err(|error| SourceError::of(&attempt, &error))?;
            }
            Ok(messenger)
        };
        let connected = timeout(CONNECT_MAX, connecting).await;
        let messenger = connected.map_err(|late| failed(&late))??;
        Ok(Self { address, messenger })
    }

    pub(super) async fn layout(&self, topic: &str) -> Result<Layout, SourceError> {
        let name = String_(topic.to_owned());
        let request = MetadataRequest {
            topics: Some(vec![MetadataRequestTopic { name }]),
            allow_auto_topic_creation: Some(Boolean(false)),
        };
        let answer = self.messenger.request(request).await;
        let answer = answer.map_err(|error| self.failed(&error))?;
        let mut layout = Layout::new();
        for found in &answer.topics {
            if let Some(refusal) = found.error {
                return Err(refused(topic, None, refusal));
            }
            for partition in &found.partitions {
                let source_partition = u64::from(partition.partition_index.0.unsigned_abs());
                let mut brokers = answer.brokers.iter();
                let leader = brokers.find(|it| it.node_id.0 == partition.leader_id.0);
                let server = leader.and_then(|it| {
                    let port = u16::try_from(it.port.0).ok()?;
                    Some((it.host.0.clone(), port))
                });
                let none = || refused(topic, Some(source_partition), Refusal::LeaderNotAvailable);
                layout
                    .entry(server.ok_or_else(none)?)
                    .or_default()
                    .push(source_partition);
            }
        }
        if layout.is_empty() {
            return Err(refused(topic, None, Refusal::UnknownTopicOrPartition));
        }
        layout.values_mut().for_each(|led| led.sort_unstable());
        Ok(layout)
    }

    /// One offset for each partition, in their order.
    pub(super) async fn offsets(
        &self,
        topic: &str,
        partitions: &[u64],
        end: End,
    ) -> Result<Vec<u64>, SourceError> {
        let asked = partitions.iter().map(|it| ListOffsetsRequestPartition {
            partition_index: int32(*it),
            timestamp: Int64(match end {
                End::Earliest => -2,
                End::Latest => -1,
            }),
            max_num_offsets: Some(Int32(1)),
        });
        let request = ListOffsetsRequest {
            replica_id: NORMAL_CONSUMER,
            isolation_level: Some(IsolationLevel::ReadCommitted),
            topics: vec![ListOffsetsRequestTopic {
                name: String_(topic.to_owned()),
                partitions: asked.collect(),
            }],
        };
        let answer = self.messenger.request(request).await;
        let answer = answer.map_err(|error| self.failed(&error))?;
        let offset_of = |partition: &u64| {
            let mut answers = answer.topics.iter().flat_map(|it| &it.partitions);
            let found = answers.find(|it| it.partition_index.0 == int32(*partition).0);
            let refusal = found.and_then(|it| it.error_code);
            let offset = found.and_then(|it| u64::try_from(it.offset.as_ref()?.0).ok());
            offset.filter(|_| refusal.is_none()).ok_or_else(|| {
                let refusal = refusal.unwrap_or(Refusal::OffsetNotAvailable);
                refused(topic, Some(*partition), refusal)
            })
        };
        partitions.iter().map(offset_of).collect()
    }

    /// Batches of partitions from an offset each, about so many bytes in all; where there are none
    /// it waits so long for some.
    pub(super) async fn fetch(
        &self,
        topic: &str,
        wanted: &[(u64, u64)],
        size_bytes: usize,
        wait: Option<Duration>,
    ) -> Result<BTreeMap<u64, FetchResponsePartition>, SourceError> {
        let asked = wanted
            .iter()
            .map(|(partition, offset)| FetchRequestPartition {
                partition: int32(*partition),
                fetch_offset: Int64(i64::try_from(*offset).unwrap_or(i64::MAX)),
                partition_max_bytes: int32(size_bytes),
            });
        let request = FetchRequest {
            replica_id: NORMAL_CONSUMER,
            max_wait_ms: int32(wait.unwrap_or_default().as_millis()),
            min_bytes: Int32(1),
            max_bytes: Some(int32(size_bytes)),
            isolation_level: Some(IsolationLevel::ReadCommitted),
            topics: vec![FetchRequestTopic {
                topic: String_(topic.to_owned()),
                partitions: asked.collect(),
            }],
        };
        let answer = self.messenger.request(request).await;
        let answer = answer.map_err(|error| self.failed(&error))?;
        let partitions = answer.responses.into_iter().flat_map(|it| it.partitions);
        let by_source_partition =
            partitions.map(|it| (u64::from(it.partition_index.0.unsigned_abs()), it));
        Ok(by_source_partition.collect())
    }

    fn failed(&self, error: &RequestError) -> SourceError {
        if matches!(error, RequestError::Poisoned(_) | RequestError::IO(_)) {
            let problem = "has closed the connection: it is down, or requires a login";
            return SourceError::Failed(format!("{} {problem}", self.address));
        }
        if error.to_string().contains("Unimplemented compression") {
            return SourceError::Failed(ZSTD.to_owned());
        }
        SourceError::of(&format!("asking {}", self.address), error)
    }
}

/// A broker's refusal in words.
pub(super) fn refused(topic: &str, partition: Option<u64>, refusal: Refusal) -> SourceError {
    let which = match partition {
        Some(partition) => format!("partition {partition} of topic {topic}"),
        None => format!("topic {topic}"),
    };
    SourceError::Failed(if refusal == Refusal::UnknownTopicOrPartition {
        format!("the brokers have no {which}")
    } else if refusal == Refusal::UnsupportedCompressionType {
        ZSTD.to_owned()
    } else {
        format!("{which} cannot be read: {refusal}")
    })
}

fn login(connection: &Connection, sasl: Sasl) -> Option<SaslConfig> {
    let (user, password) = (connection.user.clone()?, connection.password.clone()?);
    let credentials = Credentials::new(user, password.0);
    Some(match sasl {
        Sasl::Plain => SaslConfig::Plain(credentials),
        Sasl::ScramSha256 => SaslConfig::ScramSha256(credentials),
        Sasl::ScramSha512 => SaslConfig::ScramSha512(credentials),
    })
}

fn int32(number: impl TryInto<i32>) -> Int32 {
    Int32(number.try_into().unwrap_or(i32::MAX))
}
