//! Customer.io's campaigns, as `GET /v1/environments/ENV/campaigns/ID` returns them.

mod filters;

use journey_edit::Value;
use journey_types::imported_trait_name;
use serde_json::Value as Json;

use self::filters::{Site, decoded, encoded, tree};
use super::conditions::{all, count, duration, is_set, items, text, untranslated};
use super::draft::{Draft, Drafts, END, on_event, one, placeholder, split, window, with};
use super::json::parse_embedded;
use crate::error::MigrateError;
use crate::template::{Dialect, is_identifier};

/// The types of the actions that send a message.
const MESSAGES: [&str; 3] = ["email_action", "twilio_action", "sms_action"];
/// The setting that includes people who have unsubscribed.
const UNSUBSCRIBED: &str = "send_to_unsubscribed";

pub(super) fn add_drafts(files: &[Json], drafts: &mut Drafts) -> Result<(), MigrateError> {
    let lists = files
        .iter()
        .flat_map(|it| [&it["template"], &it["templates"]]);
    let templates: Vec<&Json> = lists.flat_map(items).collect();
    let is_campaign = |it: &&Json| it["campaign"].is_object() && it["actions"].is_array();
    let mut campaigns = files.iter().filter(is_campaign);
    campaigns.try_for_each(|campaign| drafts.push(draft(campaign, &templates)?))
}

fn draft(file: &Json, templates: &[&Json]) -> Result<Draft, MigrateError> {
    let (campaign, edges) = (&file["campaign"], items(&file["campaign"]["edges"]));
    let actions = items(&file["actions"]).iter();
    let actions = actions.filter(|it| it["type"] != "trigger");
    let (exits, actions): (Vec<_>, Vec<_>) = actions.partition(|it| it["type"] == "exit_action");
    let names = actions.iter().map(|it| (*it, &it["name"]));
    let mut draft = Draft::new(&campaign["id"], &campaign["name"], Dialect::Liquid, names)?;
    for exit in exits {
        draft.ids.insert(text(&exit["id"]), END.to_owned());
    }
    // An action can differ from its campaign in either direction.
    let settings_of = |action: &Json| [action, campaign].map(|own| own[UNSUBSCRIBED].as_bool());
    let is_exempt = |action: &&Json| settings_of(action).into_iter().flatten().next() == Some(true);
    let messages = (actions.iter()).filter(|action| MESSAGES.contains(&&*text(&action["type"])));
    draft.set_purpose(&Vec::from_iter(messages.map(is_exempt)));
    settings(campaign, &mut draft);
    let is_inner = |edge: &&Json| draft.ids.contains_key(&text(&edge["from"]));
    let targets = edges.iter().filter(is_inner).map(|it| text(&it["to"]));
    let targets: Vec<String> = targets.collect();
    let is_first = |it: &&&Json| !targets.contains(&text(&it["id"]));
    if let Some(first) = actions.iter().find(is_first) {
        draft.set("start", draft.target(&first["id"]));
    }
    for action in actions {
        let is_own = |edge: &&Json| text(&edge["from"]) == text(&action["id"]);
        let mut own: Vec<&Json> = edges.iter().filter(is_own).collect();
        own.sort_by_key(|it| count(&it["index"]).unwrap_or(i64::MAX));
        let targets: Vec<Value> = own.iter().map(|it| draft.target(&it["to"])).collect();
        let is_own = |template: &&Json| text(&template["id"]) == text(&action["template_id"]);
        let template = templates.iter().copied().find(is_own).unwrap_or(action);
        let mut conditions = vec![encoded(&action["preconditions"], Site::Step)];
        let step = match text(&action["type"]).as_str() {
            kind if MESSAGES.contains(&kind) => {
                conditions.push(draft.purpose_obstacle(settings_of(action).contains(&Some(true))));
                conditions.extend(obstacles([template, action, campaign]));
                Some(message(action, template, &targets, &mut draft)?)
            }
            "delay_seconds_action" => count(&action["delay"]).map(|it| one("delay", duration(it))),
            "delay_time_window_action" => Some(time_window(action, &mut draft)),
            "conditional_branch_action" => branches(&action["conditions"], &targets),
            "multi_split_branch_action" => branches(&action["multi_conditions"], &targets),
            "conditional_wait_action" => wait(action, &targets),
            "random_cohort_branch_action" => cohorts(items(&action["cohorts"]), &targets),
            "attribute_update_action" if action["sub_type"] != "journey_attr_update" => {
                update(template)
            }
            _ => None,
        };
        let reason = format!("this step of type {}", action["type"]);
        let step = step.unwrap_or_else(|| placeholder(&reason, &targets));
        draft.add(&action["id"], step, all(conditions), targets.last());
    }
    Ok(draft)
}

