//! The signed links in messages: unsubscribe, preferences, confirmation, browser view, open and
//! click.
//!
//! ```text
//!   /m/KIND/MESSAGE_TOKEN.PAYLOAD.MAC
//! ```
//!
//! Providers see the message token, so a link has its own MAC over all of its parts. The key is the
//! cluster key, which never changes. Links are stored in inboxes for years, so this format must stay
//! readable.

use std::hash::Hasher as _;

use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use siphasher::sip128::{Hasher128 as _, SipHasher24};

use crate::slot::ClusterKey;

/// Separates this MAC from all other hashes under the cluster key.
const MAC_DOMAIN: u64 = u64::MAX - 22;

/// The action of a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkKind {
    /// Opts out of the message's purposes.
    Unsubscribe,
    /// Opens the preference center.
    Preferences,
    /// Confirms a double opt-in.
    Confirm,
    /// Shows the message in a browser.
    Browser,
    /// Reports that the message was opened.
    Open,
    /// Reports a click and redirects.
    Click,
}

impl LinkKind {
    const ALL: [Self; 6] = [
        Self::Unsubscribe,
        Self::Preferences,
        Self::Confirm,
        Self::Browser,
        Self::Open,
        Self::Click,
    ];

    const fn segment(self) -> &'static str {
        match self {
            Self::Unsubscribe => "u",
            Self::Preferences => "p",
            Self::Confirm => "y",
            Self::Browser => "b",
            Self::Open => "o",
            Self::Click => "c",
        }
    }
}

/// The content of a link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// The action.
    pub kind: LinkKind,
    /// The message that contains the link.
    pub message_token: String,
    /// Data for the action; can be empty. It is signed but not encrypted.
    pub payload: String,
}

impl Link {
    /// The signed path, which needs no escaping in a URL, in HTML or in a mail header.
    #[must_use]
    pub fn path(&self, key: &ClusterKey) -> String {
        let (kind, token) = (self.kind.segment(), &self.message_token);
        let payload = BASE64URL_NOPAD.encode(self.payload.as_bytes());
        let signed = ["/m/", kind, "/", token, ".", &payload].concat();
        let mac = HEXLOWER.encode(&mac(key, &signed).to_be_bytes());
        [&signed, ".", &mac].concat()
    }

    /// Reads a path without its query. Returns `None` unless this cluster has signed it.
    #[must_use]
    pub fn from_path(key: &ClusterKey, path: &str) -> Option<Self> {
        let (signed, given) = path.rsplit_once('.')?;
        let given = HEXLOWER.decode(given.as_bytes()).ok()?.try_into().ok()?;
        // One comparison of integers takes the same time wherever they differ.
        if u128::from_be_bytes(given) != mac(key, signed) {
            return None;
        }
        let (segment, rest) = signed.strip_prefix("/m/")?.split_once('/')?;
        let (token, payload) = rest.rsplit_once('.')?;
        Some(Self {
            kind: LinkKind::ALL
                .into_iter()
                .find(|it| it.segment() == segment)?,
            message_token: token.to_owned(),
            payload: String::from_utf8(BASE64URL_NOPAD.decode(payload.as_bytes()).ok()?).ok()?,
        })
    }
}

fn mac(key: &ClusterKey, signed: &str) -> u128 {
    let mut hasher = SipHasher24::new_with_key(key.bytes());
    hasher.write(&MAC_DOMAIN.to_be_bytes());
    hasher.write(signed.as_bytes());
    hasher.finish128().as_u128()
}

#[cfg(test)]
mod tests;
