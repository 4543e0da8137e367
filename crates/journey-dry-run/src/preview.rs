//! Previews each message on every channel and in every locale.

use std::collections::BTreeMap;

use journey_content::{Content, Rendered, fill_recipient, readable};
use journey_expression::{
    CustomerScope, Derived, InstanceScope, NoHistory, Scope, resolve_zone, zone_of_traits,
};
use journey_model::{Catalog, DocumentKind, EntryTrigger, Plan, StepKind};
use journey_model::{DefaultReasons, SERVICE_PURPOSE};
use journey_types::sms::{SmsLength, TEMPLATE_ID};
use journey_types::{
    ChannelKind, CustomerEvent, CustomerId, CustomerKey, EventId, EventName, SourceName, StepId,
    TimeSpan, Timestamp, Value, WorkspaceId,
};
use serde::Serialize;

use crate::compile::Compiled;
use crate::compose::{compose_sample, purpose_of};

/// The customer and the journey context that previews are rendered for.
#[derive(Debug, Clone)]
pub struct PreviewReader {
    /// The customer's workspace.
    pub workspace: WorkspaceId,
    /// The customer.
    pub id: CustomerId,
    /// The customer's traits.
    pub traits: BTreeMap<String, Value>,
    /// The customer's lifecycle stage, if known.
    pub lifecycle: Option<String>,
    /// The properties of the entry event.
    pub properties: BTreeMap<String, Value>,
    /// The input of the enroll call.
    pub input: BTreeMap<String, Value>,
    /// The variables of the instance.
    pub vars: BTreeMap<String, Value>,
    /// The value of `address` in an HTTP request.
    pub address: Option<String>,
    /// The time of rendering.
    pub now: Timestamp,
    /// The node's public URL, which determines the length of the links in an SMS.
    pub public_url: Option<String>,
}

/// One rendered variant of a content.
#[derive(Debug, Clone, Serialize)]
pub struct Preview {
    /// The content, or the journey of a `call` step.
    pub content: String,
    /// The `call` step, if this is its HTTP request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// The channel, or the connector of a `call` step.
    pub channel: String,
    /// The kind of the channel.
    #[serde(skip)]
    pub kind: ChannelKind,
    /// The variant's locale, or `None` for the default variant.
    pub locale: Option<String>,
    /// Whether the customer would get this variant on its channel.
    pub is_chosen: bool,
    /// The rendered fields, or `None` if the message would not be sent.
    pub rendered: Option<Rendered>,
    /// The complete message with its layout and sample links, or `None` if it would not be sent.
    #[serde(skip)]
    pub composed: Option<Rendered>,
    /// The size of an SMS, with its links as long as at dispatch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sms: Option<SmsLength>,
    /// The index of the variant among the variants of its channel.
    #[serde(skip)]
    pub position: usize,
    /// The workspace of the content, or else the customer's.
    #[serde(skip)]
    pub workspace: WorkspaceId,
    /// The reason why the message would not be sent.
    pub error: Option<String>,
}

/// Renders every variant of every content in its own locale, and then the HTTP request of every
/// `call` step.
#[must_use]
pub fn previews(compiled: &Compiled, reader: &PreviewReader) -> Vec<Preview> {
    let contents = compiled.catalog.contents.values();
    let journeys = compiled.catalog.journeys.keys();
    let plans = journeys.filter_map(|journey| compiled.catalog.newest_plan(journey));
    contents
        .flat_map(|content| reader.previews(content, &compiled.catalog))
        .chain(plans.flat_map(|plan| reader.requests(plan)))
        .collect()
}

impl PreviewReader {
    /// A sample customer without any data.
    ///
    /// # Panics
    /// Never: the ID is valid.
    #[must_use]
    pub fn unknown(now: Timestamp) -> Self {
        Self {
            workspace: WorkspaceId::default_workspace(),
            id: CustomerId::new("ann").expect("a valid id"),
            traits: BTreeMap::new(),
            lifecycle: None,
            properties: BTreeMap::new(),
            input: BTreeMap::new(),
            vars: BTreeMap::new(),
            address: None,
            now,
            public_url: None,
        }
    }

