//! Messages that customers send to a connector, and the keywords with which they opt out and in.

use std::collections::BTreeMap;

use journey_types::{ChannelKind, Value};

/// The standard opt-out keywords, and the label of the opt-out button on WhatsApp.
const STOP: [&str; 6] = [
    "STOP",
    "STOPALL",
    "STOPPROMOTIONS",
    "UNSUBSCRIBE",
    "REVOKE",
    "OPTOUT",
];
/// Further standard opt-out keywords. On a button, they are answers to the template's question.
const STOP_IF_TYPED: [&str; 3] = ["CANCEL", "END", "QUIT"];
const START: [&str; 2] = ["START", "UNSTOP"];
const HELP: [&str; 2] = ["HELP", "INFO"];

/// A message from an address.
#[derive(Debug, Clone, PartialEq)]
pub struct Inbound {
    /// The provider's id of the message. A repeated callback has the same one.
    pub id: String,
    /// The sender's address.
    pub address: String,
    /// The network that carried the message.
    pub medium: Medium,
    /// The meaning of the message, if it is a keyword.
    pub keyword: Option<Keyword>,
    /// The provider's properties of the event `message_received`, such as `text`.
    pub properties: BTreeMap<String, Value>,
}

/// A network for text messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Medium {
    /// SMS and MMS.
    Sms,
    /// WhatsApp.
    WhatsApp,
}

impl Medium {
    /// The medium on which a connector for text messages sends a channel of this kind.
    #[must_use]
    pub fn of(kind: ChannelKind) -> Self {
        if kind == ChannelKind::WhatsApp {
            Self::WhatsApp
        } else {
            Self::Sms
        }
    }

    /// The name of its main channel.
    #[must_use]
    pub const fn channel(self) -> &'static str {
        match self {
            Self::Sms => ChannelKind::Sms.word(),
            Self::WhatsApp => ChannelKind::WhatsApp.word(),
        }
    }
}

/// The meaning of a message that consists of a keyword.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Keyword {
    /// Opts out.
    Stop,
    /// Lifts the opt-out.
    Start,
    /// Asks for help.
    Help,
}

impl Keyword {
    /// The lower-case name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Stop => "stop",
            Self::Start => "start",
            Self::Help => "help",
        }
    }

    /// Reads a whole message in any letter case. Punctuation is ignored, except in an opt-in: the
    /// provider would keep blocking after such a message.
    pub(crate) fn of(text: &str, medium: Medium, is_button: bool) -> Option<Self> {
        let exact = text.trim().to_uppercase();
        let letters = exact.replace(|it: char| !it.is_alphanumeric(), "");
        let (exact, letters) = (exact.as_str(), letters.as_str());
        if STOP.contains(&letters) || (!is_button && STOP_IF_TYPED.contains(&letters)) {
            Some(Self::Stop)
        } else if START.contains(&exact) || (exact == "YES" && medium == Medium::Sms) {
            Some(Self::Start)
        } else {
            HELP.contains(&letters).then_some(Self::Help)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Keyword::{self, Help, Start, Stop};
    use super::Medium::{Sms, WhatsApp};

    #[test]
    fn a_keyword_is_a_whole_message() {
        let stops =
            "STOP|stopall|Unsubscribe|cancel|End|quit|revoke|optout| Stop.\n|opt-out|stop all";
        for (texts, expected) in [
            (stops, Some(Stop)),
            ("START|unstop| Yes ", Some(Start)),
            ("HELP|info|help?", Some(Help)),
            ("|yes?|cancel my order|don't stop|stopped|stop 2|👍", None),
        ] {
            for text in texts.split('|') {
                assert_eq!(Keyword::of(text, Sms, false), expected, "{text}");
            }
        }
    }

    #[test]
    fn an_answer_on_whatsapp_is_not_a_keyword() {
        assert_eq!(Keyword::of("Yes", WhatsApp, false), None);
        assert_eq!(Keyword::of("Cancel", WhatsApp, true), None);
        assert_eq!(Keyword::of("Stop promotions", WhatsApp, true), Some(Stop));
    }
}
