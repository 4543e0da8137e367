//! Where each partition is led, and the one hop there.
//!
//! Any node takes any request. What is led elsewhere goes to that node's public API with
//! `journey-hop: 1`, which means: do it yourself or answer `NOT_LEADER` with a hint, never send it
//! on. So no request travels more than one hop, save for one more try where the route was stale.
//!
//! ```text
//!   Routes (watched: partition ─► leader) ─► Target::{Here, There, Nowhere}
//!                                                         └─ ForwardChannels ─► that node's public API
//! ```

pub(crate) mod channels;
pub(crate) mod forward;
mod pass;
mod read;
pub mod scatter;
pub mod scope;
