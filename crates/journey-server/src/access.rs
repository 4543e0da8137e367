//! Authenticates and authorizes each call.
//!
//! ```text
//!   authorization: Bearer … ─► Access::caller ─► Grant ─► is the call allowed? ─► the service
//!                                                           └ no: UNAUTHENTICATED, PERMISSION_DENIED
//! ```
//!
//! [`calls()`] is the only list of the roles that each call requires. If a grant is limited to some
//! workspaces, the services receive them as [`journey_node::access::grant::Workspaces`].

mod api;
mod calls;
mod layer;
mod revocable;

pub(crate) use self::api::AccessApi;
pub use self::calls::{Call, Reach, calls};
pub(crate) use self::layer::{Authorize, caller_of, shown_token};
