//! The kind of a channel. A second channel of a kind, such as a separate mail relay for marketing,
//! is treated like the first.

use crate::ids::Channel;

/// The medium of a channel. Ask the workspace's policies for it, because they can set it.
///
/// Each kind except `Other` has a main channel of the same name. Consent and suppressions on the
/// main channel apply to every channel of the kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ChannelKind {
    /// Email.
    Email,
    /// Text messages.
    Sms,
    /// WhatsApp messages.
    WhatsApp,
    /// Push notifications to an app.
    Push,
    /// Push notifications to a browser.
    WebPush,
    /// Any other medium. Such a channel shares nothing with other channels.
    Other,
}

impl ChannelKind {
    /// All kinds.
    pub const ALL: [Self; 6] = [
        Self::Email,
        Self::Sms,
        Self::WhatsApp,
        Self::Push,
        Self::WebPush,
        Self::Other,
    ];

    /// The keyword in documents, which is also the name of the main channel.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Email => "email",
            Self::Sms => "sms",
            Self::WhatsApp => "whatsapp",
            Self::Push => "push",
            Self::WebPush => "web_push",
            Self::Other => "other",
        }
    }

    /// The kind with this keyword.
    #[must_use]
    pub fn from_word(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.word() == word)
    }

    /// The kind whose main channel has this name.
    #[must_use]
    pub fn of_main_channel(name: &str) -> Option<Self> {
        Self::from_word(name).filter(|it| *it != Self::Other)
    }

    /// The kind that a channel's name states, as in `bulk_email` or `sms/eu`. `None` if the name
    /// states no kind, or several.
    #[must_use]
    pub fn stated_by(name: &str) -> Option<Self> {
        // Connectors have always sent such a channel as WhatsApp.
        if name.starts_with(Self::WhatsApp.word()) {
            return Some(Self::WhatsApp);
        }
        let words = name.split(|it: char| !it.is_ascii_alphabetic());
        let mut kinds = words.filter_map(|word| match word {
            "email" | "emails" => Some(Self::Email),
            "sms" => Some(Self::Sms),
            "whatsapp" => Some(Self::WhatsApp),
            "push" if name.contains("web_push") => Some(Self::WebPush),
            "push" => Some(Self::Push),
            _ => None,
        });
        let first = kinds.next()?;
        kinds.all(|it| it == first).then_some(first)
    }

    /// The main channel; `None` for `Other`.
    #[must_use]
    pub fn main_channel(self) -> Option<Channel> {
        Channel::new(self.word())
            .ok()
            .filter(|_| self != Self::Other)
    }

    /// The trait that holds the address if no policy names one.
    #[must_use]
    pub const fn address_trait(self) -> Option<&'static str> {
        match self {
            Self::Email => Some("email"),
            Self::Sms | Self::WhatsApp => Some("phone"),
            Self::Push | Self::WebPush | Self::Other => None,
        }
    }
}

/// A channel with its kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ResolvedChannel<'c> {
    /// The channel.
    pub name: &'c Channel,
    /// Its kind.
    pub kind: ChannelKind,
}

impl ResolvedChannel<'_> {
    /// Whether a consent answer or a suppression that names `named` applies to this channel.
    #[must_use]
    pub fn is_covered_by(self, named: &Channel) -> bool {
        named == self.name || ChannelKind::of_main_channel(named.as_str()) == Some(self.kind)
    }

    /// The channel under which a recipient's opt-outs, bounces and complaints are stored: the main
    /// channel of the kind, or this channel if the kind has none.
    #[must_use]
    pub fn main(self) -> Channel {
        let main = self.kind.main_channel();
        main.unwrap_or_else(|| self.name.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::ChannelKind;

    #[test]
    fn a_name_states_a_kind_by_a_whole_word() {
        for (name, expected) in [
            ("bulk_email", Some(ChannelKind::Email)),
            ("email2", Some(ChannelKind::Email)),
            ("sms/eu", Some(ChannelKind::Sms)),
            ("whatsapp_support", Some(ChannelKind::WhatsApp)),
            ("promo_push", Some(ChannelKind::Push)),
            ("shop_web_push", Some(ChannelKind::WebPush)),
            ("direct_mail", None),
            ("pushover", None),
            ("email_to_sms", None),
        ] {
            assert_eq!(ChannelKind::stated_by(name), expected, "{name}");
        }
        for kind in ChannelKind::ALL {
            let expected = kind.main_channel().map(|_| kind);
            assert_eq!(ChannelKind::stated_by(kind.word()), expected);
        }
    }
}
