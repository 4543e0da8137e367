//! Explains why the opens or clicks of a message are not recorded.

use journey_content::{Content, urls_in};
use journey_customer::messaging::engagement::{CLICKED, OPENED};
use journey_edit::condition::message_name;
use journey_model::{Catalog, DocumentKind, Plan, SERVICE_PURPOSE, TrackingPolicy};
use journey_types::{ContentId, JourneyId};
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;

/// Template syntax with which a message can produce a link that its source does not show.
const DYNAMIC_LINKS: [&str; 4] = ["({{", "=\"{{", "://{{", "{%"];

/// Why an event is never raised.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Untracked {
    /// No policy tracks the event.
    Off,
    /// The policy excludes the journey of this message, or its purpose.
    Excluded(String),
    /// This message has no link to a tracked domain.
    NoLink(String),
    /// This message is neither an email nor an in-app message.
    OtherChannel(String),
}

impl Untracked {
    /// Why no message raises `event`, which is an open or a click.
    pub(crate) fn of_any(catalog: &Catalog, event: &str) -> Option<Self> {
        let mut channels = catalog.policies.channels.values();
        let has_inbox = channels.any(|it| it.inbox.is_some());
        (policy_for(catalog, event).is_none() && !has_inbox).then_some(Self::Off)
    }

    /// Why one message does not raise `event`. `None` also for an unknown message.
    pub(crate) fn of(catalog: &Catalog, event: &str, id: &str) -> Option<Self> {
        let (content, policies) = (catalog.contents.get(id)?, &catalog.policies);
        let channels = || content.variants.keys();
        let mut rules = channels().filter_map(|it| policies.channels.get(it));
        if rules.any(|it| it.inbox.is_some()) {
            return None;
        }
        let name = message_name(id);
        if !channels().any(|it| policies.is_email(it)) {
            return Some(Self::OtherChannel(name));
        }
        let Some(policy) = policy_for(catalog, event) else {
            return Some(Self::Off);
        };
        let plans = catalog.journeys.keys();
        let plans = plans.filter_map(|it| catalog.newest_plan(it));
        let senders = plans.filter(|plan| messages_of(plan).any(|it| it.as_str() == id));
        let covered = senders.map(|plan| {
            let default = policies.default_purpose.as_ref();
            let purpose = default.filter(|_| !plan.names_purpose);
            let purpose = purpose.unwrap_or(&plan.policy.purpose);
            policy.scope.covers(purpose, &plan.journey)
        });
        if covered.max() == Some(false) {
            return Some(Self::Excluded(name));
        }
        (event == CLICKED && !may_have_link(content, policy)).then_some(Self::NoLink(name))
    }

    /// The cause as the start of a sentence.
    pub(crate) fn cause(&self, event: &str) -> String {
        let action = if event == CLICKED { "Click" } else { "Open" };
        match self {
            Self::Off => format!("{action} tracking is off"),
            Self::Excluded(name) => {
                format!("Tracking excludes the purpose or the journey of the message “{name}”")
            }
            Self::NoLink(name) => format!("The message “{name}” has no link to a tracked domain"),
            Self::OtherChannel(name) => {
                format!("Only emails and in-app messages are tracked, and “{name}” is neither")
            }
        }
    }
}

/// Names the results that the report will lack, for the first marketing email of a draft's journeys
/// that lacks any. Sending without tracking is not a mistake, so this is no warning.
pub(crate) async fn note(app: &App, text: &str) -> Result<Html, Fault> {
    let compiled = app
        .published
        .with_draft(&app.client, &app.memory, text)
        .await?;
    let documents = journey_edit::documents(text).unwrap_or_default();
    let journeys = documents.iter().filter(|it| it.kind == "journey");
    let mut notes = journeys.filter_map(|journey| {
        let workspace = compiled
            .catalog
            .owners
            .of(DocumentKind::Journey, &journey.id);
        let catalog = compiled.catalog.around(workspace);
        let plan = catalog.newest_plan(&JourneyId::new(&journey.id).ok()?)?;
        let mut messages = messages_of(plan).filter(|_| plan.policy.purpose != SERVICE_PURPOSE);
        messages.find_map(|id| lacking_results(catalog, id.as_str()))
    });
    Ok(html! { @if let Some((cause, results)) = notes.next() {
        p.callout { (cause) ", so the report will show no " (results) ". " (settings_link()) }
    } })
}

/// The cause, and the results that the report of a message lacks.
fn lacking_results(catalog: &Catalog, id: &str) -> Option<(String, &'static str)> {
    let [opens, clicks] = [OPENED, CLICKED].map(|it| Untracked::of(catalog, it, id));
    Some(match (opens, clicks) {
        (Some(Untracked::OtherChannel(_)), _) | (None, None) => return None,
        (Some(Untracked::Off), Some(Untracked::Off)) => {
            ("Tracking is off".to_owned(), "opens or clicks")
        }
        (Some(_), Some(it)) => (it.cause(CLICKED), "opens or clicks"),
        (Some(it), None) => (it.cause(OPENED), "opens"),
        (None, Some(it)) => (it.cause(CLICKED), "clicks"),
    })
}

/// The link to the form that turns tracking on.
pub(crate) fn settings_link() -> Html {
    html! { a href=(routes::RULES) { "Tracking settings" } }
}

/// The messages that a journey sends.
pub(super) fn messages_of(plan: &Plan) -> impl Iterator<Item = &ContentId> {
    plan.messages().map(|(_, message)| &message.content)
}

fn policy_for<'c>(catalog: &'c Catalog, event: &str) -> Option<&'c TrackingPolicy> {
    let policy = catalog.policies.tracking.as_deref();
    policy.filter(|it| {
        if event == CLICKED {
            it.clicks
        } else {
            it.opens
        }
    })
}

fn may_have_link(content: &Content, policy: &TrackingPolicy) -> bool {
    let variants = content.variants.values().flatten();
    variants.flat_map(|it| it.fields.values()).any(|text| {
        DYNAMIC_LINKS.iter().any(|it| text.contains(it))
            || urls_in(text).any(|at| policy.covers_link(&text[at]))
    })
}
