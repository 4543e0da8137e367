//! Sends pre-encoded requests. A caller that already has the bytes, or needs high throughput,
//! avoids building messages only to encode them.

use prost::bytes::{BufMut as _, Bytes};
use tonic::Status;
use tonic::codec::{BufferSettings, Codec, EncodeBuf, Encoder};
use tonic_prost::{ProstCodec, ProstDecoder};

use journey_proto::v1 as wire;

/// Size of the prefix of a gRPC message.
const PREFIX_SIZE_BYTES: usize = 5;

/// A codec that sends bytes unchanged and decodes an `IngestResponse`.
#[derive(Debug)]
pub(crate) struct EncodedIngest {
    /// Size of the request, so that the buffer is allocated once and never grows.
    pub(crate) size_bytes: usize,
}

/// Copies a request into the output buffer.
#[derive(Debug)]
pub(crate) struct BytesEncoder {
    buffer: BufferSettings,
}

impl Codec for EncodedIngest {
    type Encode = Bytes;
    type Decode = wire::IngestResponse;
    type Encoder = BytesEncoder;
    type Decoder = ProstDecoder<wire::IngestResponse>;

    fn encoder(&mut self) -> BytesEncoder {
        let size_bytes = self.size_bytes + PREFIX_SIZE_BYTES;
        BytesEncoder {
            buffer: BufferSettings::new(size_bytes, size_bytes),
        }
    }

    fn decoder(&mut self) -> Self::Decoder {
        ProstCodec::<wire::IngestRequest, wire::IngestResponse>::default().decoder()
    }
}

impl Encoder for BytesEncoder {
    type Item = Bytes;
    type Error = Status;

    fn encode(&mut self, request: Bytes, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put(request);
        Ok(())
    }

    fn buffer_settings(&self) -> BufferSettings {
        self.buffer
    }
}
