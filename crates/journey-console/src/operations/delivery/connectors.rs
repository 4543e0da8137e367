//! The state of each connector, and its connection test.

use journey_client::wire::connector_status::Breaker;
use journey_client::wire::connector_test_stage::Outcome;
use journey_client::wire::{self, ConnectorStatus};
use maud::{Html, html};

use super::on_node;
use crate::operations::parts::done;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, instant};
use crate::widgets::table::Table;

/// The description of a failure's `class`.
fn cause(class: &str) -> &str {
    match class {
        "network" => "connection failed",
        "timeout" => "no response in time",
        "address_refused" => "the address is not allowed",
        "unauthorized" => "credentials rejected",
        "not_found" => "URL not found",
        "throttled" => "rate limited by the receiver",
        "in_progress" => "the receiver is still processing an earlier attempt",
        "server_error" => "server error",
        "redirected" => "the receiver responded with a redirect",
        "refused" => "rejected by the receiver",
        "bad_answer" => "invalid response",
        "expired" => "the message had expired",
        "deferred" => "deferred by the mail server",
        "forbidden" => "account or sender rejected by the provider",
        "blocked" => "sender blocked by the mail server",
        "unaddressed" => "the message could not be addressed",
        unknown => unknown,
    }
}

/// A sentence if the connector cannot deliver.
pub(super) fn problem(connector: &ConnectorStatus) -> Option<String> {
    let is_suspended = matches!(connector.breaker(), Breaker::Open | Breaker::HalfOpen);
    let failure = connector.last_failure.as_ref();
    let failure = failure.filter(|_| connector.failing || is_suspended)?;
    let (name, cause) = (&connector.name, cause(&failure.class));
    Some(format!("The connector “{name}” is failing: {cause}."))
}

pub(super) fn section(connectors: &[ConnectorStatus], visit: &Visit) -> Html {
    let can_test = visit.may_post(routes::DELIVERY_TEST);
    let table = Table::of(connectors)
        .class("delivery")
        .key("Connector", name)
        .plain("State", state)
        .text("Circuit breaker", |it| match it.breaker() {
            Breaker::Closed | Breaker::Unspecified => html! { "Closed" },
            Breaker::Open => html! { span.bad { "Open: sending is suspended" } },
            Breaker::HalfOpen => html! { span.warn { "Half open: trying again" } },
        })
        .number("Attempts", |it| count(it.attempts))
        .number("Failed", |it| count(it.failed_attempts))
        .text("Last error", last_error)
        .when(can_test, |table| table.plain("Connection", test_form));
    html! { @if connectors.is_empty() {
        p.panel.quiet.none {
            "No connectors are configured. A connector sends email through your provider, or calls a webhook. "
            @if visit.may_get(routes::PROVIDERS) { a href=(routes::PROVIDERS) { "Add a provider" } }
        }
    } @else {
        (table)
        p.hint { "Attempts are counted since the node started. A test checks the connection and sends no message." }
    } }
}

fn name(connector: &ConnectorStatus) -> Html {
    html! {
        (connector.name) (on_node(connector.node))
        div.quiet {
            (connector.kind) @for channel in &connector.channels { " · " (channel) }
            " · workspace " (connector.workspace)
        }
    }
}

fn state(connector: &ConnectorStatus) -> Html {
    html! {
        @if problem(connector).is_some() { span.tag.bad { "Failing" } }
        @else if connector.attempts == 0 { span.tag { "Not used yet" } }
        @else { span.tag.good { "Working" } }
    }
}

fn last_error(connector: &ConnectorStatus) -> Html {
    html! { @if let Some(failure) = &connector.last_failure {
        div.sentence { (cause(&failure.class)) }
        @if !failure.reason.is_empty() { div.quiet { (failure.reason) } }
        div.quiet { (instant(failure.at.as_ref())) }
    } }
}

fn test_form(connector: &ConnectorStatus) -> Html {
    html! { form method="post" action=(routes::DELIVERY_TEST) {
        input type="hidden" name="name" value=(connector.name);
        input type="hidden" name="node" value=(connector.node);
        button aria-label={ "Test " (connector.name) @if connector.node > 0 { " on node " (connector.node) } } { "Test" }
    } }
}

pub(super) async fn test(app: App, sent: Sent) -> Result<Done, Fault> {
    let name = sent.field("name");
    let request = wire::TestConnectorRequest {
        name: name.to_owned(),
        to: String::new(),
        node: sent.field("node").parse().unwrap_or(0),
    };
    let stages = app.client.test_connector(request).await?.stages;
    let has_failed = stages.iter().any(|it| it.outcome() == Outcome::Failed);
    let verdict = if has_failed { "failed" } else { "passed" };
    let mut text =
        format!("The connection test of the connector “{name}” {verdict}. No message was sent.");
    for stage in &stages {
        let (name, detail) = (&stage.name, &stage.detail);
        text += &match stage.outcome() {
            Outcome::Passed => format!("\n{name}: OK ({detail})"),
            Outcome::Failed => format!("\n{name}: failed ({detail})\nFix: {}", stage.fix),
            Outcome::Warning => format!("\n{name}: warning ({detail})\nFix: {}", stage.fix),
            Outcome::Skipped | Outcome::Unspecified => format!("\n{name}: skipped ({detail})"),
        };
    }
    Ok(done(!has_failed, routes::DELIVERY, text))
}
