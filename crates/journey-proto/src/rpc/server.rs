//! The server that each generated server is an alias of.

use std::convert::Infallible;
use std::fmt;
use std::future::ready;
use std::marker::PhantomData;
use std::sync::Arc;
use std::task::{Context, Poll};

use prost::bytes::Bytes;
use tonic::body::Body;
use tonic::codec::CompressionEncoding;
use tonic::codegen::{Service, StdError, http};
use tonic::server::{Grpc, NamedService};
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::{Request, Response, Status, Streaming};

use super::codec::Codec;
use super::{BoxFuture, Decode, METHODS, Method, Reply, Responses};

/// The pending HTTP response to a call.
pub type Responding = BoxFuture<'static, Result<http::Response<Body>, Infallible>>;

/// Calls the handler of an audited RPC, and records the call and its outcome in the audit log.
pub type Auditor =
    Arc<dyn Fn(Request<Bytes>, Handle<Bytes>) -> Reply<'static, Responses> + Send + Sync>;

type Dispatcher = Arc<dyn Fn(Call) -> Responding + Send + Sync>;

/// A method of the service implementation `T`.
type Handler<T, M, R> = for<'a> fn(&'a T, Request<M>) -> Reply<'a, R>;

/// Selects the handler of a call in the service implementation `T`.
pub trait Dispatch<T> {
    /// Reads the request and calls its handler.
    fn dispatch(service: Arc<T>, call: Call) -> Responding;
}

#[derive(Debug, Clone, Default)]
struct Settings {
    request_size_bytes_max: Option<usize>,
    response_size_bytes_max: Option<usize>,
    request_encodings: Vec<CompressionEncoding>,
    response_encodings: Vec<CompressionEncoding>,
}

impl Settings {
    fn grpc<M: Decode>(&self) -> Grpc<Codec<M>> {
        let mut grpc = Grpc::new(Codec(PhantomData));
        if let Some(size_bytes) = self.request_size_bytes_max {
            grpc = grpc.max_decoding_message_size(size_bytes);
        }
        if let Some(size_bytes) = self.response_size_bytes_max {
            grpc = grpc.max_encoding_message_size(size_bytes);
        }
        for encoding in &self.request_encodings {
            grpc = grpc.accept_compressed(*encoding);
        }
        for encoding in &self.response_encodings {
            grpc = grpc.send_compressed(*encoding);
        }
        grpc
    }
}

/// Serves the service `S` with the implementation `T`.
pub struct Server<S, T> {
    dispatcher: Dispatcher,
    settings: Settings,
    service: PhantomData<fn() -> (S, T)>,
}

impl<S: Dispatch<T> + 'static, T: Send + Sync + 'static> Server<S, T> {
    /// Creates a server.
    pub fn new(service: T) -> Self {
        Self::from_arc(Arc::new(service))
    }

    /// Creates a server with a shared implementation.
    pub fn from_arc(service: Arc<T>) -> Self {
        Self {
            dispatcher: Arc::new(move |call| S::dispatch(Arc::clone(&service), call)),
            settings: Settings::default(),
            service: PhantomData,
        }
    }

    /// Creates a server that passes each request through an interceptor.
    pub fn with_interceptor<F: Interceptor>(
        service: T,
        interceptor: F,
    ) -> InterceptedService<Self, F> {
        InterceptedService::new(Self::new(service), interceptor)
    }
}

impl<S: NamedService, T> Server<S, T> {
    /// Accepts compressed requests.
    #[must_use]
    pub fn accept_compressed(mut self, encoding: CompressionEncoding) -> Self {
        self.settings.request_encodings.push(encoding);
        self
    }

    /// Compresses responses if the client supports it.
    #[must_use]
    pub fn send_compressed(mut self, encoding: CompressionEncoding) -> Self {
        self.settings.response_encodings.push(encoding);
        self
    }

    /// Limits the size of a request. The default is 4 MiB.
    #[must_use]
    pub fn max_decoding_message_size(mut self, size_bytes: usize) -> Self {
        self.settings.request_size_bytes_max = Some(size_bytes);
        self
    }

    /// Limits the size of a response. By default there is no limit.
    #[must_use]
    pub fn max_encoding_message_size(mut self, size_bytes: usize) -> Self {
        self.settings.response_size_bytes_max = Some(size_bytes);
        self
    }

    /// Returns a route for each RPC. Routes of all services have one type, so a router that holds
    /// them is compiled once.
    pub fn routes(&self) -> Vec<Route> {
        Route::all(S::NAME, &self.dispatcher, &self.settings)
    }
}

impl<S, T> Clone for Server<S, T> {
    fn clone(&self) -> Self {
        Self {
            dispatcher: Arc::clone(&self.dispatcher),
            settings: self.settings.clone(),
            service: PhantomData,
        }
    }
}

impl<S: NamedService, T> fmt::Debug for Server<S, T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_tuple(S::NAME)
            .field(&self.settings)
            .finish()
    }
}

impl<S: NamedService, T> NamedService for Server<S, T> {
    const NAME: &'static str = S::NAME;
}

