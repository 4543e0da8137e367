//! Klaviyo's flows, as `GET /api/flows/ID?additional-fields[flow]=definition` returns them.

mod filters;

use journey_edit::Value;
use serde_json::Value as Json;

use self::filters::{Resources, Site, property_name};
use super::conditions::{all, count, duration, is_set, items, text, untranslated};
use super::draft::{Draft, Drafts, on_event, one, placeholder, split, window, with};
use crate::error::MigrateError;
use crate::template::{Dialect, is_identifier};

/// The types of the actions that send a message.
const MESSAGES: [&str; 3] = ["send-email", "send-sms", "send-mobile-push"];
/// Settings of a message that have no equivalent, separated by spaces.
const UNUSED: &str = "cc_email bcc_email add_tracking_params image_id dynamic_image ios_link \
    android_link web_url add_org_prefix add_opt_out_language sms_quiet_hours_enabled";

pub(super) fn add_drafts(files: &[Json], drafts: &mut Drafts) -> Result<(), MigrateError> {
    let lists = files.iter().flat_map(|it| [&it["data"], &it["included"]]);
    let resources = Resources(lists.flat_map(items).collect());
    let mut flows = resources.0.iter().filter(|it| it["type"] == "flow");
    flows.try_for_each(|flow| drafts.push(draft(flow, &resources)?))
}

fn draft(flow: &Json, resources: &Resources<'_>) -> Result<Draft, MigrateError> {
    let (name, definition) = (
        &flow["attributes"]["name"],
        &flow["attributes"]["definition"],
    );
    let actions = definition["actions"].as_array();
    let actions = actions.ok_or_else(|| MigrateError::NoDefinition(text(name)))?;
    let names = actions
        .iter()
        .map(|it| (it, &it["data"]["message"]["name"]));
    let mut draft = Draft::new(&flow["id"], name, Dialect::Klaviyo, names)?;
    let is_transactional = |action: &Json| action["data"]["message"]["transactional"] == true;
    let messages = (actions.iter()).filter(|action| MESSAGES.contains(&&*text(&action["type"])));
    draft.set_purpose(&Vec::from_iter(messages.map(is_transactional)));
    let audience = |site| resources.filter(&definition["profile_filter"], site);
    let mut triggers = Vec::new();
    for trigger in items(&definition["triggers"]) {
        let (kind, id) = (text(&trigger["type"]), &trigger["id"]);
        let metric = resources.metric(id).filter(|_| kind == "metric");
        let reason = match kind.as_str() {
            "metric" => format!("the files lack the metric {id}"),
            "list" | "segment" => format!("joining the {kind} {id}; use `segment_entered`"),
            _ => format!("the trigger of type `{kind}`"),
        };
        let reason = metric.is_none().then(|| untranslated(&reason));
        let filter = resources.filter(&trigger["trigger_filter"], Site::Trigger);
        let filter = all([reason, filter, audience(Site::Trigger)]);
        triggers.push(on_event(metric.unwrap_or("unknown"), filter));
    }
    draft.note("events have the names of Klaviyo's metrics; check that yours do");
    draft.set("entry", triggers);
    let reentry = &definition["reentry_criteria"];
    match seconds(&reentry["duration"], &reentry["unit"]) {
        None if is_set(reentry) => draft.set("reentry", one("again", "never")),
        gap => {
            let is_event = items(&definition["triggers"])
                .iter()
                .any(|own| own["type"] == "metric");
            draft.set_reentry(is_event, gap.filter(|gap| *gap > 0).map(duration));
        }
    }
    draft.set("start", draft.target(&definition["entry_action_id"]));
    for action in actions {
        let (data, status) = (&action["data"], &action["data"]["status"]);
        let (step, next) = step(action, resources, &mut draft)?;
        // Klaviyo applies the flow's filter again before each step that has an effect.
        let audience = audience(Site::Step).filter(|_| {
            step.get("message").is_some() || is_set(status) || step.get("update").is_some()
        });
        let filter = resources.filter(&data["message"]["additional_filters"], Site::Step);
        let reason = untranslated(&format!("the step has the status {status} in Klaviyo"));
        let reason = (is_set(status) && status != "live").then_some(reason);
        let purpose = draft.purpose_obstacle(is_transactional(action));
        draft.add(
            &action["id"],
            step,
            all([audience, filter, reason, purpose]),
            Some(&next),
        );
    }
    Ok(draft)
}

fn seconds(amount: &Json, unit: &Json) -> Option<i64> {
    let n_hours = match text(unit).trim_end_matches('s') {
        "minute" => return Some(count(amount)? * 60),
        "hour" => 1,
        "day" => 24,
        "week" => 7 * 24,
        _ => return None,
    };
    Some(count(amount)? * n_hours * 3_600)
}

