//! Serves uploaded images from this node's copy of the metadata.

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use data_encoding::BASE64;
use futures::stream;
use journey_node::images::read;
use journey_node::node::Node;

use crate::backend::Backend;
use crate::caller::refresh_keys;
use crate::error::HttpError;
use crate::limits::IMAGE_CHUNK_SIZE_BYTES;

/// Answers a GET or HEAD for `/m/i/ID`. A known image needs no quorum.
pub(crate) async fn serve(backend: &Backend, id: &str) -> Result<Response, HttpError> {
    if let Some(response) = respond(&backend.node, id) {
        return Ok(response);
    }
    // This node may not have applied an upload through another node yet.
    if !refresh_keys(backend).await {
        return Err(HttpError::unavailable("UNAVAILABLE"));
    }
    respond(&backend.node, id).ok_or_else(|| {
        let message = "there is no such image; it may have been deleted";
        HttpError::new(StatusCode::NOT_FOUND, "not_found", message)
    })
}

fn respond(node: &Node, id: &str) -> Option<Response> {
    let (metadata, id) = (node.metadata().current(), id.to_owned());
    let (_, image, base64) = read(&metadata, &id)?;
    let content_type = format!("image/{}", id.rsplit_once('.')?.1.replace("jpg", "jpeg"));
    let starts = (0..base64.len()).step_by(IMAGE_CHUNK_SIZE_BYTES);
    let chunks = starts.filter_map(move |start| {
        let rest = &read(&metadata, &id)?.2.as_bytes()[start..];
        Some(BASE64.decode(&rest[..rest.len().min(IMAGE_CHUNK_SIZE_BYTES)]))
    });
    let headers = [
        (CONTENT_TYPE, content_type),
        (CONTENT_LENGTH, image.size_bytes.to_string()),
    ];
    Some((headers, Body::from_stream(stream::iter(chunks))).into_response())
}
