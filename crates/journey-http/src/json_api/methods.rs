//! The RPCs of the JSON API, taken from the descriptors of `journey.v1`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use axum::http::StatusCode;
use prost_reflect::{DescriptorPool, MethodDescriptor};

use crate::error::HttpError;

const PACKAGE: &str = "journey.v1";

/// Every RPC by its path.
static METHODS: LazyLock<BTreeMap<String, MethodDescriptor>> = LazyLock::new(|| {
    let pool = DescriptorPool::decode(journey_proto::DESCRIPTORS);
    let pool = pool.expect("the build has checked the descriptors");
    let mut methods = BTreeMap::new();
    for service in pool.services().filter(|it| it.package_name() == PACKAGE) {
        for method in service.methods() {
            let path = format!("/{}/{}", service.full_name(), method.name());
            methods.insert(path, method);
        }
    }
    methods
});

/// The unary RPCs with their paths.
pub(super) fn unary() -> impl Iterator<Item = (&'static String, &'static MethodDescriptor)> {
    METHODS.iter().filter(|(_, method)| is_unary(method))
}

/// The unary RPC at a path.
pub(super) fn find(path: &str) -> Result<MethodDescriptor, HttpError> {
    let message = match METHODS.get(path) {
        Some(method) if is_unary(method) => return Ok(method.clone()),
        Some(method) => format!("{} is a streaming RPC; call it with gRPC", method.name()),
        None => format!("there is no RPC at `{path}`; /openapi.json lists the paths"),
    };
    Err(HttpError::new(
        StatusCode::NOT_FOUND,
        "unknown_rpc",
        message,
    ))
}

fn is_unary(method: &MethodDescriptor) -> bool {
    !method.is_client_streaming() && !method.is_server_streaming()
}