/// Sets the trigger, the re-entry rule, the goal and the exit rules.
fn settings(campaign: &Json, draft: &mut Draft) {
    let (kind, event) = (text(&campaign["type"]), text(&campaign["event"]));
    let filters = ["trigger", "filters", "anchors"];
    let audience = all(filters.map(|it| encoded(&campaign[it], Site::Trigger)));
    let is_plain = !is_set(&campaign["event_type"]) || campaign["event_type"] == "event";
    let is_event = is_plain && ["transactional", "form"].contains(&kind.as_str());
    let own_filter = tree(&campaign["attribute_filters"], Site::EventFilter);
    let trigger = match all([own_filter, audience.clone()]) {
        filter if is_event => on_event(&event, filter),
        Some(filter) if ["seg_attr", "behavioral"].contains(&kind.as_str()) => {
            draft.note("customers who already match the trigger do not enter");
            one("qualify", filter)
        }
        filter => {
            let reason = untranslated(&format!("the trigger of type `{kind}`"));
            on_event("unknown", all([Some(reason), filter]))
        }
    };
    draft.set("entry", vec![trigger]);
    if campaign["restart_mode"] == "none" && !is_event {
        draft.set("reentry", one("again", "never"));
    } else {
        draft.set_reentry(is_event, period(&campaign["restart_min_interval"]));
    }
    let exits = items(&campaign["global_exit_conditions"]).iter();
    let mut exits: Vec<Value> = exits.filter_map(exit_rule).collect();
    if is_set(&campaign["exit_on_trigger_or_filter_not_matched"]) {
        exits.extend(audience.map(|it| one("when", format!("!({it})"))));
    }
    let event = text(&campaign["conversion_event_name"]);
    let mut conversion = one(
        "when",
        untranslated("the exit on a goal that is not an event"),
    );
    if campaign["conversion_type"] == "perform_event" && !event.is_empty() {
        let filter = tree(&campaign["conversion_event_filters"], Site::EventFilter);
        conversion = on_event(&event, filter);
        let goal = with(conversion.clone(), "id", Some("conversion"));
        let within = period(&campaign["conversion_window"]);
        draft.set("goals", vec![with(goal, "within", within)]);
        draft.note("the goal counts from the entry, and not from a message");
    } else if is_set(&campaign["conversion"]) {
        draft.note("the goal is not an event, and was left out");
    }
    exits.extend(is_set(&campaign["exit_on_conversion_matched"]).then_some(conversion));
    if !exits.is_empty() {
        let named = exits
            .into_iter()
            .map(|it| with(it, "reason", Some("exit_condition")));
        draft.set("exit", named.collect::<Vec<_>>());
    }
    let has_cap = is_set(&campaign["use_message_limits"]) || is_set(&campaign["frequency_cap_id"]);
    if has_cap || is_set(&campaign["message_throttle"]["enabled"]) {
        draft.note("the campaign has message limits; add a frequency cap or a rate to the policy");
    }
}

/// A number of seconds as a duration. 0 means none.
fn period(seconds: &Json) -> Option<String> {
    count(seconds).filter(|it| *it > 0).map(duration)
}

fn exit_rule(condition: &Json) -> Option<Value> {
    let name = text(&condition["event_name"]["name"]);
    if *condition == serde_json::json!({ "event_name": { "name": name } }) {
        return Some(on_event(&name, None));
    }
    tree(condition, Site::Step).map(|it| one("when", it))
}

/// The settings of a message, its step or its campaign that limit or change the recipients.
fn obstacles(owners: [&Json; 3]) -> [Option<String>; 3] {
    let settings = [
        ("sending_state", "automatic"),
        ("subscription_topic_id", ""),
        ("recipient", "{{customer.email}} {{customer.phone}}"),
    ];
    settings.map(|(name, harmless)| {
        let is_harmless = |value: &Json| {
            harmless
                .split(' ')
                .any(|it| it == text(value).replace(' ', ""))
        };
        let mut values = owners.iter().map(|it| &it[name]);
        let value = values.find(|it| is_set(it) && !is_harmless(it))?;
        Some(untranslated(&format!("`{name}` is {value}")))
    })
}