    /// Renders every variant of a content in its own locale.
    #[must_use]
    pub fn previews(&self, content: &Content, catalog: &Catalog) -> Vec<Preview> {
        let sender = sender_of(catalog, content);
        let entry = self.entry(sender);
        let owner = catalog
            .owners
            .of(DocumentKind::Content, content.id.as_str());
        let workspace = owner.unwrap_or(&self.workspace);
        let purpose = purpose_of(sender.map(|sender| sender.plan));

        let policies = &catalog.within(workspace).policies;
        let content = content.with_kinds(&|it| policies.is_email(it));
        let content = content.with_brand(&catalog.within(workspace).brand);
        let mut previews = Vec::new();
        for (channel, variants) in &content.variants {
            let kind = policies.kind_of(channel.as_str());
            let chosen = content.position_for(channel, &self.scope(&self.traits, &entry, sender));
            for (position, variant) in variants.iter().enumerate() {
                let mut traits = self.traits.clone();
                if let Some(locale) = &variant.locale {
                    traits.insert("locale".to_owned(), Value::text(locale.as_str()));
                }
                let derived = derived_of(sender, &traits);
                let mut scope = self.scope(&traits, &entry, sender);
                scope.derived = &derived;
                let key = sender.and_then(|sender| key_of(sender.plan, &scope));
                if let Some(instance) = &mut scope.instance {
                    instance.key = key.as_deref();
                }
                let written = content.render_variant(channel, position, &scope);
                let (stored, error) = match written {
                    Ok(stored) if stored.contains_key(journey_content::SKIP_REASON) => {
                        let reason = &stored[journey_content::SKIP_REASON];
                        (
                            None,
                            Some(format!("the template skips this message: {reason}")),
                        )
                    }
                    Ok(mut stored) => {
                        // Without an address, a request shows the variable's name.
                        let address = self.address.as_deref();
                        fill_recipient(&mut stored, address, None).unwrap_or_default();
                        (Some(stored), None)
                    }
                    Err(error) => (None, Some(error.reason)),
                };

                let is_sms =
                    |it: &&Rendered| kind == ChannelKind::Sms && !it.contains_key(TEMPLATE_ID);
                let sms = stored.as_ref().filter(is_sms).map(|it| {
                    let (plan, url) = (sender.map(|it| it.plan), self.public_url.as_deref());
                    catalog.within(workspace).sms_length(channel, it, plan, url)
                });
                previews.push(Preview {
                    sms,
                    kind,
                    content: content.id.to_string(),
                    step: None,
                    channel: channel.to_string(),
                    locale: variant.locale.clone(),
                    is_chosen: chosen == Some(position),
                    rendered: stored.as_ref().map(readable),
                    composed: stored
                        .map(|it| compose_sample(catalog.within(workspace), channel, &it, purpose)),
                    position,
                    workspace: workspace.clone(),
                    error,
                });
            }
        }
        previews
    }

    /// The HTTP requests of a journey's `call` steps.
    fn requests(&self, plan: &Plan) -> Vec<Preview> {
        let previews = plan.steps.iter().filter_map(|step| {
            let StepKind::Call(call) = &step.kind else {
                return None;
            };
            let (Some(request), journey_types::Destination::Connector(connector)) =
                (&call.request, &call.to)
            else {
                return None;
            };
            let step = &step.id;
            let sender = Some(Sender { plan, step });
            let entry = self.entry(sender);
            let mut scope = self.scope(&self.traits, &entry, sender);
            let key = key_of(plan, &scope);
            if let Some(instance) = &mut scope.instance {
                instance.key = key.as_deref();
            }
            let rendered = request.render(&scope);
            Some(Preview {
                content: plan.journey.to_string(),
                step: Some(step.to_string()),
                channel: connector.to_string(),
                locale: None,
                is_chosen: false,
                error: rendered.as_ref().err().map(|it| it.reason.clone()),
                rendered: rendered.ok(),
                composed: None,
                sms: None,
                kind: ChannelKind::Other,
                position: 0,
                workspace: self.workspace.clone(),
            })
        });
        previews.collect()
    }

