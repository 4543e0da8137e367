//! Encodes and decodes messages without exposing their types to tonic.

use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll};

use prost::bytes::{Buf as _, Bytes};
use tonic::Status;
use tonic::codec::{DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::codegen::tokio_stream::{Stream, StreamExt as _, once};

/// A message that can be sent.
pub trait Encode: Send + Sync + 'static {
    /// Appends the message to tonic's send buffer.
    fn encode_into(&self, buffer: &mut EncodeBuf<'_>) -> Result<(), Status>;
}

/// A message that can be received.
pub trait Decode: Sized + Send + Sync + 'static {
    /// Decodes the message. Its `bytes` fields share the buffer.
    fn decode_from(bytes: Bytes) -> Result<Self, Status>;
}

impl Decode for Bytes {
    fn decode_from(bytes: Bytes) -> Result<Self, Status> {
        Ok(bytes)
    }
}

/// Implements [`Encode`] and [`Decode`]. A blanket implementation would be generic, and each crate
/// that makes a call would compile prost's code for the message again.
macro_rules! payload {
    ($message:ty) => {
        impl $crate::rpc::Encode for $message {
            fn encode_into(
                &self,
                buffer: &mut tonic::codec::EncodeBuf<'_>,
            ) -> Result<(), tonic::Status> {
                prost::Message::encode(self, buffer).map_err($crate::rpc::internal_error)
            }
        }

        impl $crate::rpc::Decode for $message {
            fn decode_from(bytes: prost::bytes::Bytes) -> Result<Self, tonic::Status> {
                prost::Message::decode(bytes).map_err($crate::rpc::internal_error)
            }
        }
    };
}
pub(crate) use payload;

pub(crate) fn internal_error(error: impl ToString) -> Status {
    Status::internal(error.to_string())
}

/// A message of any type. It is encoded when it is sent.
pub struct Payload(Box<dyn Encode>);

impl Payload {
    /// Erases the type of a message.
    pub fn new(message: impl Encode) -> Self {
        Self(Box::new(message))
    }
}

/// The outgoing messages of a call.
pub struct Messages<I>(Pin<Box<dyn Stream<Item = I> + Send>>);

/// The messages that a client sends.
pub type Requests = Messages<Payload>;

/// The messages that a server sends.
pub type Responses = Messages<Result<Payload, Status>>;

impl From<Payload> for Requests {
    fn from(payload: Payload) -> Self {
        Self(Box::pin(once(payload)))
    }
}

impl Requests {
    /// A single request.
    pub fn one(message: impl Encode) -> Self {
        Payload::new(message).into()
    }

    pub(crate) fn many<M: Encode>(messages: impl Stream<Item = M> + Send + 'static) -> Self {
        Self(Box::pin(messages.map(Payload::new)))
    }
}

impl Responses {
    /// Wraps a stream of responses.
    pub fn new(responses: impl Stream<Item = Result<Payload, Status>> + Send + 'static) -> Self {
        Self(Box::pin(responses))
    }

    pub(crate) fn one(message: impl Encode) -> Self {
        Self(Box::pin(once(Ok(Payload::new(message)))))
    }

    pub(crate) fn many<M: Encode>(
        messages: impl Stream<Item = Result<M, Status>> + Send + 'static,
    ) -> Self {
        Self(Box::pin(messages.map(|it| it.map(Payload::new))))
    }
}

impl<I> Stream for Messages<I> {
    type Item = I;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<I>> {
        self.0.as_mut().poll_next(context)
    }
}

/// Sends payloads and receives messages of type `M`.
pub(super) struct Codec<M>(pub(super) PhantomData<M>);

impl<M: Decode> tonic::codec::Codec for Codec<M> {
    type Encode = Payload;
    type Decode = M;
    type Encoder = PayloadEncoder;
    type Decoder = Self;

    fn encoder(&mut self) -> PayloadEncoder {
        PayloadEncoder
    }

    fn decoder(&mut self) -> Self {
        Self(PhantomData)
    }
}

impl<M: Decode> Decoder for Codec<M> {
    type Item = M;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<M>, Status> {
        // Despite its name, this method splits the receive buffer and copies nothing.
        M::decode_from(buffer.copy_to_bytes(buffer.remaining())).map(Some)
    }
}

pub(super) struct PayloadEncoder;

impl Encoder for PayloadEncoder {
    type Item = Payload;
    type Error = Status;

    fn encode(&mut self, payload: Payload, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        payload.0.encode_into(buffer)
    }
}