/// The step of an action, and the step after it.
fn step(
    action: &Json,
    resources: &Resources<'_>,
    draft: &mut Draft,
) -> Result<(Value, Value), MigrateError> {
    let (kind, data, links) = (text(&action["type"]), &action["data"], &action["links"]);
    let mut next = draft.target(&links["next"]);
    let step = match kind.as_str() {
        "time-delay" => delay(action, &mut next, draft),
        "conditional-split" | "trigger-split" => {
            let filters = ["profile_filter", "trigger_filter"];
            let condition = all(filters.map(|it| resources.filter(&data[it], Site::Step)));
            next = draft.target(&links["next_if_false"]);
            condition.map(|it| split(vec![it], &[draft.target(&links["next_if_true"])]))
        }
        "update-profile" => update(data),
        kind if MESSAGES.contains(&kind) => Some(message(action, resources, draft)?),
        _ => None,
    };
    let branches = items(&data["branches"])
        .iter()
        .map(|it| &it["links"]["next"]);
    let links = links.as_object().into_iter().flat_map(|it| it.values());
    let targets: Vec<Value> = links.chain(branches).map(|it| draft.target(it)).collect();
    let reason = format!("this step of type `{kind}`");
    Ok((step.unwrap_or_else(|| placeholder(&reason, &targets)), next))
}

/// A delay until a time of day needs a second step, which becomes `next`.
fn delay(action: &Json, next: &mut Value, draft: &mut Draft) -> Option<Value> {
    let data = Some(&action["data"]).filter(|it| !is_set(&it["secondary_value"]))?;
    let length = duration(seconds(&data["value"], &data["unit"])?);
    let days = items(&data["delay_until_weekdays"]);
    let window = window(&text(&data["timezone"]), days.iter().map(text));
    if is_set(&data["delay_until_time"]) {
        let id = Json::from(format!("{} until", text(&action["id"])));
        draft.name_step(&id, "time of day");
        let time: String = text(&data["delay_until_time"]).chars().take(5).collect();
        let until = with(window, "until_local", Some(time));
        draft.add(&id, one("delay", until), None, Some(next));
        draft.note("a delay waits its full length before its time of day, and can end a day later");
        *next = draft.target(&id);
    } else if (1..7).contains(&days.len()) {
        return Some(one(
            "delay",
            with(one("for", length), "window", Some(window)),
        ));
    }
    Some(one("delay", length))
}

fn update(data: &Json) -> Option<Value> {
    let mut update = Value::Map(Vec::new());
    for change in items(&data["profile_operations"]) {
        let name = property_name(&change["property_key"]).filter(|it| is_identifier(it))?;
        let (kind, value) = (
            text(&change["property_type"]),
            change["property_value"].to_string(),
        );
        let is_fixed = ["string", "boolean", "numeric"].contains(&&*kind) && !value.contains('{');
        let value = match change["operator"].as_str()? {
            "delete" => Value::Null,
            "create" | "update" if is_fixed => value.into(),
            _ => return None,
        };
        update.set(&format!("traits.{name}"), value);
    }
    Some(one("update", update))
}

fn message(
    action: &Json,
    resources: &Resources<'_>,
    draft: &mut Draft,
) -> Result<Value, MigrateError> {
    let (id, message) = (&action["id"], &action["data"]["message"]);
    let (part, template_id) = (|name: &str| text(&message[name]), &message["template_id"]);
    if message["smart_sending_enabled"] != false {
        draft.note("Smart Sending is on in Klaviyo; add a frequency cap to the policy");
    }
    draft.note_unused(message, UNUSED);
    if action["type"] != "send-email" && is_set(&message["body"]) {
        let channel = text(&action["type"])
            .replace("send-", "")
            .replace("mobile-", "");
        return draft.message(id, &channel, &["title", "body"].map(|it| (it, part(it))));
    }
    let has_text =
        |it: &&Json| action["type"] == "send-email" && (is_set(&it["html"]) || is_set(&it["text"]));
    let Some(template) = resources.find("template", template_id).filter(has_text) else {
        return Ok(placeholder(
            &format!("the files lack the template {template_id}"),
            &[],
        ));
    };
    let label = part("from_label").replace(['"', '\\'], "");
    let sender = match part("from_email") {
        address if label.is_empty() || address.is_empty() => label + &address,
        address => format!("\"{label}\" <{address}>"),
    };
    let fields = [
        ("subject", part("subject_line")),
        ("preheader", part("preview_text")),
        ("sender", sender),
        ("reply_to", part("reply_to_email")),
        ("html", text(&template["html"])),
        ("body", text(&template["text"])),
    ];
    draft.message(id, "email", &fields)
}
