//! Finds the permission of each RPC. The `.proto` files declare them.

use std::sync::LazyLock;

use journey_proto::rpc::{METHODS, Method};
pub use journey_proto::rpc::{Permission as Call, Reach};

/// Any call of an internal service. Nodes call it with the admin token.
const INTERNAL: Call = Call {
    name: "the internal service",
    roles: &[],
    reach: Reach::Everything,
    is_revocable: false,
};

/// Every API call that requires a token, ordered by name.
#[must_use]
pub fn calls() -> &'static [Call] {
    static CALLS: LazyLock<Vec<Call>> =
        LazyLock::new(|| METHODS.iter().filter_map(|it| it.permission).collect());
    &CALLS
}

/// The call of a path such as `/journey.v1.IngestService/Ingest`.
pub(super) fn call_of(path: &str) -> Option<&'static Call> {
    if path.starts_with("/journey.internal.") {
        return Some(&INTERNAL);
    }
    Method::find(path)?.permission.as_ref()
}

#[cfg(test)]
mod tests;
