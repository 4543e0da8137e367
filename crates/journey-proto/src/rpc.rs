//! The call path that all generated clients and servers share, and the options of each RPC.
//!
//! tonic's client and server are generic over the message types, so the compiler would copy them
//! for each RPC. Here tonic sends [`Payload`]s and receives `Bytes`, and is compiled once. Neither
//! conversion copies a message. Only a stream that is received has its own type.
//!
//! ```text
//!   stub ─► Requests ─► Transport ═► Route ─► Call ─► Dispatch ─► handler ─► Responses
//! ```

mod client;
mod codec;
mod method;
mod server;

use std::pin::Pin;

pub use tonic::codegen::tokio_stream::Stream;
use tonic::{Response, Status};

pub use self::client::{Client, Transport};
pub use self::codec::{Decode, Encode, Messages, Payload, Requests, Responses};
pub(crate) use self::codec::{internal_error, payload};
pub use self::method::{
    AuditRule, LeaderRoute, LeaderRpc, METHODS, Method, Permission, Reach, RequestSize,
};
pub(crate) use self::server::unimplemented;
pub use self::server::{Auditor, Call, Dispatch, Handle, Responding, Route, Server};

type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The pending response to a call.
pub type Reply<'a, T> = BoxFuture<'a, Result<Response<T>, Status>>;
