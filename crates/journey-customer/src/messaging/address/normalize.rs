//! One spelling for each e-mail address and phone number.

use std::fmt;

use journey_types::{AddressId, ChannelKind, ClusterKey, WorkspaceId, nfc, phone};

/// URI schemes and provider prefixes that may precede an address.
const PREFIXES: [&str; 4] = ["mailto:", "tel:", "sms:", "whatsapp:"];

/// A normalized address.
///
/// An e-mail address loses its display name and letter case, and its domain is written in Punycode.
/// A phone number takes its E.164 form, or keeps only its digits if it has no country code. Any other
/// address, such as a push token, is only trimmed.
#[derive(Clone, PartialEq, Eq)]
pub struct Address {
    text: String,
    kind: AddressKind,
    /// The key of a phone number as it was typed, if the numbering plan has changed the number.
    /// This key depends on no library, and restrictions of earlier releases are stored under it.
    typed: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum AddressKind {
    Email,
    Phone,
    Other,
}

impl Address {
    /// Normalizes an address. Returns `None` for a blank text.
    #[must_use]
    pub fn new(text: &str) -> Option<Self> {
        let text = text.trim();
        let bare = without_prefix(without_display_name(text));
        let (typed, kind) = if let Some(email) = email(bare) {
            (email, AddressKind::Email)
        } else if let Some(phone) = phone::read(bare) {
            (phone, AddressKind::Phone)
        } else {
            (text.to_owned(), AddressKind::Other)
        };
        let as_typed = Self {
            text: typed,
            kind,
            typed: None,
        };
        let number = (!as_typed.is_email()).then(|| phone::e164(bare));
        match number.flatten().filter(|it| *it != as_typed.text) {
            Some(number) => Some(Self {
                text: number,
                kind: AddressKind::Phone,
                typed: Some(as_typed.comparable().to_owned()),
            }),
            None => (!text.is_empty()).then_some(as_typed),
        }
    }

    /// The normalized text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Whether this is an e-mail address.
    #[must_use]
    pub fn is_email(&self) -> bool {
        self.kind == AddressKind::Email
    }

    /// Whether this is a phone number.
    #[must_use]
    pub fn is_phone(&self) -> bool {
        self.kind == AddressKind::Phone
    }

    /// The id of the address in a workspace.
    #[must_use]
    pub fn id(&self, key: &ClusterKey, workspace: &WorkspaceId) -> AddressId {
        AddressId::of(key, workspace, self.comparable())
    }

    /// The ids of all records that can restrict the address on a kind of channel, or on any kind.
    /// The first is [`Self::id`], where new restrictions are stored. The others are those of a phone
    /// number as it was typed, and as WhatsApp may spell it.
    #[must_use]
    pub fn ids(
        &self,
        key: &ClusterKey,
        workspace: &WorkspaceId,
        kind: Option<ChannelKind>,
    ) -> Vec<AddressId> {
        let other = self.other_spelling(kind);
        let texts = [
            Some(self.comparable()),
            self.typed.as_deref(),
            other.as_deref(),
        ];
        let texts = texts.into_iter().flatten();
        texts.map(|it| AddressId::of(key, workspace, it)).collect()
    }

    /// The id that all spellings of the address share on a kind of channel.
    pub(crate) fn shared_id(
        &self,
        key: &ClusterKey,
        workspace: &WorkspaceId,
        kind: ChannelKind,
    ) -> AddressId {
        let (own, other) = (self.comparable(), self.other_spelling(Some(kind)));
        AddressId::of(key, workspace, own.min(other.as_deref().unwrap_or(own)))
    }

    /// The digits of another number that reaches the same phone on a kind of channel.
    fn other_spelling(&self, kind: Option<ChannelKind>) -> Option<String> {
        // Mexico has abolished the extra digit. Elsewhere, the shorter number is a landline for SMS.
        let is_same =
            self.text.starts_with("+52") || kind.is_none_or(|it| it == ChannelKind::WhatsApp);
        let other = phone::whatsapp_spelling(&self.text).filter(|_| self.is_phone() && is_same)?;
        Some(other.trim_start_matches('+').to_owned())
    }

    /// Whether another text spells the same address.
    pub(in crate::messaging) fn is_spelled(&self, other: &str) -> bool {
        Self::new(other).is_some_and(|other| other.comparable() == self.comparable())
    }

    /// A phone number that was stored as an integer has lost its `+`.
    fn comparable(&self) -> &str {
        if self.is_phone() {
            self.text.trim_start_matches('+')
        } else {
            &self.text
        }
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Address({:?})", self.kind)
    }
}

fn without_display_name(text: &str) -> &str {
    let inside = text.strip_suffix('>').and_then(|it| it.rsplit_once('<'));
    inside.map_or(text, |(_, address)| address.trim())
}

fn without_prefix(text: &str) -> &str {
    let rest = PREFIXES.iter().find_map(|prefix| {
        let (start, rest) = text.split_at_checked(prefix.len())?;
        start.eq_ignore_ascii_case(prefix).then_some(rest)
    });
    rest.unwrap_or(text)
}

fn email(text: &str) -> Option<String> {
    let (local, domain) = text.rsplit_once('@')?;
    if local.is_empty() || domain.is_empty() || text.contains("://") {
        return None;
    }
    let domain = domain.trim_end_matches('.');
    let domain = idna::domain_to_ascii(domain).unwrap_or_else(|_| domain.to_lowercase());
    Some(format!("{}@{domain}", nfc(&local.to_lowercase())))
}

#[cfg(test)]
mod tests;
