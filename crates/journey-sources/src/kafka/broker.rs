//! One connection to a broker, and the three questions that a reader has.

use std::collections::BTreeMap;
use std::error::Error;
use std::io;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use kafka_protocol::ResponseError;
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::fetch_response::PartitionData;
use kafka_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::{
    BrokerId, FetchRequest, ListOffsetsRequest, MetadataRequest, TopicName,
};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use super::wire::{Request, Socket, Wire};
use crate::error::SourceError;
use crate::limits::CONNECT_MAX;
use crate::options::{Connection, Sasl, address_of};

/// The request versions in use. Each range starts at Kafka 0.11, which introduced transactions.
const METADATA_VERSIONS: RangeInclusive<i16> = 4..=4;
const LIST_OFFSETS_VERSIONS: RangeInclusive<i16> = 2..=3;
/// Brokers send zstd batches only from version 10 on.
const FETCH_VERSIONS: RangeInclusive<i16> = 4..=10;
/// The isolation level `read_committed`.
const READ_COMMITTED: i8 = 1;
/// The replica ID of a client that is not a broker.
const CONSUMER: BrokerId = BrokerId(-1);

/// The partitions of a topic by the host and port of their leader.
pub(super) type Layout = BTreeMap<(String, u16), Vec<u64>>;

/// An end of a partition.
#[derive(Debug, Clone, Copy)]
pub(super) enum End {
    Earliest,
    /// Of what is committed.
    Latest,
}

