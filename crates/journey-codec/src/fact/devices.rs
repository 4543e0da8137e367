//! Push devices.

use journey_customer::messaging::DeviceEntry;
use journey_types::{Device, WebPushKeys};

use crate::wire::message::{message, shared};

message! { DeviceEntry as "DeviceEntry" {
    1 => changed_at,
    2 => device,
}}

shared!(Device);
message! { Device as "Device" {
    1 => id,
    2 => channel,
    3 => token,
    4 => keys,
    5 => platform,
    6 => reached_by,
}}

message! { WebPushKeys as "WebPushKeys" {
    1 => p256dh,
    2 => auth,
}}
