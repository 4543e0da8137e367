//! Identity resolution: one person with many identifiers, without a central directory.
//!
//! Every identifier is a customer. A merged identifier sends all its [`Holdings`] to a stronger one
//! and keeps a [`Link`], along which it forwards later input. Customers exchange `RelayMessage`s.
//! The sender stores each message until the receiver has journaled it, and the message takes effect
//! exactly once.
//!
//! ```text
//!   anonymous:7                      ann
//!       ◄─────────── Join ───────────  a verified `login`; ann starts buffering events
//!       ──────────── Merge ─────────►  merged in one turn; the data is recorded as a `Share`
//!       ──────────── Event … ───────►  adds to that share
//!       ──────────── Leave ─────────►  a split: ann is rebuilt from the other shares
//!       ◄─────────── Return ─────────  the share, and its instances in their current state
//! ```
//!
//! An `email:` profile also joins the customer who has its address: see `merge::by_address`.
//!
//! Other areas may call this function of a turn: `shred`.

mod attribution;
mod erasure;
mod fact;
mod merge;
mod state;

pub use self::erasure::expiry::{Expiry, UnfinishedWork};
pub use self::erasure::tombstone::TombstoneData;
pub use self::fact::{IdentityChange, IdentityFact};
pub use self::merge::holdings::Holdings;
pub use self::merge::share::Share;
pub use self::state::{
    Assignment, AwaitedMerge, Erasure, Identity, Link, Member, MergePeriod, Merges, MovedEffect,
};

// For the kernel and the areas above this one.
pub(crate) use self::attribution::attribute;
pub(crate) use self::erasure::shred;
pub(crate) use self::merge::backfill::backfill_summaries;
pub(crate) use self::merge::{by_address, unproved};
