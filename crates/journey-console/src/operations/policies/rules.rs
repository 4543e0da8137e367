//! The combined rules of all policies as sentences, and their source documents.

use futures::future::try_join_all;
use journey_client::wire::{Document, GetDocumentRequest, ListDocumentsRequest};
use journey_client::{Client, ClientError};
use journey_expression::{CalendarPeriod, ZoneChoice};
use journey_model::{
    Cap, CapScope, Catalog, CatalogError, ChannelRule, DocumentKind, ExclusiveGroup, HoldAction,
    Policies, PublishedDocument, PurposeRule, QuietHours, SuppressionCause,
};
use journey_types::{CatalogRevision, Channel, ChannelKind, WorkspaceId};
use maud::{Html, html};

use crate::editors::yaml;
use crate::routes;
use crate::shell::visit::Visit;
use crate::widgets::format::{counted, instant};

pub(super) struct Published {
    documents: Vec<Document>,
    catalog: Result<Catalog, CatalogError>,
}

/// Loads the published policies with their sources.
pub(super) async fn load(client: &Client) -> Result<Published, ClientError> {
    let request = ListDocumentsRequest {
        kind: DocumentKind::Policy.to_string(),
        ..Default::default()
    };
    let listed = client.list_documents(request).await?;
    let reads = listed.documents.into_iter().map(|document| {
        client.get_document(GetDocumentRequest {
            kind: document.kind,
            id: document.id,
            version: document.version,
        })
    });
    let documents = try_join_all(reads).await?.into_iter();
    let documents = documents.filter_map(|response| response.document).collect();
    Ok(compile(documents))
}

pub(super) fn compile(documents: Vec<Document>) -> Published {
    let texts = documents.iter().map(|document| PublishedDocument {
        kind: DocumentKind::Policy,
        id: document.id.clone(),
        version: document.version,
        hash: document.hash.clone(),
        source_name: document.file.clone(),
        source: document.source.clone(),
    });
    let catalog = Catalog::build(CatalogRevision::new(1), &texts.collect::<Vec<_>>());
    Published { documents, catalog }
}

/// The rules in effect. Empty if they do not compile; the policies page shows the error.
pub(crate) async fn active(client: &Client) -> Result<Policies, ClientError> {
    Ok(load(client).await?.catalog.unwrap_or_default().policies)
}

/// The `default_purpose` that applies to a workspace, if a policy sets one.
pub(crate) async fn default_purpose(
    client: &Client,
    workspace: Option<&WorkspaceId>,
) -> Result<Option<String>, ClientError> {
    let catalog = load(client).await?.catalog.unwrap_or_default();
    Ok(catalog.around(workspace).policies.default_purpose.clone())
}

pub(super) fn section(published: &Published, visit: &Visit) -> Html {
    html! {
        @if published.documents.is_empty() {
            p {
                "No policy is published. Messages with the purpose " code { "service" } " are sent at any time. "
                "All others require an opt-in."
            }
        }
        @if visit.may_post(routes::RULES) {
            p { a href=(routes::RULES) { "Set frequency caps, quiet hours and tracking" } }
        }
        @match &published.catalog {
            Ok(catalog) => { (super::reports::links(catalog)) (rules(&catalog.policies)) }
            Err(error) => p.trouble { (error) }
        }
        @for document in &published.documents {
            details {
                summary { "Policy " (document.id) " (YAML)" }
                p.quiet { "Version " (document.version) ", " (instant(document.published_at.as_ref())) }
                pre { (document.source) }
            }
            @if visit.may_post(routes::YAML_PUBLISH) {
                p { a href=(yaml::address_of("policy", &document.id)) { "Edit policy " (document.id) } }
            }
        }
    }
}

fn rules(policies: &Policies) -> Html {
    let email = ChannelKind::Email.main_channel();
    let email = email.filter(|it| !policies.channels.contains_key(it));
    html! {
        @if let Some(text) = email.and_then(|it| describe_suppression(policies, &it)) {
            p { "Email: " (text) "." }
        }
        @if let Some(purpose) = &policies.default_purpose {
            p { "Default purpose: " code { (purpose) } ". It applies to journeys that name no purpose." }
        }
        @if let Some(tracking) = &policies.tracking {
            p { "Email tracking: on for customers who grant the purpose " code { (tracking.consent) } "." }
        }
        @if let Some(brake) = &policies.safety_brake {
            p { "Safety brake: a journey pauses at " (brake) "." }
        }
        div.columns {
            @if !policies.caps.is_empty() { div {
                h3 { "Frequency caps" }
                ul { @for (name, cap) in &policies.caps { li { b { (name) } ": " (describe_cap(cap)) } } }
            } }
            @if !policies.quiet_hours.is_empty() { div {
                h3 { "Quiet hours" }
                ul { @for hours in &policies.quiet_hours { li { (describe_hours(hours)) } } }
            } }
            @if !policies.purposes.is_empty() { div {
                h3 { "Purposes" }
                ul { @for (name, rule) in &policies.purposes { li {
                    b { (name) }
                    @if let Some(label) = &rule.label { " (" (label.text(None)) ")" }
                    ": " (describe_purpose(rule))
                } } }
            } }
            @if !policies.channels.is_empty() { div {
                h3 { "Channels" }
                ul { @for (name, rule) in &policies.channels { li { b { (name) } ": " (describe_channel(rule))
                    @if let Some(text) = describe_suppression(policies, name) { "; " (text) }
                } } }
            } }
            @if !policies.exclusive.is_empty() { div {
                h3 { "Exclusive groups" }
                ul { @for (name, group) in &policies.exclusive { li { b { (name) } ": " (describe_group(group)) } } }
            } }
        }
    }
}

