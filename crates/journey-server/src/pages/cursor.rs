//! The position of a list in slot order, and its page tokens.
//!
//! | Position | Token |
//! |---|---|
//! | The start of a slot | `slot/SLOT` |
//! | After a customer | `after/CUSTOMER` |

use journey_node::error::ServerError;
use journey_node::paging::not_of_this_list;
use journey_types::{CustomerId, Slot};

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
    pub(super) fn parse(token: &str) -> Result<Self, ServerError> {
        let cursor = if token.is_empty() {
            Slot::new(0).map(Self::Slot)
        } else if let Some(customer) = token.strip_prefix(AFTER_PREFIX) {
            CustomerId::new(customer).ok().map(Self::After)
        } else {
            slot_of_token(token)?.map(Self::Slot)
        };
        cursor.ok_or_else(not_of_this_list)
    }

    pub(super) fn token(&self) -> String {
        match self {
            Self::Slot(slot) => token_of_slot(*slot),
            Self::After(customer) => format!("{AFTER_PREFIX}{customer}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_leads_back_to_its_position() {
        for token in ["slot/3072", "slot/3073", "after/ann", "after/slot/1:2"] {
            assert_eq!(Cursor::parse(token).unwrap().token(), token);
        }
        assert_eq!(Cursor::parse("").unwrap().token(), "slot/0");
    }

    #[test]
    fn other_tokens_are_rejected() {
        for token in ["ann", "3:ann", "after/", "slot/", "slot/4096"] {
            assert!(Cursor::parse(token).is_err(), "{token}");
        }
    }
}
