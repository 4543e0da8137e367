//! A phone or a browser that receives push notifications, and the events that report on it.

use std::fmt;

use data_encoding::BASE64URL_NOPAD;
use serde::{Serialize, Serializer};

use crate::address_id::AddressId;
use crate::ids::Channel;

/// The event that adds a device to a customer.
pub const DEVICE_REGISTERED: &str = "device_registered";

/// The event that removes a device from a customer.
pub const DEVICE_REMOVED: &str = "device_removed";

/// The event by which a connector notes that one device has a message that must be retried for
/// other devices.
pub const DEVICE_REACHED: &str = "device_reached";

/// The first byte of an uncompressed point on an elliptic curve (SEC 1).
const UNCOMPRESSED_POINT: u8 = 4;

/// A registered device, as workers and connectors receive it.
#[derive(Clone, PartialEq, Eq, Serialize)]
pub struct Device {
    /// Identifies the device without revealing its token.
    #[serde(serialize_with = "as_text")]
    pub id: AddressId,
    /// The channel whose messages the device receives.
    #[serde(skip)]
    pub channel: Channel,
    /// The provider's token, or the endpoint of a Web Push subscription.
    pub token: String,
    /// The encryption keys of a Web Push subscription.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keys: Option<WebPushKeys>,
    /// A label such as `android`, `ios` or `web`; may be empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub platform: String,
    /// The tag of the last [`DEVICE_REACHED`] event. A retry of that message skips the device.
    #[serde(skip)]
    pub reached_by: Option<String>,
}

/// The keys with which messages to one browser are encrypted (RFC 8291).
#[derive(Clone, PartialEq, Eq, Serialize)]
pub struct WebPushKeys {
    /// The browser's public key on the curve P-256.
    #[serde(serialize_with = "as_base64")]
    pub p256dh: [u8; 65],
    /// The authentication secret.
    #[serde(serialize_with = "as_base64")]
    pub auth: [u8; 16],
}

impl WebPushKeys {
    /// Reads the keys from base64 in either alphabet, with or without padding.
    #[must_use]
    pub fn from_base64(p256dh: &str, auth: &str) -> Option<Self> {
        let decode = |text: &str| {
            let text = text.trim_end_matches('=').replace('+', "-");
            BASE64URL_NOPAD.decode(text.replace('/', "_").as_bytes())
        };
        let keys = Self {
            p256dh: decode(p256dh).ok()?.try_into().ok()?,
            auth: decode(auth).ok()?.try_into().ok()?,
        };
        (keys.p256dh[0] == UNCOMPRESSED_POINT).then_some(keys)
    }

    /// `p256dh` and `auth` as browsers write them: base64url without padding.
    #[must_use]
    pub fn to_base64(&self) -> (String, String) {
        (
            BASE64URL_NOPAD.encode(&self.p256dh),
            BASE64URL_NOPAD.encode(&self.auth),
        )
    }
}

impl fmt::Debug for Device {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Device({} on {})", self.id, self.channel)
    }
}

impl fmt::Debug for WebPushKeys {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("WebPushKeys")
    }
}

fn as_text<S: Serializer>(id: &AddressId, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(id)
}

fn as_base64<S: Serializer, const N: usize>(
    bytes: &[u8; N],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&BASE64URL_NOPAD.encode(bytes))
}
