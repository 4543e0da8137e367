//! Kafka's request framing, version negotiation and SASL login on one socket.

use std::error::Error;
use std::ops::RangeInclusive;

use bytes::Bytes;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::api_versions_response::ApiVersion;
use kafka_protocol::messages::{
    self, ApiKey, ApiVersionsRequest, RequestHeader, ResponseHeader, SaslAuthenticateRequest,
    SaslHandshakeRequest,
};
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion};
use rsasl::prelude::{Mechname, SASLClient, SASLConfig};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

use crate::limits::KAFKA_RESPONSE_SIZE_BYTES_MAX;
use crate::options::Sasl;

/// A [`std::io::Error`] if the connection is lost, and a protocol error otherwise.
pub(super) type WireError = Box<dyn Error + Send + Sync>;

pub(super) trait Socket: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Socket for T {}

/// A request and the type of its response. The library's own trait requires its `broker` feature,
/// which doubles the code to compile.
pub(super) trait Request: Encodable + HeaderVersion {
    const KEY: i16;
    type Response: Decodable + HeaderVersion;
}

macro_rules! requests {
    ($($key:ident: $request:ident => $response:ident,)*) => {$(
        impl Request for messages::$request {
            const KEY: i16 = ApiKey::$key as i16;
            type Response = messages::$response;
        }
    )*};
}

requests! {
    ApiVersions: ApiVersionsRequest => ApiVersionsResponse,
    Fetch: FetchRequest => FetchResponse,
    ListOffsets: ListOffsetsRequest => ListOffsetsResponse,
    Metadata: MetadataRequest => MetadataResponse,
    SaslAuthenticate: SaslAuthenticateRequest => SaslAuthenticateResponse,
    SaslHandshake: SaslHandshakeRequest => SaslHandshakeResponse,
}

/// Sends one request at a time. It must be dropped after an error or a cancelled request.
pub(super) struct Wire {
    socket: Box<dyn Socket>,
    correlation_id: i32,
    supported: Vec<ApiVersion>,
}

impl Wire {
    /// Asks the broker for its API versions.
    pub(super) async fn open(socket: Box<dyn Socket>) -> Result<Self, WireError> {
        let mut wire = Self {
            socket,
            correlation_id: 0,
            supported: Vec::new(),
        };
        let response = wire.exchange(&ApiVersionsRequest::default(), 0).await?;
        if let Some(error) = ResponseError::try_from_code(response.error_code) {
            return Err(error.into());
        }
        wire.supported = response.api_keys;
        Ok(wire)
    }

    /// Sends the request in the highest of `versions` that the broker supports.
    pub(super) async fn request<R: Request>(
        &mut self,
        request: &R,
        versions: RangeInclusive<i16>,
    ) -> Result<R::Response, WireError> {
        let supported = self.supported.iter().find(|it| it.api_key == R::KEY);
        let version = supported.and_then(|it| {
            let mut shared = versions.clone().rev();
            shared.find(|version| (it.min_version..=it.max_version).contains(version))
        });
        let version = version.ok_or_else(|| {
            let (key, first, last) = (R::KEY, versions.start(), versions.end());
            format!("the broker supports none of the versions {first} to {last} of Kafka API {key}")
        })?;
        self.exchange(request, version).await
    }

    pub(super) async fn log_in(
        &mut self,
        sasl: Sasl,
        user: &str,
        password: &str,
    ) -> Result<(), WireError> {
        let mechanism = match sasl {
            Sasl::Plain => "PLAIN",
            Sasl::ScramSha256 => "SCRAM-SHA-256",
            Sasl::ScramSha512 => "SCRAM-SHA-512",
        };
        let handshake = SaslHandshakeRequest::default().with_mechanism(mechanism.into());
        let response = self.exchange(&handshake, 1).await?;
        if let Some(error) = ResponseError::try_from_code(response.error_code) {
            let offered: Vec<&str> = response.mechanisms.iter().map(|it| it.as_str()).collect();
            let offered = offered.join(", ");
            return Err(format!("{error}; set `sasl` to a mechanism in [{offered}]").into());
        }
        let config = SASLConfig::with_credentials(None, user.to_owned(), password.to_owned())?;
        let mechanism = Mechname::parse(mechanism.as_bytes())?;
        let mut session = SASLClient::new(config).start_suggested(&[mechanism])?;
        let mut challenge: Option<Bytes> = None;
        loop {
            let mut message = Vec::new();
            let state = session.step(challenge.as_deref(), &mut message)?;
            if state.has_sent_message() {
                let request = SaslAuthenticateRequest::default().with_auth_bytes(message.into());
                let response = self.exchange(&request, 0).await?;
                if let Some(error) = ResponseError::try_from_code(response.error_code) {
                    return Err(format!("{error}; check `user` and the password").into());
                }
                challenge = Some(response.auth_bytes);
            }
            if state.is_finished() {
                return Ok(());
            }
        }
    }

    async fn exchange<R: Request>(
        &mut self,
        request: &R,
        version: i16,
    ) -> Result<R::Response, WireError> {
        self.correlation_id = self.correlation_id.wrapping_add(1);
        let header = RequestHeader::default()
            .with_request_api_key(R::KEY)
            .with_request_api_version(version)
            .with_correlation_id(self.correlation_id)
            .with_client_id(Some("journeyd".into()));
        let mut frame = vec![0; size_of::<u32>()];
        header.encode(&mut frame, R::header_version(version))?;
        request.encode(&mut frame, version)?;
        let size_bytes = u32::try_from(frame.len() - size_of::<u32>())?;
        frame[..size_of::<u32>()].copy_from_slice(&size_bytes.to_be_bytes());
        self.socket.write_all(&frame).await?;
        self.socket.flush().await?;
        let mut frame = self.read_frame().await?;
        let header = ResponseHeader::decode(&mut frame, R::Response::header_version(version))?;
        if header.correlation_id != self.correlation_id {
            return Err("the response belongs to another request".into());
        }
        Ok(R::Response::decode(&mut frame, version)?)
    }

    async fn read_frame(&mut self) -> Result<Bytes, WireError> {
        let size_bytes = usize::try_from(self.socket.read_u32().await?)?;
        if size_bytes > KAFKA_RESPONSE_SIZE_BYTES_MAX {
            let limit = KAFKA_RESPONSE_SIZE_BYTES_MAX;
            return Err(
                format!("the response has {size_bytes} bytes; the limit is {limit}").into(),
            );
        }
        let mut frame = vec![0; size_bytes];
        self.socket.read_exact(&mut frame).await?;
        Ok(frame.into())
    }
}
