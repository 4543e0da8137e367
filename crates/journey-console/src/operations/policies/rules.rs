//! The rules of all policies together, in words, with the documents that they stand in.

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
use crate::widgets::format::{counted, instant};

/// The policies that are published.
pub(super) struct Published {
    documents: Vec<Document>,
    catalog: Result<Catalog, CatalogError>,
}

/// Reads them with their texts.
pub(super) async fn published(client: &Client) -> Result<Published, ClientError> {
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
    let documents = documents.filter_map(|answer| answer.document).collect();
    Ok(read(documents))
}

/// What published documents say together.
pub(super) fn read(documents: Vec<Document>) -> Published {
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

/// The rules alone, for pages that say what holds for a customer.
pub(crate) async fn active(client: &Client) -> Result<Policies, ClientError> {
    let published = published(client).await?;
    // The page of the policies says what is wrong with them.
    Ok(published.catalog.unwrap_or_default().policies)
}

/// The `default_purpose` that applies to a workspace, if a policy sets one.
pub(crate) async fn default_purpose(
    client: &Client,
    workspace: Option<&WorkspaceId>,
) -> Result<Option<String>, ClientError> {
    let catalog = published(client).await?.catalog.unwrap_or_default();
    Ok(catalog.around(workspace).policies.default_purpose.clone())
}

pub(super) fn section(published: &Published) -> Html {
    html! {
        @if published.documents.is_empty() {
            p {
                "No policy is published. Messages with the purpose " code { "service" } " are sent at any time. "
                "All others require an opt-in."
            }
        }
        p { a href=(routes::RULES) { "Set frequency caps, quiet hours and tracking" } }
        @match &published.catalog {
            Ok(catalog) => { (super::global_holdout::rules(catalog)) (super::bad_outcomes::rules(catalog)) (rules(&catalog.policies)) }
            Err(error) => p.trouble { (error) }
        }
        @for document in &published.documents { (written(document)) }
    }
}

/// A document as its author wrote it.
fn written(document: &Document) -> Html {
    html! {
        details {
            summary { "Policy " (document.id) " (YAML)" }
            p.quiet { "Version " (document.version) ", " (instant(document.published_at.as_ref())) }
            pre { (document.source) }
        }
        p { a href=(yaml::address_of("policy", &document.id)) { "Edit policy " (document.id) } }
    }
}

fn rules(policies: &Policies) -> Html {
    let email = ChannelKind::Email.main_channel();
    let email = email.filter(|it| !policies.channels.contains_key(it));
    html! {
        @if let Some(text) = email.and_then(|it| suppression_in_words(policies, &it)) {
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
                ul { @for (name, cap) in &policies.caps { li { b { (name) } ": " (cap_in_words(cap)) } } }
            } }
            @if !policies.quiet_hours.is_empty() { div {
                h3 { "Quiet hours" }
                ul { @for hours in &policies.quiet_hours { li { (hours_in_words(hours)) } } }
            } }
            @if !policies.purposes.is_empty() { div {
                h3 { "Purposes" }
                ul { @for (name, rule) in &policies.purposes { li {
                    b { (name) }
                    @if let Some(label) = &rule.label { " (" (label.text(None)) ")" }
                    ": " (purpose_in_words(rule))
                } } }
            } }
            @if !policies.channels.is_empty() { div {
                h3 { "Channels" }
                ul { @for (name, rule) in &policies.channels { li { b { (name) } ": " (channel_in_words(rule))
                    @if let Some(text) = suppression_in_words(policies, name) { "; " (text) }
                } } }
            } }
            @if !policies.exclusive.is_empty() { div {
                h3 { "Exclusive groups" }
                ul { @for (name, group) in &policies.exclusive { li { b { (name) } ": " (group_in_words(group)) } } }
            } }
        }
    }
}

fn cap_in_words(cap: &Cap) -> String {
    let window = match cap.period {
        None => format!("in {}", cap.per),
        Some(CalendarPeriod::Day) => "per calendar day".to_owned(),
        Some(CalendarPeriod::Week) => "per calendar week".to_owned(),
        Some(CalendarPeriod::Month) => "per calendar month".to_owned(),
    };
    let mut text = format!("at most {} {window}", counted(cap.max, "message"));
    let each = match cap.scope {
        CapScope::Customer => "",
        CapScope::Purpose => ", per purpose",
        CapScope::Journey => ", per journey",
        CapScope::Channel => ", per channel",
    };
    text.push_str(each);
    for (word, names) in [
        ("for", cap.coverage.purposes.as_deref().map(list)),
        ("by", cap.coverage.channels.as_deref().map(list)),
        ("from", cap.coverage.journeys.as_deref().map(list)),
    ] {
        if let Some(names) = names {
            text.push_str(&format!(", counting messages {word} {names}"));
        }
    }
    if let Some(least) = cap.shrinks_to {
        text.push_str(&format!(", down to {least} for unhappy customers"));
    }
    if cap.opt_in {
        text.push_str(", only in journeys that list this cap");
    }
    text + ". A message over the cap " + &action_in_words(cap.action)
}

fn action_in_words(action: HoldAction) -> String {
    match action {
        HoldAction::Defer(at_most) => format!("is deferred for up to {at_most}."),
        HoldAction::Skip => "is skipped.".to_owned(),
        HoldAction::Digest => "is combined with others into a digest.".to_owned(),
    }
}

fn hours_in_words(hours: &QuietHours) -> String {
    let zone = match &hours.zone {
        ZoneChoice::Customer => "in the customer's time zone",
        ZoneChoice::Named(zone) => zone,
    };
    let except = match hours.except.as_slice() {
        [] => String::new(),
        except => format!(", except for {}", list(except)),
    };
    let action = action_in_words(hours.action);
    format!(
        "from {} to {} {zone}{except}. A message {action}",
        hours.from, hours.to
    )
}

fn purpose_in_words(rule: &PurposeRule) -> String {
    let mut text = if rule.is_granted {
        "sent unless the customer opts out"
    } else {
        "sent only if the customer opts in"
    }
    .to_owned();
    if !rule.channels.is_empty() {
        text.push_str(&format!("; separate consent for {}", list(&rule.channels)));
    }
    text
}

fn suppression_in_words(policies: &Policies, channel: &Channel) -> Option<String> {
    let causes = policies
        .suppress_on(channel)
        .iter()
        .map(|cause| match cause {
            SuppressionCause::Bounced => "a hard bounce",
            SuppressionCause::Complained => "a spam complaint",
        });
    let mut causes: Vec<String> = causes.map(str::to_owned).collect();
    let limit = policies.soft_bounce_limit(channel);
    if limit > 0 {
        causes.push(counted(u32::from(limit), "consecutive soft bounce"));
    }
    (!causes.is_empty()).then(|| format!("an address is suppressed after {}", causes.join(" or ")))
}

fn channel_in_words(rule: &ChannelRule) -> Html {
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

fn group_in_words(group: &ExclusiveGroup) -> String {
    let journeys = list(&group.journeys);
    let action = action_in_words(group.action);
    format!(
        "among {journeys}, only the running journey with the highest priority sends. A message \
         from another journey {action}"
    )
}

fn list(names: &[impl ToString]) -> String {
    let names: Vec<String> = names.iter().map(ToString::to_string).collect();
    names.join(", ")
}
