//! The fields of a variant that have a control, and how a submitted form changes them.

use journey_edit::Value;
use journey_types::ChannelKind;

use super::variants::text_of;

/// The fields that can hold the body, in order of precedence.
const BODIES: [&str; 4] = ["markdown", "mjml", "html", "body"];
/// The fields of a variant that are templates, and its layout.
pub(super) const EDITABLE: [&str; 13] = [
    "subject",
    "preheader",
    "title",
    "markdown",
    "mjml",
    "html",
    "body",
    "link",
    "image",
    "sender",
    "reply_to",
    "template_id",
    "layout",
];

/// The control of one template.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Control {
    pub(super) key: &'static str,
    pub(super) label: &'static str,
    pub(super) hint: &'static str,
}

const fn control(key: &'static str, label: &'static str, hint: &'static str) -> Control {
    Control { key, label, hint }
}

/// The field that holds the body.
pub(super) fn body_key(variant: &Value) -> &'static str {
    let mut keys = BODIES.into_iter();
    keys.find(|key| variant.get(key).is_some())
        .unwrap_or("body")
}

/// The controls that are always visible.
pub(super) fn main(variant: &Value, kind: ChannelKind) -> Vec<Control> {
    let key = body_key(variant);
    let hint = match key {
        "markdown" => "Markdown. An empty line starts a new paragraph.",
        "mjml" => "MJML",
        "html" => "HTML",
        _ => "",
    };
    let body = control(key, "Body", hint);
    match kind {
        ChannelKind::Email => vec![
            control("subject", "Subject", ""),
            control(
                "preheader",
                "Preheader",
                "Follows the subject in the inbox.",
            ),
            body,
        ],
        ChannelKind::Sms => vec![body],
        ChannelKind::WhatsApp => vec![
            body,
            control("image", "Image URL", ""),
            control(
                "template_id",
                "Template ID",
                "An approved template replaces the body. Set its variables in YAML.",
            ),
        ],
        ChannelKind::Push | ChannelKind::WebPush | ChannelKind::Other => vec![
            control("title", "Title", ""),
            body,
            control("link", "Link", "Opens when the customer taps the message."),
            control("image", "Image URL", ""),
        ],
    }
}

/// The controls of an email that most authors leave empty.
pub(super) fn advanced(variant: &Value, kind: ChannelKind) -> Vec<Control> {
    if kind != ChannelKind::Email {
        return Vec::new();
    }
    let mut controls = vec![
        control("sender", "From", "Leave empty for the default sender."),
        control("reply_to", "Reply to", ""),
    ];
    if body_key(variant) != "body" {
        let hint = "Leave empty to generate it from the body.";
        controls.push(control("body", "Plain text", hint));
    }
    controls
}

/// Applies the fields that the form has. An unchanged field keeps its value and its type.
pub(super) fn apply<'f>(variant: &mut Value, submitted: impl Fn(&str) -> Option<&'f str>) {
    let (body, old) = (body_key(variant), variant.clone());
    for (idx, key) in EDITABLE.into_iter().enumerate() {
        let Some(text) = submitted(key).map(with_line_feeds) else {
            continue;
        };
        if text == with_line_feeds(&text_of(&old, key)) {
            continue;
        }
        // The key of the body determines the format, so it stays.
        if text.trim().is_empty() && key != body && key != "subject" {
            variant.remove(key);
            continue;
        }
        variant.set_before(key, text.into(), &EDITABLE[idx + 1..]);
        // The design of a sample, or restored input, replaces a body in another format.
        if key != "body" && BODIES.contains(&key) && old.get(key).is_none() && body != "body" {
            variant.remove(body);
        }
    }
}

/// Browsers submit every line break as CR LF.
fn with_line_feeds(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n")
}
