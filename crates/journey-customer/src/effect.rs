//! Effects: actions outside journeyd. An effect stays in the outbox from its grant until a terminal
//! outcome.

mod apply;
mod attempt;
mod digest_items;
pub(crate) mod fact;
mod outcome;
pub(crate) mod request;
mod row;

use journey_types::{ContentId, DefinitionVersion, JourneyId};

pub use self::attempt::Attempt;
pub(crate) use self::attempt::NO_ANSWER;
pub use self::digest_items::{DigestItems, GatheredMessage};
pub use self::outcome::Outcome;
pub(crate) use self::row::{ADDRESS_TRAITS, UNREACHABLE};
pub use self::row::{
    Assignee, EffectBody, EffectStatus, FallbackScope, MessageBody, Outbox, OutboxRow, Recipient,
    WorkBody, WorkKind,
};

/// Names a message with its journey, so that counts can be kept from the facts alone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageRef {
    /// The journey.
    pub journey: JourneyId,
    /// The journey version.
    pub version: DefinitionVersion,
    /// The content.
    pub content: ContentId,
}