fn describe_cap(cap: &Cap) -> Html {
    let coverage = &cap.coverage;
    html! {
        "at most " (counted(cap.max, "message"))
        @match cap.period {
            None => { " in " (cap.per) }
            Some(CalendarPeriod::Day) => " per calendar day",
            Some(CalendarPeriod::Week) => " per calendar week",
            Some(CalendarPeriod::Month) => " per calendar month",
        }
        @match cap.scope {
            CapScope::Customer => {}
            CapScope::Purpose => ", per purpose",
            CapScope::Journey => ", per journey",
            CapScope::Channel => ", per channel",
        }
        @if let Some(purposes) = &coverage.purposes { ", counting messages for " (list(purposes)) }
        @if let Some(channels) = &coverage.channels { ", counting messages by " (list(channels)) }
        @if let Some(journeys) = &coverage.journeys { ", counting messages from " (list(journeys)) }
        @if let Some(least) = cap.shrinks_to { ", down to " (least) " for unhappy customers" }
        @if cap.opt_in { ", only in journeys that list this cap" }
        ". A message over the cap " (describe_action(cap.action))
    }
}

fn describe_action(action: HoldAction) -> String {
    match action {
        HoldAction::Defer(at_most) => format!("is deferred for up to {at_most}."),
        HoldAction::Skip => "is skipped.".to_owned(),
        HoldAction::Digest => "is combined with others into a digest.".to_owned(),
    }
}

fn describe_hours(hours: &QuietHours) -> Html {
    html! {
        "from " (hours.from) " to " (hours.to) " "
        @match &hours.zone {
            ZoneChoice::Customer => "in the customer's time zone",
            ZoneChoice::Named(zone) => (zone),
        }
        @if !hours.except.is_empty() { ", except for " (list(&hours.except)) }
        ". A message " (describe_action(hours.action))
    }
}

fn describe_purpose(rule: &PurposeRule) -> Html {
    html! {
        @if rule.is_granted { "sent unless the customer opts out" } @else { "sent only if the customer opts in" }
        @if !rule.channels.is_empty() { "; separate consent for " (list(&rule.channels)) }
    }
}

fn describe_suppression(policies: &Policies, channel: &Channel) -> Option<String> {
    let describe = |cause: &SuppressionCause| match cause {
        SuppressionCause::Bounced => "a hard bounce".to_owned(),
        SuppressionCause::Complained => "a spam complaint".to_owned(),
    };
    let mut causes = Vec::from_iter(policies.suppress_on(channel).iter().map(describe));
    let limit = policies.soft_bounce_limit(channel);
    if limit > 0 {
        causes.push(counted(u32::from(limit), "consecutive soft bounce"));
    }
    (!causes.is_empty()).then(|| format!("an address is suppressed after {}", causes.join(" or ")))
}

fn describe_channel(rule: &ChannelRule) -> Html {
    html! {
        @match &rule.address {
            Some(address) => { "to " code { (address.source()) } }
            None if rule.has_devices => { "to the customer's registered devices" }
            None if rule.inbox.is_some() => "to every customer",
            None => "the worker or connector resolves the address"
        }
        @if let Some(inbox) = rule.inbox { ", kept in the in-app inbox for " (inbox.keep_for) }
        @if let Some(rate) = rule.rate { ", at most " (rate) }
        @if let Some(warm_up) = rule.warm_up { ", warming up " (warm_up) }
    }
}

fn describe_group(group: &ExclusiveGroup) -> String {
    let journeys = list(&group.journeys);
    let action = describe_action(group.action);
    format!(
        "among {journeys}, only the running journey with the highest priority sends. A message \
         from another journey {action}"
    )
}

fn list(names: &[impl ToString]) -> String {
    let names: Vec<String> = names.iter().map(ToString::to_string).collect();
    names.join(", ")
}
