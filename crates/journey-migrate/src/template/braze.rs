//! The attributes and tags that Braze adds to Liquid.

use super::operand::{TRAITS, quoted};
use super::writer::Outcome;

/// Whether a tag is typical of Braze.
pub(super) fn is_sign(tag: &str) -> bool {
    let signs = ["${", "abort_message", "connected_content"];
    signs.iter().any(|it| tag.contains(it))
}

/// The equivalent of a variable, which starts with `$` for `${name}`. `None` if it may be a trait.
pub(super) fn variable(name: &str) -> Outcome<Option<&'static str>> {
    Ok(Some(match name {
        "custom_attribute" => TRAITS,
        "event_properties" | "canvas_entry_properties" | "context" => "entry.properties",
        "api_trigger_properties" => "input",
        "$user_id" => "customer.id",
        "$first_name" => "customer.traits.first_name",
        "$last_name" => "customer.traits.last_name",
        "$email_address" => "customer.traits.email",
        "$phone_number" => "customer.traits.phone",
        // Braze's JSON export and its CSV export name these fields differently.
        "$city" => "(customer.traits.home_city | default(customer.traits.city | default(none)))",
        "$date_of_birth" => {
            "(customer.traits.dob | default(customer.traits.date_of_birth | default(none)))"
        }
        "$time_zone" => {
            "(customer.traits.time_zone | default(customer.traits.timezone | default(none)))"
        }
        "$set_user_to_unsubscribed_url" => "unsubscribe_url",
        "$preference_center_url" => "preferences_url",
        "$country" | "$gender" | "$language" => return Ok(None),
        "content_blocks" => {
            return Err("publish the block as a partial, and `include` it".to_owned());
        }
        _ => {
            return Err(format!(
                "`{}` has no equivalent",
                name.trim_start_matches('$')
            ));
        }
    }))
}

pub(super) fn tag(name: &str, markup: &str) -> Option<String> {
    let reason = markup.trim_matches(['(', ')', '"', '\'', ' ']);
    let reason = if reason.is_empty() {
        "aborted by the template"
    } else {
        reason
    };
    (name == "abort_message").then(|| format!("{{% skip {} %}}", quoted(reason)))
}
