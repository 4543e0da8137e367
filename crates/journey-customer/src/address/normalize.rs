//! One spelling for each e-mail address and phone number.

use std::fmt;

use journey_types::{AddressId, ClusterKey, WorkspaceId, nfc, phone};

/// URI schemes and provider prefixes that may precede an address.
const PREFIXES: [&str; 4] = ["mailto:", "tel:", "sms:", "whatsapp:"];

/// A normalized address.
///
/// An e-mail address loses its display name and letter case, and its domain is written in Punycode.
/// A phone number keeps only its digits and a leading `+`. Any other address, such as a push token,
/// is only trimmed.
#[derive(Clone, PartialEq, Eq)]
pub struct Address {
    text: String,
    kind: AddressKind,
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
        let (text, kind) = if let Some(email) = email(bare) {
            (email, AddressKind::Email)
        } else if let Some(phone) = phone::read(bare) {
            (phone, AddressKind::Phone)
        } else {
            (text.to_owned(), AddressKind::Other)
        };
        (!text.is_empty()).then_some(Self { text, kind })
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

    /// Whether another text spells the same address.
    pub(crate) fn is_spelled(&self, other: &str) -> bool {
        Self::new(other).is_some_and(|other| other.comparable() == self.comparable())
    }

    /// A phone number that was stored as an integer has lost its `+`.
    fn comparable(&self) -> &str {
        match self.is_phone() {
            true => self.text.trim_start_matches('+'),
            false => &self.text,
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
