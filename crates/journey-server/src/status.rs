//! Rewords the errors that the transport returns for requests that cannot be decoded.

use journey_node::error::ServerError;
use tonic::body::Body;
use tonic::codegen::http::Response;
use tonic::{Code, Status};

/// Rewords a transport error for an undecodable request. Other errors are unchanged.
pub(crate) fn readable(status: Status) -> Status {
    let said = status.message();
    let description = if let Some(numbers) = said.strip_prefix(TOO_LARGE) {
        let size = numbers.split_whitespace().next().unwrap_or("more");
        let limit = numbers.split_whitespace().nth_back(1).unwrap_or("lower");
        format!(
            "is {size} bytes, and the limit per request is {limit}; send less, or split it into several requests"
        )
    } else if let Some(why) = said.strip_prefix(UNDECODABLE) {
        format!(
            "cannot be decoded as this call's request type: {why}; generate the client from the same proto files as the node"
        )
    } else {
        return status;
    };
    ServerError::invalid("request", description).into()
}

/// Applies `readable` to a trailers-only response.
pub(crate) fn readable_answer(answer: Response<Body>) -> Response<Body> {
    let Some(code) = answer.headers().get(Status::GRPC_STATUS) else {
        return answer;
    };
    let by_transport = [Code::OutOfRange, Code::Internal];
    if !by_transport.contains(&Code::from_bytes(code.as_bytes())) {
        return answer;
    }
    match Status::from_header_map(answer.headers()) {
        Some(status)
            if [TOO_LARGE, UNDECODABLE]
                .iter()
                .any(|said| status.message().starts_with(said)) =>
        {
            readable(status).into_http()
        }
        Some(_) | None => answer,
    }
}

/// Prefix of tonic's error for a message that exceeds the decoding limit.
const TOO_LARGE: &str = "Error, decoded message length too large: found ";
/// Prefix of prost's error for a malformed message.
const UNDECODABLE: &str = "failed to decode Protobuf message: ";

#[cfg(test)]
mod tests;
