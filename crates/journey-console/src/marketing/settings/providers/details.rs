//! The page of one provider: its test, its receipt URL and its settings.

use journey_client::wire;
use journey_client::wire::connector_test_stage::Outcome;
use maud::{Html, html};

use super::presets::ProviderPreset;
use super::{form, title};
use crate::routes;
use crate::shell::page::Page;
use crate::shell::visit::Visit;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui;

/// `stages` is empty until a test has run. `to` was that test's recipient.
pub(super) fn page(
    connector: &wire::Connector,
    visit: &Visit,
    to: &str,
    stages: &[wire::ConnectorTestStage],
) -> Page {
    let provider = ProviderPreset::of(&connector.settings);
    super::page(&html! { div.provider {
        p { a href=(routes::PROVIDERS) { "All providers" } }
        h2 { (title(connector)) " " span.quiet { (connector.name) } }
        @if !connector.url_host.is_empty() { p { "Sends to " code { (connector.url_host) } "." } }
        @if !connector.problem.is_empty() {
            p.callout.bad { "This provider is not running: " (prose(&connector.problem)) "." }
        } @else {
            (test(connector, to, stages))
        }
        @if !connector.receipt_url.is_empty() { (receipts(connector)) }
        @if connector.version == 0 {
            p.callout { "This provider is read-only, because it is defined in the node's configuration file." }
        } @else if visit.may_post(routes::PROVIDER_DELETE) {
            @if let Some(provider) = provider { (form::render(provider, connector)) }
            details.revoke {
                summary { "Delete provider" }
                form method="post" action=(routes::PROVIDER_DELETE) {
                    input type="hidden" name="name" value=(connector.name);
                    p { "Its messages will wait until you add another provider. You cannot undo this." }
                    button.danger { "Confirm" }
                }
            }
        }
    } })
}

fn test(connector: &wire::Connector, to: &str, stages: &[wire::ConnectorTestStage]) -> Html {
    let has = |outcome: Outcome| stages.iter().any(|it| it.outcome() == outcome);
    html! { form.panel.fields method="post" action=(routes::PROVIDER_TEST) data-enhance {
        h2 { "Test" }
        input type="hidden" name="name" value=(connector.name);
        @if !connector.channels.is_empty() {
            (ui::field("Test recipient", "Leave empty to test the saved settings without sending a message.", &html! {
                input name="to" value=(to);
            }))
        }
        div.actions { button { "Run test" } }
        div #test-result role="status" { @if !stages.is_empty() {
            @if has(Outcome::Failed) { p.callout.bad { "The test failed." } }
            @else if has(Outcome::Warning) { p.callout.warn { "The test passed with warnings." } }
            @else { p.callout.good { "The test passed." } }
            (Table::of(stages).key("Stage", stage_name).plain("Result", result).plain("Details", detail))
        } }
    } }
}

fn stage_name(stage: &wire::ConnectorTestStage) -> &str {
    match stage.name.as_str() {
        "credentials" => "Credentials",
        "connect" => "Connection",
        "tls" => "Encryption",
        "login" => "Login",
        "sender" => "Sender",
        "send" => "Test message",
        "spf" => "Domain: SPF",
        "dkim" => "Domain: DKIM",
        "dmarc" => "Domain: DMARC",
        "receipts" => "Receipts",
        "workspaces" => "Workspaces",
        unknown => unknown,
    }
}

fn result(stage: &wire::ConnectorTestStage) -> Html {
    html! { @match stage.outcome() {
        Outcome::Passed => { span.tag.good { "Passed" } }
        Outcome::Failed => { span.tag.bad { "Failed" } }
        Outcome::Warning => { span.tag.warn { "Warning" } }
        Outcome::Skipped | Outcome::Unspecified => { span.tag { "Skipped" } }
    } }
}

fn detail(stage: &wire::ConnectorTestStage) -> Html {
    // The fix of a skipped test message names a flag of `journeyctl`.
    let is_skipped_send = stage.name == "send" && stage.outcome() == Outcome::Skipped;
    html! {
        div { (prose(&stage.detail)) }
        @if !stage.fix.is_empty() && !is_skipped_send { div.quiet { "Fix: " (prose(&stage.fix)) } }
    }
}

fn receipts(connector: &wire::Connector) -> Html {
    html! { section.panel.fields {
        h2 { "Receipt URL" }
        p { "Enter this URL as a webhook at the provider, so that it can report bounces, complaints and opt-outs." }
        code.secret #receipt-url { (connector.receipt_url) }
        @if connector.receipt_url.starts_with('/') {
            p.callout.warn { "The node's configuration has no public URL. Put its address before this path." }
        }
        @if !connector.accepts_receipts {
            p.callout.warn { "Receipts are rejected until you save the receipt secret or topic below." }
        }
    } }
}