impl<S: NamedService, T, B> Service<http::Request<B>> for Server<S, T>
where
    B: tonic::codegen::Body<Data = Bytes> + Send + 'static,
    B::Error: Into<StdError>,
{
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = Responding;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<B>) -> Responding {
        match Method::find(request.uri().path()).filter(|it| it.service == S::NAME) {
            Some(method) => Route::new(method, &self.dispatcher, &self.settings).call(request),
            None => unimplemented(),
        }
    }
}

pub(crate) fn unimplemented() -> Responding {
    Box::pin(ready(Ok(Status::unimplemented("").into_http())))
}

/// Serves one RPC. The request of an audited RPC has its `&'static Method` as an extension.
#[derive(Clone)]
pub struct Route {
    /// The RPC.
    pub method: &'static Method,
    dispatcher: Dispatcher,
    settings: Settings,
    auditor: Option<Auditor>,
}

impl Route {
    fn new(method: &'static Method, dispatcher: &Dispatcher, settings: &Settings) -> Self {
        Self {
            method,
            dispatcher: Arc::clone(dispatcher),
            settings: settings.clone(),
            auditor: None,
        }
    }

    fn all(service: &str, dispatcher: &Dispatcher, settings: &Settings) -> Vec<Self> {
        METHODS
            .iter()
            .filter(|method| method.service == service)
            .map(|method| Self::new(method, dispatcher, settings))
            .collect()
    }

    /// Limits the size of a request.
    #[must_use]
    pub fn with_request_limit(mut self, size_bytes: usize) -> Self {
        self.settings.request_size_bytes_max = Some(size_bytes);
        self
    }

    /// Passes each call to `auditor`, if the RPC has an audit rule.
    #[must_use]
    pub fn with_auditor(mut self, auditor: &Auditor) -> Self {
        self.auditor = self.method.audit.map(|_| Arc::clone(auditor));
        self
    }
}

impl<B> Service<http::Request<B>> for Route
where
    B: tonic::codegen::Body<Data = Bytes> + Send + 'static,
    B::Error: Into<StdError>,
{
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = Responding;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: http::Request<B>) -> Responding {
        if self.method.audit.is_some() {
            request.extensions_mut().insert(self.method);
        }
        (self.dispatcher)(Call {
            method: self.method,
            settings: self.settings.clone(),
            auditor: self.auditor.clone(),
            request: request.map(Body::new),
        })
    }
}

/// A call whose request has not been read yet.
pub struct Call {
    method: &'static Method,
    settings: Settings,
    auditor: Option<Auditor>,
    request: http::Request<Body>,
}

impl Call {
    pub(crate) fn method_name(&self) -> &'static str {
        self.method.name
    }

    /// Passes the only request message to `handler`. This function is compiled for each RPC, so
    /// it contains only the steps that depend on the message types.
    pub(crate) fn read_one<T: Send + Sync + 'static, M: Decode, R: 'static>(
        self,
        service: Arc<T>,
        handler: Handler<T, M, R>,
        responses: fn(R) -> Responses,
    ) -> Responding {
        self.read_bytes(Box::new(move |request| {
            Box::pin(async move {
                let (metadata, extensions, bytes) = request.into_parts();
                let request = Request::from_parts(metadata, extensions, M::decode_from(bytes)?);
                Ok(handler(&service, request).await?.map(responses))
            })
        }))
    }

    fn read_bytes(self, mut handle: Handle<Bytes>) -> Responding {
        if let Some(auditor) = self.auditor {
            let inner = handle;
            handle = Box::new(move |request| auditor(request, inner));
        }
        let (mut grpc, request) = (self.settings.grpc::<Bytes>(), self.request);
        let once = Once(Some(handle));
        // On the wire, a unary response is a stream of one message.
        Box::pin(async move { Ok(grpc.server_streaming(once, request).await) })
    }

    /// Passes the stream of request messages to `handler`.
    pub(crate) fn read_many<T: Send + Sync + 'static, M: Decode, R: 'static>(
        self,
        service: Arc<T>,
        handler: Handler<T, Streaming<M>, R>,
        responses: fn(R) -> Responses,
    ) -> Responding {
        let handle: Handle<Streaming<M>> = Box::new(move |request| {
            Box::pin(async move { Ok(handler(&service, request).await?.map(responses)) })
        });
        let (mut grpc, request) = (self.settings.grpc::<M>(), self.request);
        let once = Once(Some(handle));
        Box::pin(async move { Ok(grpc.streaming(once, request).await) })
    }
}

/// A handler that is bound to its service.
pub type Handle<M> = Box<dyn FnOnce(Request<M>) -> Reply<'static, Responses> + Send>;

/// Adapts a handler to the service that tonic calls for one request.
struct Once<M>(Option<Handle<M>>);

impl<M> Service<Request<M>> for Once<M> {
    type Response = Response<Responses>;
    type Error = Status;
    type Future = Reply<'static, Responses>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Status>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<M>) -> Self::Future {
        self.0.take().expect("tonic calls a service once")(request)
    }
}
