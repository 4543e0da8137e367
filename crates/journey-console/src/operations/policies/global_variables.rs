//! Global variables: what holds now, who said so, and saying something else for a time.

use journey_client::wire::{ContextFact, ListContextRequest, SetContextRequest};
use journey_client::{Client, ClientError};
use journey_types::TimeSpan;
use maud::{Html, html};

use crate::editors::yaml;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::Sent;
use crate::widgets::format::instant;

pub(super) async fn facts(client: &Client) -> Result<Vec<ContextFact>, ClientError> {
    Ok(client
        .list_context(ListContextRequest::default())
        .await?
        .facts)
}

pub(super) fn section(facts: &[ContextFact], may_change: bool) -> Html {
    html! {
        p.quiet {
            "Values that all journeys can read, such as " code { "context.call_centre_wait" }
            ". Changes take effect immediately on all nodes."
        }
        @if facts.is_empty() {
            p { "No global variables yet. " a href=(yaml::address_of("context", "context")) { "Create variables" } }
        } @else {
            div.scroll tabindex="0" { table.stacked {
                thead { tr {
                    th { "Variable" } th { "Value" } th { "Until" } th { "Set by" }
                    @if may_change { th { "New value" } }
                } }
                tbody { @for fact in facts { (row(fact, may_change)) } }
            } }
            p { a href=(yaml::address_of("context", "context")) { "Edit variables" } }
        }
    }
}

fn row(fact: &ContextFact, may_change: bool) -> Html {
    let until = fact.until.as_ref();
    html! { tr {
        th scope="row" { (fact.name) }
        td data-label="Value" {
            b { (fact.value_json) }
            @if fact.said.is_some() { br; span.quiet { "default " (fact.default_json) } }
        }
        @if let Some(said) = &fact.said {
            td data-label="Until" { @if until.is_some() { (instant(until)) } @else { "changed" } }
            td data-label="Set by" {
                @if !said.by.is_empty() { (said.by) ", " }
                (instant(said.at.as_ref()))
            }
        } @else {
            td.quiet data-label="Until" { "changed" }
            td.quiet data-label="Set by" { "default" }
        }
        @if may_change { td { (form(fact)) } }
    } }
}

fn form(fact: &ContextFact) -> Html {
    let label = |what: &str| format!("{}: {what}", fact.name);
    html! {
        form.inline method="post" action=(routes::GLOBAL_VARIABLES) data-keep {
            input type="hidden" name="name" value=(fact.name);
            input type="hidden" name="type" value=(fact.r#type);
            @if fact.r#type == "bool" {
                select name="value" aria-label=(label("value")) {
                    option { "true" } option { "false" }
                }
            } @else {
                input name="value" size="8" placeholder=(fact.r#type) aria-label=(label("value"));
            }
            input name="for" size="6" placeholder="for 4h" aria-label=(label("duration, such as 4h"));
            input name="by" size="8" placeholder="your name" aria-label=(label("your name"));
            button { "Set" }
            @if fact.said.is_some() { button name="default" value="yes" { "Reset to " (fact.default_json) } }
        }
    }
}

/// Says something of a fact.
pub(super) async fn set(app: App, sent: Sent) -> Result<Done, Fault> {
    let span = match sent.field("for").trim() {
        "" => TimeSpan::ZERO,
        text => {
            let text = text.trim_prefix("for ");
            TimeSpan::parse(text)
                .map_err(|problem| Fault::bad_request(format!("Invalid duration: {problem}")))?
        }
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
    let fact = app.client.set_context(request).await?;
    Ok(Done::success(
        routes::POLICIES,
        format!("{} is now {}.", fact.name, fact.value_json),
    ))
}

/// What was typed, as the text of a JSON value of that type.
pub(super) fn json(kind: &str, typed: &str) -> String {
    match kind {
        "text" | "time" => serde_json::Value::from(typed).to_string(),
        _ => typed.trim().to_owned(),
    }
}
