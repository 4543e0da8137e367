//! Global variables: their current values, and the form that sets one.

use journey_client::wire::{ContextFact, SetContextRequest};
use journey_types::TimeSpan;
use maud::{Html, html};

use crate::editors::yaml;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::instant;
use crate::widgets::table::Table;

pub(super) fn section(variables: &[ContextFact], visit: &Visit) -> Html {
    let can_set = visit.may_post(routes::GLOBAL_VARIABLES);
    let table = Table::of(variables)
        .key("Variable", |it| &it.name)
        .text("Value", |it| {
            html! {
                b { (it.value_json) }
                @if it.said.is_some() { br; span.quiet { "default " (it.default_json) } }
            }
        })
        .text("Until", |it| match (&it.said, &it.until) {
            (None, _) => html! { span.quiet { "changed" } },
            (Some(_), None) => html! { "changed" },
            (Some(_), until) => instant(until.as_ref()),
        })
        .text("Set by", |it| match &it.said {
            Some(set) => {
                html! { @if !set.by.is_empty() { (set.by) ", " } (instant(set.at.as_ref())) }
            }
            None => html! { span.quiet { "default" } },
        })
        .when(can_set, |table| table.plain("New value", form));
    let editor_link = |label: &str| {
        html! { @if visit.may_post(routes::YAML_PUBLISH) {
            a href=(yaml::address_of("context", "context")) { (label) }
        } }
    };
    html! {
        p.quiet {
            "Values that all journeys can read, such as " code { "context.call_centre_wait" }
            ". Changes take effect immediately on all nodes."
        }
        @if variables.is_empty() { p { "No global variables yet. " (editor_link("Create variables")) } }
        @else { (table) p { (editor_link("Edit variables")) } }
    }
}

fn form(variable: &ContextFact) -> Html {
    let label = |field: &str| format!("{}: {field}", variable.name);
    html! {
        form.inline method="post" action=(routes::GLOBAL_VARIABLES) data-keep {
            input type="hidden" name="name" value=(variable.name);
            input type="hidden" name="type" value=(variable.r#type);
            @if variable.r#type == "bool" {
                select name="value" aria-label=(label("value")) {
                    option { "true" } option { "false" }
                }
            } @else {
                input name="value" size="8" placeholder=(variable.r#type) aria-label=(label("value"));
            }
            input name="for" size="6" placeholder="for 4h" aria-label=(label("duration, such as 4h"));
            input name="by" size="8" placeholder="your name" aria-label=(label("your name"));
            button { "Set" }
            @if variable.said.is_some() { button name="default" value="yes" { "Reset to " (variable.default_json) } }
        }
    }
}

pub(super) async fn set(app: App, sent: Sent) -> Result<Done, Fault> {
    let span = match sent.field("for").trim() {
        "" => TimeSpan::ZERO,
        text => TimeSpan::parse(text.trim_prefix("for "))
            .map_err(|problem| Fault::bad_request(format!("Invalid duration: {problem}")))?,
    };
    let is_default = sent.field("default") == "yes";
    let request = SetContextRequest {
        workspace: String::new(),
        name: sent.field("name").to_owned(),
        value_json: if is_default {
            String::new()
        } else {
            json(sent.field("type"), sent.field("value"))
        },
        for_ms: u64::try_from(span.ms()).unwrap_or_default(),
        by: sent.field("by").trim().to_owned(),
    };
    let variable = app.client.set_context(request).await?;
    let text = format!("{} is now {}.", variable.name, variable.value_json);
    Ok(Done::success(routes::POLICIES, text))
}

/// The input as JSON for a variable of this type.
pub(super) fn json(kind: &str, input: &str) -> String {
    match kind {
        "text" | "time" => serde_json::Value::from(input).to_string(),
        _ => input.trim().to_owned(),
    }
}
