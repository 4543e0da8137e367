//! Decides the kind of a channel. Code that treats email, SMS or push specially asks here, and
//! never compares a channel's name.

use journey_types::{Channel, ChannelKind, ResolvedChannel};

use super::{ChannelRule, Policies};

impl Policies {
    /// The kind of the channel with this name.
    #[must_use]
    pub fn kind_of(&self, channel: &str) -> ChannelKind {
        self.known_kind(channel).unwrap_or(ChannelKind::Other)
    }

    /// Whether the channel's kind is declared or implied. Otherwise it counts as `other`.
    #[must_use]
    pub fn has_kind(&self, channel: &str) -> bool {
        self.known_kind(channel).is_some()
    }

    fn known_kind(&self, channel: &str) -> Option<ChannelKind> {
        ChannelKind::of_main_channel(channel).or_else(|| match self.channels.get(channel) {
            Some(rule) => rule.kind_of(channel),
            None => ChannelKind::stated_by(channel),
        })
    }

    /// Whether the channel is of the kind `email`.
    #[must_use]
    pub fn is_email(&self, channel: &Channel) -> bool {
        self.kind_of(channel.as_str()) == ChannelKind::Email
    }

    /// The channel with its kind.
    #[must_use]
    pub fn resolve<'c>(&self, name: &'c Channel) -> ResolvedChannel<'c> {
        let kind = self.kind_of(name.as_str());
        ResolvedChannel { name, kind }
    }
}

impl ChannelRule {
    /// The declared kind, or else the one that the name or the settings imply.
    fn kind_of(&self, channel: &str) -> Option<ChannelKind> {
        // A phone number implies nothing: it also serves calls and messengers.
        let of_address = || self.address_mentions("email").then_some(ChannelKind::Email);
        self.kind
            .or_else(|| self.inbox.map(|_| ChannelKind::Other))
            .or_else(|| ChannelKind::stated_by(channel))
            .or_else(|| self.has_devices.then_some(ChannelKind::Push))
            .or_else(of_address)
    }

    /// Whether the `address` expression contains the lower-case word, in any letter case.
    pub(crate) fn address_mentions(&self, word: &str) -> bool {
        let source = self.address.as_ref().map_or("", |it| it.source());
        let mut parts = source.as_bytes().windows(word.len());
        parts.any(|it| it.eq_ignore_ascii_case(word.as_bytes()))
    }
}