fn message(
    action: &Json,
    template: &Json,
    targets: &[Value],
    draft: &mut Draft,
) -> Result<Value, MigrateError> {
    let part = |name: &str| text(&template[name]);
    let layout = part("layout").replace("{{ content }}", "{{content}}");
    let lacks = |what: &str, id: &Json| {
        Ok(placeholder(
            &format!("the files lack the {what} {id}"),
            targets,
        ))
    };
    let html = match layout.split_once("{{content}}") {
        _ if part("body").is_empty() => return lacks("template", &action["template_id"]),
        Some((head, foot)) => format!("{head}{}{foot}", part("body")),
        None if layout.is_empty() && !is_set(&template["layout_id"]) => part("body"),
        None => return lacks("layout", &template["layout_id"]),
    };
    if action["type"] != "email_action" {
        return draft.message(&action["id"], "sms", &[("body", html)]);
    }
    draft.note_unused(template, "from_identity_id reply_to_identity_id cc bcc");
    let fields = [
        ("subject", part("subject")),
        ("preheader", part("preheader_text")),
        ("sender", part("from")),
        ("reply_to", part("reply_to")),
        ("html", html),
        ("body", part("body_plain")),
    ];
    draft.message(&action["id"], "email", &fields)
}

fn time_window(action: &Json, draft: &mut Draft) -> Value {
    let part = |name: &str| text(&action[name]);
    if is_set(&action["fallback_zone"]) {
        draft.set("zone", part("fallback_zone"));
    }
    let window = window(&part("zone"), part("days").split(':').map(str::to_owned));
    let hours = format!("{}-{}", part("start_time"), part("end_time"));
    let window = with(window, "hours", Some(hours).filter(|it| it != "-"));
    one("delay", with(one("for", "1s"), "window", Some(window)))
}

/// The last target is for customers who match no condition.
fn branches(conditions: &Json, targets: &[Value]) -> Option<Value> {
    let conditions = items(conditions).iter().map(|it| encoded(it, Site::Step));
    let conditions = conditions.collect::<Option<Vec<_>>>()?;
    (conditions.len() + 1 == targets.len()).then(|| split(conditions, targets))
}

fn wait(action: &Json, targets: &[Value]) -> Option<Value> {
    let timeout = period(&action["delay"]).filter(|_| action["exit_type"] != "never");
    let mut branches = Vec::new();
    for (idx, condition) in items(&action["multi_conditions"]).iter().enumerate() {
        let is_plain = |it: &Json| !is_set(&it["event_type"]) && !is_set(&it["inverse"]);
        let branch = match items(&decoded(condition)?) {
            [event, rest @ ..] if event["type"] == "foreign_event" && is_plain(event) => {
                let filter = all(rest.iter().map(|it| tree(it, Site::Step)));
                on_event(&text(&event["event_name"]), filter)
            }
            _ => one("when", encoded(condition, Site::Step)?),
        };
        branches.push(with(branch, "next", Some(targets.get(idx)?.clone())));
    }
    branches.extend(timeout.map(|it| one("after", it)));
    let is_complete = branches.len() <= targets.len() && !is_set(&action["delay_event_attr"]);
    is_complete.then(|| one("wait_until", branches))
}

fn cohorts(weights: &[Json], targets: &[Value]) -> Option<Value> {
    let mut arms = Value::Map(Vec::new());
    for (idx, (weight, target)) in weights.iter().zip(targets).enumerate() {
        let arm = Value::map([("weight", count(weight)?.into()), ("next", target.clone())]);
        arms.set(&format!("cohort_{}", idx + 1), arm);
    }
    (weights.len() == targets.len()).then(|| one("experiment", one("arms", arms)))
}

/// Only fixed values are translated. `unsubscribed` is consent here, and not a trait.
fn update(template: &Json) -> Option<Value> {
    let changes = parse_embedded(template["body"].as_str()?.as_bytes())?;
    let mut update = Value::Map(Vec::new());
    for change in items(&changes) {
        let name = imported_trait_name(&text(&change["name"]));
        let value = change["value"].to_string();
        let is_trait = is_identifier(&name) && name != "unsubscribed" && !name.starts_with("cio_");
        if change["type"] != "static" || value == "\"\"" || value.contains('{') || !is_trait {
            return None;
        }
        update.set(&format!("traits.{name}"), value.into());
    }
    Some(one("update", update))
}