pub(super) struct Broker {
    address: String,
    wire: Wire,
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
            let Ok(mut wire) = Wire::open(socket).await else {
                let problem =
                    "does not answer as a broker; are the port, `tls` and `cert-file` right?";
                return Err(SourceError::Failed(format!("{address} {problem}")));
            };
            if let (Some(user), Some(password)) = (&connection.user, &connection.password) {
                let attempt = format!("logging in at {address}");
                let logged_in = wire.log_in(sasl, user, &password.0).await;
                logged_in.map_err(|error| SourceError::of(&attempt, &*error))?;
            }
            Ok(wire)
        };
        let connected = timeout(CONNECT_MAX, connecting).await;
        let wire = connected.map_err(|late| failed(&late))??;
        Ok(Self { address, wire })
    }

    pub(super) async fn layout(&mut self, topic: &str) -> Result<Layout, SourceError> {
        let wanted = MetadataRequestTopic::default().with_name(Some(name_of(topic)));
        let request = MetadataRequest::default()
            .with_topics(Some(vec![wanted]))
            .with_allow_auto_topic_creation(false);
        let answer = self.request(&request, METADATA_VERSIONS).await?;
        let mut layout = Layout::new();
        for found in &answer.topics {
            if let Some(refusal) = ResponseError::try_from_code(found.error_code) {
                return Err(refused(topic, None, refusal));
            }
            for partition in &found.partitions {
                let source_partition = u64::from(partition.partition_index.unsigned_abs());
                let mut brokers = answer.brokers.iter();
                let leader = brokers.find(|it| it.node_id == partition.leader_id);
                let server = leader.and_then(|it| {
                    let port = u16::try_from(it.port).ok()?;
                    Some((it.host.to_string(), port))
                });
                let none = || {
                    refused(
                        topic,
                        Some(source_partition),
                        ResponseError::LeaderNotAvailable,
                    )
                };
                layout
                    .entry(server.ok_or_else(none)?)
                    .or_default()
                    .push(source_partition);
            }
        }
        if layout.is_empty() {
            return Err(refused(topic, None, ResponseError::UnknownTopicOrPartition));
        }
        layout.values_mut().for_each(|led| led.sort_unstable());
        Ok(layout)
    }

    /// One offset for each partition, in their order.
    pub(super) async fn offsets(
        &mut self,
        topic: &str,
        partitions: &[u64],
        end: End,
    ) -> Result<Vec<u64>, SourceError> {
        let asked = partitions.iter().map(|it| {
            ListOffsetsPartition::default()
                .with_partition_index(int32(*it))
                .with_timestamp(match end {
                    End::Earliest => -2,
                    End::Latest => -1,
                })
        });
        let asked = ListOffsetsTopic::default()
            .with_name(name_of(topic))
            .with_partitions(asked.collect());
        let request = ListOffsetsRequest::default()
            .with_replica_id(CONSUMER)
            .with_isolation_level(READ_COMMITTED)
            .with_topics(vec![asked]);
        let answer = self.request(&request, LIST_OFFSETS_VERSIONS).await?;
        let offset_of = |partition: &u64| {
            let mut answers = answer.topics.iter().flat_map(|it| &it.partitions);
            let found = answers.find(|it| it.partition_index == int32(*partition));
            let refusal = found.and_then(|it| ResponseError::try_from_code(it.error_code));
            let offset = found.and_then(|it| u64::try_from(it.offset).ok());
            offset.filter(|_| refusal.is_none()).ok_or_else(|| {
                let refusal = refusal.unwrap_or(ResponseError::OffsetNotAvailable);
                refused(topic, Some(*partition), refusal)
            })
        };
        partitions.iter().map(offset_of).collect()
    }

    /// Batches of partitions from an offset each, about so many bytes in all; where there are none
    /// it waits so long for some.
    pub(super) async fn fetch(
        &mut self,
        topic: &str,
        wanted: &[(u64, u64)],
        size_bytes: usize,
        wait: Option<Duration>,
    ) -> Result<BTreeMap<u64, PartitionData>, SourceError> {
        let asked = wanted.iter().map(|(partition, offset)| {
            FetchPartition::default()
                .with_partition(int32(*partition))
                .with_fetch_offset(i64::try_from(*offset).unwrap_or(i64::MAX))
                .with_partition_max_bytes(int32(size_bytes))
        });
        let asked = FetchTopic::default()
            .with_topic(name_of(topic))
            .with_partitions(asked.collect());
        let request = FetchRequest::default()
            .with_replica_id(CONSUMER)
            .with_max_wait_ms(int32(wait.unwrap_or_default().as_millis()))
            .with_min_bytes(1)
            .with_max_bytes(int32(size_bytes))
            .with_isolation_level(READ_COMMITTED)
            .with_topics(vec![asked]);
        let answer = self.request(&request, FETCH_VERSIONS).await?;
        if let Some(refusal) = ResponseError::try_from_code(answer.error_code) {
            return Err(refused(topic, None, refusal));
        }
        let partitions = answer.responses.into_iter().flat_map(|it| it.partitions);
        let by_source_partition =
            partitions.map(|it| (u64::from(it.partition_index.unsigned_abs()), it));
        Ok(by_source_partition.collect())
    }

    async fn request<R: Request>(
        &mut self,
        request: &R,
        versions: RangeInclusive<i16>,
    ) -> Result<R::Response, SourceError> {
        self.wire.request(request, versions).await.map_err(|error| {
            if error.is::<io::Error>() {
                let problem = "has closed the connection: it is down, or requires a login";
                return SourceError::Failed(format!("{} {problem}", self.address));
            }
            SourceError::of(&format!("asking {}", self.address), &*error)
        })
    }
}

/// A broker's refusal in words.
pub(super) fn refused(topic: &str, partition: Option<u64>, refusal: ResponseError) -> SourceError {
    let which = match partition {
        Some(partition) => format!("partition {partition} of topic {topic}"),
        None => format!("topic {topic}"),
    };
    SourceError::Failed(if refusal == ResponseError::UnknownTopicOrPartition {
        format!("the brokers have no {which}")
    } else {
        format!("{which} cannot be read: {refusal}")
    })
}

fn name_of(topic: &str) -> TopicName {
    TopicName(topic.to_owned().into())
}

fn int32(number: impl TryInto<i32>) -> i32 {
    number.try_into().unwrap_or(i32::MAX)
}
