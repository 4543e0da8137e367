//! What the values of a column of a customer list mean.

pub(in crate::table) use journey_types::name_words as words;

use super::values::ImportKind;

/// What the values of a column mean.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ImportRole {
    /// The customer id, and nothing else.
    Id,
    /// A trait. Without a type, the values determine it.
    Trait(String, Option<ImportKind>),
    /// An opt-in or an opt-out.
    Consent(ImportScope),
    /// An opt-out, or no answer.
    Unsubscribed(ImportScope),
    /// An answer from a tool that has no purposes. No opts out of all purposes on the channel. Yes
    /// opts in only if the scope names a purpose.
    Subscription(ImportScope),
    /// A status with any values, of which only a refusal such as `unsubscribed` opts out.
    Status(ImportScope),
    /// A hard bounce: a flag, a date or a reason.
    Bounced(ImportScope),
    /// The time of the row's opt-ins.
    OptedInAt,
    /// When the row was last changed. It is the time of the row's traits and opt-outs.
    ChangedAt,
    /// Event summaries, as a JSON list of `name`, `first`, `last` and `count`. With an event name,
    /// all entries count as that event.
    Summaries(Option<String>),
    /// The column is not imported.
    Ignored,
}

/// The subject of a consent column. `None` means all.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImportScope {
    /// The purpose, such as `marketing`.
    pub purpose: Option<String>,
    /// The channel, such as `email`.
    pub channel: Option<String>,
}

impl ImportRole {
    /// The scope of a column that can opt a customer out.
    #[must_use]
    pub const fn scope(&self) -> Option<&ImportScope> {
        match self {
            Self::Consent(scope)
            | Self::Unsubscribed(scope)
            | Self::Subscription(scope)
            | Self::Status(scope)
            | Self::Bounced(scope) => Some(scope),
            Self::Id
            | Self::Trait(..)
            | Self::OptedInAt
            | Self::ChangedAt
            | Self::Summaries(_)
            | Self::Ignored => None,
        }
    }
}

impl ImportScope {
    /// All purposes on a channel, or on all channels.
    #[must_use]
    pub fn on(channel: Option<&str>) -> Self {
        Self {
            purpose: None,
            channel: channel.map(str::to_owned),
        }
    }

    /// The scope for people, such as `marketing on sms`.
    #[must_use]
    pub fn words(&self) -> String {
        let purpose = self.purpose.as_deref().unwrap_or("all purposes");
        let channel = self.channel.as_ref();
        channel.map_or_else(|| purpose.to_owned(), |it| format!("{purpose} on {it}"))
    }
}
