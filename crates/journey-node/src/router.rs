//! Routes requests to the leaders of their partitions.
//!
//! Any node accepts any request, and forwards it to the leader's public API with the header
//! `journey-hop`. The receiver handles the request or responds `NOT_LEADER` with a hint. The first
//! node then resends the request to the hinted leader.
//!
//! ```text
//!   Routes (watched: partition ─► leader) ─► Target::{Here, There}
//!                                                            └─ ForwardChannels ─► that node's public API
//! ```

pub(crate) mod channels;
pub(crate) mod forward;
pub(crate) mod leader_search;
pub(crate) mod liveness;
pub(crate) mod outages;
mod partial;
mod pass;
mod read;
pub mod route;
pub mod scatter;
pub mod scope;
pub mod slot_moves;
pub mod walk;
