//! The position of a list in slot order, and its page tokens.
//!
//! | Position | Token | Legacy token |
//! |---|---|---|
//! | The start of a slot | `slot/SLOT` | `PARTITION:`, if it is the partition's first slot |
//! | After a customer | `after/CUSTOMER` | `PARTITION:CUSTOMER` |
//!
//! Release 0.2.0 reads only legacy tokens. They stay valid in a resize, because partition order
//! equals slot order until the first move.

use journey_node::error::ServerError;
use journey_node::paging::{not_of_this_list, token_parts, token_text};
use journey_types::{CustomerId, PartitionId, Slot, SlotMap};

use crate::slot_scan::{slot_of_token, token_of_slot};

const AFTER_PREFIX: &str = "after/";

/// Where a page starts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Cursor {
    /// At a slot. The previous customer may belong to another workspace, whose IDs must not appear
    /// in a token.
    Slot(Slot),
    After(CustomerId),
}

impl Cursor {
    /// Parses a token. An empty token is the start of the list.
    pub(super) fn parse(token: &str, slots: &SlotMap) -> Result<Self, ServerError> {
        if let Some(slot) = slot_of_token(token)? {
            return Ok(Self::Slot(slot));
        }
        let after = |id: &str| CustomerId::new(id).ok().map(Self::After);
        let cursor = match token.strip_prefix(AFTER_PREFIX) {
            Some(id) => after(id),
            None => match token_parts(token)?.unwrap_or_default() {
                (partition, id) if id.is_empty() => {
                    first_slot(slots, PartitionId::new(partition)).map(Self::Slot)
                }
                (_, id) => after(&id),
            },
        };
        cursor.ok_or_else(not_of_this_list)
    }

    pub(super) fn token(&self) -> String {
        match self {
            Self::Slot(slot) => token_of_slot(*slot),
            Self::After(customer) => format!("{AFTER_PREFIX}{customer}"),
        }
    }

    /// The legacy token, if there is one. The lists of release 0.2.0 always have one.
    pub(super) fn legacy_token(&self, slots: &SlotMap, owner: PartitionId) -> Option<String> {
        let last = match self {
            Self::Slot(slot) => (first_slot(slots, owner) == Some(*slot)).then_some("")?,
            Self::After(customer) => customer.as_str(),
        };
        Some(token_text(owner.get(), last))
    }
}

/// Whether the token names a partition.
pub(super) fn is_legacy(token: &str) -> bool {
    token.starts_with(|it: char| it.is_ascii_digit())
}

fn first_slot(slots: &SlotMap, partition: PartitionId) -> Option<Slot> {
    Slot::new(slots.ranges_of(partition).next()?.first())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_tokens_of_a_position_lead_back_to_it() {
        let (slots, owner) = (SlotMap::founded(4), PartitionId::new(3));
        for (token, legacy) in [
            ("slot/3072", Some("3:")),
            ("slot/3073", None),
            ("after/ann", Some("3:ann")),
            ("after/slot/1:2", Some("3:slot/1:2")),
        ] {
            let cursor = Cursor::parse(token, &slots).unwrap();
            assert_eq!(cursor.token(), token);
            assert_eq!(cursor.legacy_token(&slots, owner).as_deref(), legacy);
            assert!(!is_legacy(token) && legacy.is_none_or(is_legacy));
            assert_eq!(
                Cursor::parse(legacy.unwrap_or(token), &slots).unwrap(),
                cursor
            );
        }
    }

    #[test]
    fn other_tokens_are_rejected() {
        for token in ["ann", "4:", "after/", "slot/", "slot/4096"] {
            assert!(
                Cursor::parse(token, &SlotMap::founded(4)).is_err(),
                "{token}"
            );
        }
    }
}