    /// The event by which the customer would have entered the journey.
    fn entry(&self, sender: Option<Sender<'_>>) -> CustomerEvent {
        let rules = sender.iter().flat_map(|sender| &sender.plan.entry);
        let mut names = rules.filter_map(|rule| match &rule.trigger {
            EntryTrigger::Event { name, .. } => Some(name.clone()),
            EntryTrigger::Api
            | EntryTrigger::Qualify
            | EntryTrigger::Schedule(_)
            | EntryTrigger::AfterJourney { .. } => None,
        });
        let name = names.next();
        CustomerEvent {
            customer: CustomerKey {
                workspace: self.workspace.clone(),
                customer: self.id.clone(),
            },
            source: SourceName::new("preview").expect("a valid name"),
            id: EventId::new("1").expect("a valid id"),
            name: name.unwrap_or_else(|| EventName::new("preview").expect("a valid name")),
            occurred_at: self.now,
            channel: None,
            device: None,
            properties: self.properties.clone(),
        }
    }

    fn scope<'s>(
        &'s self,
        traits: &'s BTreeMap<String, Value>,
        entry: &'s CustomerEvent,
        sender: Option<Sender<'s>>,
    ) -> Scope<'s> {
        let journey_zone = sender.and_then(|sender| sender.plan.zone.as_deref());
        Scope {
            event: None,
            entry: Some(entry),
            input: Some(&self.input),
            instance: sender.map(|sender| InstanceScope {
                key: None,
                step: sender.step,
                entered_at: self.now,
                shift: TimeSpan::ZERO,
            }),
            vars: Some(&self.vars),
            customer: CustomerScope {
                id: &self.id,
                traits,
                lifecycle: self.lifecycle.as_deref(),
                zone: zone_of_traits(traits)
                    .unwrap_or_else(|| resolve_zone(None, journey_zone, None)),
            },
            history: &NoHistory,
            journeys: &NoHistory,
            derived: Derived::nothing(),
            now: self.now,
        }
    }
}

/// The first step that sends a content.
#[derive(Debug, Clone, Copy)]
struct Sender<'c> {
    plan: &'c Plan,
    step: &'c StepId,
}

fn sender_of<'c>(catalog: &'c Catalog, content: &Content) -> Option<Sender<'c>> {
    let mut journeys = catalog.journeys.keys();
    journeys.find_map(|journey| {
        let plan = catalog.newest_plan(journey)?;
        let mut steps = plan.steps.iter();
        let sends =
            |kind: &StepKind| matches!(kind, StepKind::Message(it) if it.content == content.id);
        let step = steps.find(|step| sends(&step.kind))?;
        let step = &step.id;
        Some(Sender { plan, step })
    })
}

/// The `public_reason` that the message would have, and no other derived data.
fn derived_of(sender: Option<Sender<'_>>, traits: &BTreeMap<String, Value>) -> Derived {
    let locale = traits.get("locale").and_then(Value::as_text);
    let public_reason = match sender {
        Some(Sender { plan, step }) => plan.public_reason(step, plan, locale),
        None => DefaultReasons::of(locale).message(SERVICE_PURPOSE, None),
    };
    Derived {
        public_reason,
        ..Derived::default()
    }
}

/// The key that the instance would have.
fn key_of(plan: &Plan, scope: &Scope<'_>) -> Option<String> {
    let scope = Scope {
        event: scope.entry,
        ..*scope
    };
    let key = plan.key.as_ref()?.evaluate(&scope).ok()?.simplified();
    if let Value::Text(key) = key {
        return Some(key);
    }
    matches!(key, Value::Int(_) | Value::Bool(_)).then(|| key.to_string())
}
