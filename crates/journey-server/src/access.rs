//! Who calls, and what they may do.
//!
//! ```text
//!   authorization: Bearer … ─► Access::caller ─► Grant ─► is this call theirs? ─► the service
//!                                                           └ no: UNAUTHENTICATED, PERMISSION_DENIED
//! ```
//!
//! Which role may make which call stands in [`calls`], and nowhere else. Where a grant is for some
//! workspaces only, the services hear of it by [`Workspaces`].

mod api;
pub(crate) mod calls;
mod layer;
mod revocable;

pub use self::api::AccessApi;
pub use self::calls::{Call, Reach, calls};
pub(crate) use self::layer::{Authorize, caller_of, shown_token};
