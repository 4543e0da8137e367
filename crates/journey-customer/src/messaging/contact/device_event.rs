//! Reads the events that register and remove push devices.
//!
//! These events have no special meaning until a policy sets `devices: true` on a channel.

use std::collections::BTreeMap;

use journey_model::Catalog;
use journey_types::{
    AddressId, Channel, ClusterKey, CustomerEvent, DEVICE_REACHED, DEVICE_REGISTERED,
    DEVICE_REMOVED, Device, Value, WebPushKeys, WorkspaceId,
};

use crate::kernel::browser::is_unproven;

/// Maximum size of a token or an endpoint. FCM allows its tokens to grow to 4 KiB.
const TOKEN_SIZE_BYTES_MAX: usize = 4_096;

/// Maximum size of a platform, a removal reason or a message tag. Each is a short label.
const LABEL_SIZE_BYTES_MAX: usize = 64;

/// The properties that the stored copy of an event omits.
pub(super) const CREDENTIALS: [&str; 3] = ["token", "endpoint", "keys"];

/// The events of Segment's mobile SDKs whose `context.device.token` counts, and whether each
/// registers the device. Other events do not count, because an app still sends some after sign-out.
const SDK_EVENTS: [(&str, bool); 5] = [
    ("Application Installed", true),
    ("Application Opened", true),
    ("Device Created or Updated", true),
    ("Application Uninstalled", false),
    ("Device Deleted", false),
];

type Properties = BTreeMap<String, Value>;

/// The effect of an event on one device.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum DeviceChange {
    Register(Box<Device>),
    Remove { id: AddressId, reason: String },
    Reached { id: AddressId, tag: String },
}

/// Reads device events for one workspace.
#[derive(Debug, Clone, Copy)]
pub struct DeviceReader<'r> {
    /// The catalog of the workspace.
    pub catalog: &'r Catalog,
    /// The key of device ids.
    pub key: &'r ClusterKey,
    /// The workspace.
    pub workspace: &'r WorkspaceId,
}

impl DeviceReader<'_> {
    /// Reads the properties of `device_registered`.
    ///
    /// # Errors
    /// The cause and the fix, if a property is invalid or the channel has no devices.
    pub fn registration(&self, properties: &Properties) -> Result<Device, String> {
        let token = token(properties)?.ok_or("the device needs a `token` or an `endpoint`")?;
        let is_browser = text(properties, "endpoint")?.is_some();
        let keys = is_browser.then(|| keys(token, properties)).transpose()?;
        let (channel, platform) = if is_browser {
            ("web_push", "web")
        } else {
            ("push", "")
        };
        let channel = text(properties, "channel")?.unwrap_or(channel);
        let known = Channel::new(channel).ok();
        let Some(channel) = known.filter(|it| self.catalog.policies.uses_devices(it)) else {
            let channel = shortened(channel);
            return Err(format!(
                "channel `{channel}` has no devices; publish a policy with \
                 `channels: {{ {channel}: {{ devices: true }} }}`"
            ));
        };
        Ok(Device {
            id: self.id_of(token),
            channel,
            token: token.to_owned(),
            keys,
            platform: shortened(text(properties, "platform")?.unwrap_or(platform)),
            reached_by: None,
        })
    }

    /// The device that `token`, `endpoint` or `device_id` names.
    ///
    /// # Errors
    /// The cause and the fix, if none of them is valid.
    pub fn named_device(&self, properties: &Properties) -> Result<AddressId, String> {
        let by_id = || text(properties, "device_id").ok()??.parse().ok();
        let id = token(properties)?.map(|it| self.id_of(it)).or_else(by_id);
        id.ok_or_else(|| "name the device by its `token`, `endpoint` or `device_id`".to_owned())
    }

    /// The change that an event requests. The event is addressed as its sender wrote it.
    ///
    /// # Errors
    /// The reason for which the event is rejected.
    pub(super) fn read(&self, event: &CustomerEvent) -> Result<Option<DeviceChange>, String> {
        let (name, properties) = (event.name.as_str(), &event.properties);
        if ![DEVICE_REGISTERED, DEVICE_REMOVED, DEVICE_REACHED].contains(&name) {
            return Ok(self.read_sdk_event(event));
        }
        let id = self.named_device(properties);
        let has_token = token(properties) != Ok(None);
        let names_device = has_token || (name != DEVICE_REGISTERED && id.is_ok());
        let mut channels = self.catalog.policies.channels.values();
        if !names_device || !channels.any(|it| it.has_devices) {
            return Ok(None);
        }
        if is_unproven(event) {
            // The anonymous id may belong to a known customer, now or after a merge.
            return Err(format!(
                "token_required: a browser key can send `{name}` only with a `userId` and its \
                 customer token"
            ));
        }
        let label = |name| text(properties, name).map(|it| shortened(it.unwrap_or_default()));
        let change = id.and_then(|id| match name {
            DEVICE_REMOVED => label("reason").map(|reason| DeviceChange::Remove { id, reason }),
            DEVICE_REACHED => label("tag").map(|tag| DeviceChange::Reached { id, tag }),
            _ => (self.registration(properties).map(Box::new)).map(DeviceChange::Register),
        });
        change
            .map(Some)
            .map_err(|cause| format!("invalid_device: {cause}"))
    }

    /// An anonymous id never counts: it outlives a sign-out, and a forwarder with a server key
    /// passes on whatever the public has sent.
    fn read_sdk_event(&self, event: &CustomerEvent) -> Option<DeviceChange> {
        let mut events = SDK_EVENTS.iter();
        let (_, registers) = events.find(|(it, _)| *it == event.name.as_str())?;
        if event.customer.customer.kind().changes_hands() {
            return None;
        }
        let device = event.properties.get("context")?.field("device")?;
        let properties = [("token", "token"), ("platform", "type")].into_iter();
        let properties =
            properties.filter_map(|(to, from)| Some((to.to_owned(), device.field(from)?.clone())));
        let device = self.registration(&properties.collect()).ok()?;
        Some(if *registers {
            DeviceChange::Register(Box::new(device))
        } else {
            DeviceChange::Remove {
                id: device.id,
                reason: String::new(),
            }
        })
    }

    /// No address starts with a NUL, so a device never shares its record with an address.
    fn id_of(&self, token: &str) -> AddressId {
        AddressId::of(self.key, self.workspace, &format!("\0device:{token}"))
    }
}

