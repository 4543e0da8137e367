//! The variables and tags that Customer.io adds to Liquid.

use super::operand::TRAITS;
use super::writer::Outcome;

/// Whether a tag is Liquid and not Django.
pub(super) fn is_sign(tag: &str) -> bool {
    let signs = [
        "customer.",
        "assign ",
        "elsif ",
        "unless ",
        "capture ",
        "unsubscribe_url",
        "| default: ",
    ];
    signs.iter().any(|it| tag.contains(it))
}

/// Whether a tag reads the data of Customer.io's or Klaviyo's trigger.
pub(super) fn reads_event(tag: &str) -> bool {
    let mut words = tag.split(' ');
    words.any(|word| word.starts_with("event.") || word.starts_with("trigger."))
}

/// The equivalent of a variable. `None` if the tool does not define the name.
pub(super) fn variable(name: &str) -> Outcome<Option<&'static str>> {
    Ok(Some(match name {
        "customer" => TRAITS,
        "event" => "entry.properties",
        "event_name" => "entry.name",
        "event_id" => "entry.id",
        "trigger" => "input",
        "unsubscribe_url" => "unsubscribe_url",
        "snippets" => return Err("publish the snippet as a partial, and `include` it".to_owned()),
        "content" => return Err("publish this template as a `layout` document".to_owned()),
        "campaign" | "message" | "journey" | "objects" | "layout" | "delivery_id" | "editor"
        | "event_timestamp" => return Err(format!("`{name}` has no equivalent")),
        _ => return Ok(None),
    }))
}

pub(super) fn tag(name: &str, markup: &str) -> Option<String> {
    let code = match name {
        _ if !markup.is_empty() => return None,
        "unsubscribe" => "<a href=\"{{ unsubscribe_url }}\">Unsubscribe</a>",
        "unsubscribe_url" => "{{ unsubscribe_url }}",
        "manage_subscription_preferences_url" => "{{ preferences_url }}",
        "view_in_browser_url" => "{{ browser_url }}",
        _ => return None,
    };
    Some(code.to_owned())
}
