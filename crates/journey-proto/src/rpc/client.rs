//! The client that each generated client is an alias of.

use std::marker::PhantomData;

use prost::bytes::Bytes;
use tonic::client::{Grpc, GrpcService};
use tonic::codec::CompressionEncoding;
use tonic::codegen::http::uri::{PathAndQuery, Uri};
use tonic::codegen::{Body, StdError};
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{Channel, Endpoint, Error};
use tonic::{GrpcMethod, Request, Response, Status, Streaming};

use super::codec::Codec;
use super::{Decode, Reply, Requests};

/// A client of the service `S` on the connection `T`.
#[derive(Debug, Clone)]
pub struct Client<S, T> {
    grpc: Grpc<T>,
    service: PhantomData<S>,
}

impl<S> Client<S, Channel> {
    /// Connects to an endpoint.
    pub async fn connect<D>(endpoint: D) -> Result<Self, Error>
    where
        D: TryInto<Endpoint>,
        D::Error: Into<StdError>,
    {
        Ok(Self::new(Endpoint::new(endpoint)?.connect().await?))
    }
}

impl<S, T> Client<S, T> {
    /// Creates a client on a connection.
    pub fn new(connection: T) -> Self {
        Self::with_origin(connection, Uri::default())
    }

    /// Creates a client whose requests have the scheme and authority of `origin`.
    pub fn with_origin(connection: T, origin: Uri) -> Self {
        Self {
            grpc: Grpc::with_origin(connection, origin),
            service: PhantomData,
        }
    }

    /// Creates a client that passes each request through an interceptor.
    pub fn with_interceptor<F: Interceptor>(
        connection: T,
        interceptor: F,
    ) -> Client<S, InterceptedService<T, F>> {
        Client::new(InterceptedService::new(connection, interceptor))
    }

    /// Compresses requests.
    #[must_use]
    pub fn send_compressed(mut self, encoding: CompressionEncoding) -> Self {
        self.grpc = self.grpc.send_compressed(encoding);
        self
    }

    /// Accepts compressed responses.
    #[must_use]
    pub fn accept_compressed(mut self, encoding: CompressionEncoding) -> Self {
        self.grpc = self.grpc.accept_compressed(encoding);
        self
    }

    /// Limits the size of a response. The default is 4 MiB.
    #[must_use]
    pub fn max_decoding_message_size(mut self, size_bytes: usize) -> Self {
        self.grpc = self.grpc.max_decoding_message_size(size_bytes);
        self
    }

    /// Limits the size of a request. By default there is no limit.
    #[must_use]
    pub fn max_encoding_message_size(mut self, size_bytes: usize) -> Self {
        self.grpc = self.grpc.max_encoding_message_size(size_bytes);
        self
    }
}

impl<S, T: Transport> Client<S, T> {
    /// Calls an RPC that returns one message.
    pub fn call<R: Decode>(
        &mut self,
        path: &'static str,
        request: Request<Requests>,
    ) -> Reply<'_, R> {
        decoded(T::receive_one(&mut self.grpc, path, request))
    }

    pub(crate) fn call_for_stream<R: Decode>(
        &mut self,
        path: &'static str,
        request: Request<Requests>,
    ) -> Reply<'_, Streaming<R>> {
        T::receive_many(&mut self.grpc, path, request)
    }
}

fn decoded<R: Decode>(reply: Reply<'_, Bytes>) -> Reply<'_, R> {
    Box::pin(async move {
        let (metadata, bytes, extensions) = reply.await?.into_parts();
        let message = R::decode_from(bytes)?;
        Ok(Response::from_parts(metadata, message, extensions))
    })
}

/// A connection that can carry calls: any gRPC service of tonic that is `Send`.
pub trait Transport: Sized {
    /// Makes a call that returns one message.
    fn receive_one<'a>(
        grpc: &'a mut Grpc<Self>,
        path: &'static str,
        request: Request<Requests>,
    ) -> Reply<'a, Bytes>;

    /// Makes a call that returns a stream.
    fn receive_many<'a, R: Decode>(
        grpc: &'a mut Grpc<Self>,
        path: &'static str,
        request: Request<Requests>,
    ) -> Reply<'a, Streaming<R>>;
}

impl<T> Transport for T
where
    T: GrpcService<tonic::body::Body> + Send,
    T::Future: Send,
    T::ResponseBody: Body<Data = Bytes> + Send + 'static,
    <T::ResponseBody as Body>::Error: Into<StdError> + Send,
{
    fn receive_one<'a>(
        grpc: &'a mut Grpc<Self>,
        path: &'static str,
        request: Request<Requests>,
    ) -> Reply<'a, Bytes> {
        Box::pin(async move {
            grpc.ready().await.map_err(not_ready)?;
            let request = with_method(request, path);
            let (path, codec) = (PathAndQuery::from_static(path), Codec(PhantomData));
            grpc.client_streaming(request, path, codec).await
        })
    }

    fn receive_many<'a, R: Decode>(
        grpc: &'a mut Grpc<Self>,
        path: &'static str,
        request: Request<Requests>,
    ) -> Reply<'a, Streaming<R>> {
        Box::pin(async move {
            grpc.ready().await.map_err(not_ready)?;
            let request = with_method(request, path);
            let (path, codec) = (PathAndQuery::from_static(path), Codec(PhantomData));
            grpc.streaming(request, path, codec).await
        })
    }
}

/// Adds the extension from which interceptors read the name of the RPC.
fn with_method(mut request: Request<Requests>, path: &'static str) -> Request<Requests> {
    if let Some((service, method)) = path.trim_start_matches('/').split_once('/') {
        let extensions = request.extensions_mut();
        extensions.insert(GrpcMethod::new(service, method));
    }
    request
}

fn not_ready(error: impl Into<StdError>) -> Status {
    let error: StdError = error.into();
    Status::unknown(format!("Service was not ready: {error}"))
}
