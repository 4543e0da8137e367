//! The data that this area keeps during a turn.

use std::collections::BTreeMap;

use journey_types::{CapId, Timestamp};

use super::contact::FreedCapSlot;

#[derive(Default)]
pub(crate) struct MessagingScratch {
    /// The places under caps that this turn has freed and not yet offered to waiting messages.
    pub(super) freed_slots: Vec<FreedCapSlot>,
    /// Set while freed places are offered. Holds the times at which the woken digests were due.
    pub(super) early_wake: Option<BTreeMap<CapId, Timestamp>>,
    /// Whether the profile has changed since the address book was last compared with it.
    pub(super) addresses_may_differ: bool,
    /// Whether a merge or a split has replaced the customer's holdings.
    pub(crate) has_new_holdings: bool,
    /// Whether the turn has read the message history without its stored segments.
    pub(crate) needs_stored_messages: bool,
}

impl MessagingScratch {
    pub(crate) const fn mark_profile_changed(&mut self) {
        self.addresses_may_differ = true;
    }
}
