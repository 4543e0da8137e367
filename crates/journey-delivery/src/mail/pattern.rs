//! Templates for each effect's return path and unsubscribe link.

use http::Uri;

use crate::delivery::Delivery;
use crate::limits::MAILBOX_SIZE_BYTES_MAX;
use crate::mail::address::EmailAddress;
use crate::mail::marks::{MESSAGE_TOKEN_CHARS, packed};

/// Placeholder for the effect, in any pattern.
const EFFECT: &str = "{effect}";
/// Placeholder for the customer, in links.
const CUSTOMER: &str = "{customer}";
/// Placeholder for the purpose, in links.
const PURPOSE: &str = "{purpose}";
/// Replaces an ID that does not fit in the return path. The `Message-ID` still contains the ID.
const LEFT_OUT: &str = "0";

/// The bounce address: a template such as `bounces+{effect}@shop.example`, or a fixed address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ReturnPath {
    /// An address with an optional `{effect}` placeholder.
    pattern: String,
}

impl ReturnPath {
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let text = text.trim();
        if let Some((before, after)) = text.split_once(EFFECT) {
            let touches = before.ends_with(|c: char| c.is_alphanumeric())
                || after.starts_with(|c: char| c.is_alphanumeric());
            if touches || after.contains(EFFECT) {
                return Err(format!(
                    "`{text}` must have one {EFFECT} delimited by characters other than letters \
                     and digits, such as `bounces+{EFFECT}@shop.example`"
                ));
            }
        }
        let sample = text.replace(EFFECT, LEFT_OUT);
        if sample.contains(['{', '}']) {
            return Err(format!("`{text}` has a placeholder other than {EFFECT}"));
        }
        let address =
            EmailAddress::parse(&sample).map_err(|reason| format!("`{text}` {reason}"))?;
        if !address.is_ascii() {
            return Err(format!("`{text}` has non-ASCII characters before the @"));
        }
        let (mailbox, _) = text.rsplit_once('@').unwrap_or((text, ""));
        Ok(Self {
            pattern: format!("{mailbox}@{}", address.domain()),
        })
    }

    pub(super) fn of_address(address: &EmailAddress) -> Self {
        let pattern = address.as_str().to_owned();
        Self { pattern }
    }

    /// The address for one message. The packed effect id reveals the customer id, so only a message
    /// without a token uses it.
    pub(super) fn of(&self, delivery: &Delivery) -> String {
        let packed = || Some(packed(&delivery.effect_id.parse().ok()?));
        let id = delivery.message_token.clone().or_else(packed);
        id.and_then(|id| self.with(&id))
            .unwrap_or_else(|| self.pattern.replace(EFFECT, LEFT_OUT))
    }

    pub(super) fn has_room_for_token(&self) -> bool {
        self.with(&"a".repeat(MESSAGE_TOKEN_CHARS)).is_some()
    }

    /// The address with this id, if it fits.
    fn with(&self, id: &str) -> Option<String> {
        let address = self.pattern.replace(EFFECT, id);
        (address.rfind('@') <= Some(MAILBOX_SIZE_BYTES_MAX)).then_some(address)
    }
}

/// Where a reader unsubscribes: `https://shop.example/unsubscribe?c={customer}`, or `mailto:…`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct UnsubscribeLink {
    pattern: String,
}

impl UnsubscribeLink {
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let sample = [EFFECT, CUSTOMER, PURPOSE]
            .iter()
            .fold(text.to_owned(), |text, name| text.replace(name, "x"));
        if sample.contains(['{', '}']) {
            return Err(format!(
                "`{text}` has a placeholder other than {EFFECT}, {CUSTOMER} and {PURPOSE}"
            ));
        }
        let is_plain = sample
            .bytes()
            .all(|byte| byte.is_ascii_graphic() && !b"<>,\"".contains(&byte));
        let is_link = match sample.strip_prefix("mailto:") {
            Some(address) => {
                let address = address.split('?').next().unwrap_or_default();
                EmailAddress::parse(address).is_ok()
            }
            None => {
                let uri = sample.parse::<Uri>().ok();
                uri.is_some_and(|uri| uri.scheme_str() == Some("https") && uri.host().is_some())
            }
        };
        if !(is_plain && is_link) {
            return Err(format!(
                "`{text}` must be `https://host/path`, which mail readers can post to, or `mailto:address`"
            ));
        }
        let pattern = text.to_owned();
        Ok(Self { pattern })
    }

    /// The link for one effect.
    pub(super) fn of(&self, delivery: &Delivery) -> String {
        self.pattern
            .replace(EFFECT, &percent_encoded(&delivery.effect_id))
            .replace(CUSTOMER, &percent_encoded(&delivery.customer_id))
            .replace(PURPOSE, &percent_encoded(&delivery.purpose))
    }

    /// Whether the link supports one-click unsubscribe (RFC 8058).
    pub(super) fn takes_one_click(&self) -> bool {
        self.pattern.starts_with("https:")
    }
}

/// Percent-encodes everything except ASCII letters, digits and `-._~`.
fn percent_encoded(text: &str) -> String {
    let encoded = text.bytes().map(|byte| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' => {
            char::from(byte).to_string()
        }
        other => format!("%{other:02X}"),
    });
    encoded.collect()
}

#[cfg(test)]
mod tests;