/// A string property without surrounding space; `None` if it is absent, null or blank.
fn text<'p>(properties: &'p Properties, name: &str) -> Result<Option<&'p str>, String> {
    let Some(value) = properties.get(name).filter(|it| **it != Value::Null) else {
        return Ok(None);
    };
    let text = value.as_text().map(str::trim);
    let text = text.ok_or_else(|| format!("`{name}` must be a string, found {}", value.kind()))?;
    Ok(Some(text).filter(|it| !it.is_empty()))
}

fn token(properties: &Properties) -> Result<Option<&str>, String> {
    let token = text(properties, "endpoint")?
        .map_or_else(|| text(properties, "token"), |it| Ok(Some(it)))?;
    let is_valid = |it: &str| {
        it.len() <= TOKEN_SIZE_BYTES_MAX && it.bytes().all(|byte| byte.is_ascii_graphic())
    };
    if token.is_none_or(is_valid) {
        Ok(token)
    } else {
        Err(format!(
            "a token or an endpoint has at most {TOKEN_SIZE_BYTES_MAX} ASCII characters and no \
         spaces; send it as the SDK or the browser returned it"
        ))
    }
}

fn keys(endpoint: &str, properties: &Properties) -> Result<WebPushKeys, String> {
    if !endpoint.starts_with("https://") && !endpoint.starts_with("http://") {
        return Err("`endpoint` must be the URL of a Web Push subscription".to_owned());
    }
    let key = |name: &str| properties.get("keys")?.field(name)?.as_text();
    let keys = key("p256dh").zip(key("auth"));
    let keys = keys.and_then(|(p256dh, auth)| WebPushKeys::from_base64(p256dh, auth));
    keys.ok_or_else(|| {
        "a Web Push subscription needs `keys.p256dh` (65 bytes) and `keys.auth` (16 bytes) in \
         base64url; send the result of `subscription.toJSON()`"
            .to_owned()
    })
}

fn shortened(label: &str) -> String {
    label[..label.floor_char_boundary(LABEL_SIZE_BYTES_MAX)].to_owned()
}
