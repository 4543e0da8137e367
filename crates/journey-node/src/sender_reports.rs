//! Counts and logs the bounces that blame the sender. The provider had accepted these messages, so
//! no attempt has failed, and the connector's own metrics do not show them.

use journey_types::{CustomerEvent, Value};

use crate::api_metrics::SENDER_CAUSES;
use crate::node::Node;

/// Records an incoming event if it is such a bounce.
pub(crate) fn note(node: &Node, event: &CustomerEvent) {
    if event.name.as_str() != "message_bounced" {
        return;
    }
    let text = |name: &str| event.properties.get(name).and_then(Value::as_text);
    let Some(idx) = SENDER_CAUSES
        .iter()
        .position(|it| text("cause") == Some(it))
    else {
        return;
    };
    node.metrics().sender_rejected(idx);
    if node.sender_warnings[idx].opens(node.now()) {
        // The reason can quote an address, so only a numeric status is logged.
        let is_code =
            |it: &&str| it.len() <= 9 && it.bytes().all(|it| it.is_ascii_digit() || it == b'.');
        tracing::warn!(
            cause = SENDER_CAUSES[idx],
            code = text("status").filter(is_code),
            fix = "run `journeyctl connector test`, and check the provider's account",
            "the provider drops messages because of the account or sender"
        );
    }
}
