//! A dispatch in the wire form.

use journey_customer::messaging::{EffectBody, EffectStatus};
use journey_node::convert::exact_text;
use journey_node::node::Node;
use journey_node::outgoing::OutgoingMessage;
use journey_partition::Dispatch;
use journey_proto::v1 as wire;
use journey_types::{Destination, Device, WebPushKeys};
use journey_wire::{struct_from_map, timestamp_to_wire};

/// The effect as its worker gets it.
pub(super) fn effect_to_wire(
    node: &Node,
    dispatch: Dispatch,
    outgoing: OutgoingMessage,
) -> wire::Effect {
    let origin = node.origin_at(dispatch.row.created_at);
    let devices = dispatch.devices.iter().map(|it| device_to_wire(it));
    let devices = devices.collect();
    let Dispatch { customer, row, .. } = dispatch;
    let until = match row.status {
        EffectStatus::Claimed { until } => Some(timestamp_to_wire(until)),
        EffectStatus::Open | EffectStatus::Retrying { .. } | EffectStatus::Held { .. } => None,
    };
    let effect_id = row.id(origin, &customer);
    let effect = wire::Effect {
        effect_id: effect_id.to_string(),
        kind: row.kind().to_owned(),
        workspace: customer.workspace.to_string(),
        customer_id: customer.customer.to_string(),
        journey: row.journey.to_string(),
        version: row.version.get(),
        step: row.step.to_string(),
        purpose: row.purpose.clone(),
        created_at: Some(timestamp_to_wire(row.created_at)),
        attempt: row.attempt,
        until,
        send_by: row.send_by.map(timestamp_to_wire),
        instance: row.position.instance.get(),
        ..wire::Effect::default()
    };
    let effect = match row.destination {
        Destination::Channel(channel) => wire::Effect {
            channel: channel.to_string(),
            ..effect
        },
        Destination::Queue(queue) => wire::Effect {
            queue: queue.to_string(),
            ..effect
        },
        // No worker stream subscribes to connectors.
        Destination::Connector(_) => effect,
    };
    match row.body {
        EffectBody::Message(message) => wire::Effect {
            content: message.content.to_string(),
            content_version: message.content_version.get(),
            locale: message.locale.unwrap_or_default(),
            rendered: outgoing.rendered,
            address: message.address.unwrap_or_default(),
            traits: (!message.traits.is_empty()).then(|| struct_from_map(&message.traits)),
            traits_json: if message.traits.is_empty() {
                String::new()
            } else {
                exact_text(&message.traits)
            },
            why: message.why,
            devices,
            message_token: outgoing.message_token.unwrap_or_default(),
            unsubscribe_url: outgoing.unsubscribe_url.unwrap_or_default(),
            ..effect
        },
        EffectBody::Work(work) => wire::Effect {
            input: Some(struct_from_map(&work.input)),
            input_json: exact_text(&work.input),
            due_at: work.due_at.map(timestamp_to_wire),
            ..effect
        },
    }
}

fn device_to_wire(device: &Device) -> wire::EffectDevice {
    let keys = device.keys.as_ref().map(WebPushKeys::to_base64);
    let (p256dh, auth) = keys.unwrap_or_default();
    wire::EffectDevice {
        id: device.id.to_string(),
        platform: device.platform.clone(),
        token: device.token.clone(),
        p256dh,
        auth,
    }
}
