//! Estimates from a sample the audience overlap of journeys that share a channel and have no
//! priority rule.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_customer::kernel::CustomerState;
use journey_model::{
    Catalog, CheckReport, Diagnostic, DocumentKind, Plan, SERVICE_PURPOSE, Source, StepKind,
};
use journey_node::access::grant::Workspaces;
use journey_node::node::Node;
use journey_types::{CatalogRevision, Channel, JourneyId};

use crate::absent_traits::sample;
use crate::limits::{SHARED_AUDIENCE_PEOPLE_MIN, SHARED_AUDIENCE_PERCENT_MIN};

/// Warns about checked journeys whose customers also get messages from another journey.
pub async fn warn(
    node: &Node,
    workspaces: &Workspaces,
    sources: &[Source],
    report: &mut CheckReport,
) {
    let documents = report.documents.iter().cloned();
    let documents: Vec<_> = documents.map(|document| document.published(1)).collect();
    let Ok(checked) = Catalog::build(CatalogRevision::default(), &documents) else {
        return;
    };
    let published = node.catalog();
    let rivals = |journey| competing_journeys(journey, &checked, &published);
    if checked
        .journeys
        .keys()
        .all(|journey| rivals(journey).is_empty())
    {
        return;
    }
    let customers = sample(node, workspaces).await;
    for journey in checked.journeys.keys() {
        let people: Vec<_> = customers.iter().filter(|it| knows(it, journey)).collect();
        if people.len() < SHARED_AUDIENCE_PEOPLE_MIN {
            continue;
        }
        for (rival, channel) in rivals(journey) {
            // Two broadcasts are sent once each, so neither can take precedence.
            let is_broadcast =
                |id: &JourneyId| id.as_str().starts_with(JourneyId::BROADCAST_PREFIX);
            if is_broadcast(journey) && is_broadcast(rival) {
                continue;
            }
            let n_shared = people.iter().filter(|it| knows(it, rival)).count();
            let share = (n_shared * 100 + people.len() / 2) / people.len();
            if share < SHARED_AUDIENCE_PERCENT_MIN {
                continue;
            }
            let message = format!(
                "about {share}% of the customers in `{journey}` are also in `{rival}` ({n_shared} of {} sampled), and both send them messages by {channel}",
                people.len()
            );
            let advice = "set which journey takes precedence: use a different `priority`, or an `exclusive` group in a policy";
            let mut documents = report.documents.iter();
            let document = documents.find(|document| document.id == journey.as_str());
            let place = document.and_then(|document| {
                let mut sources = sources.iter();
                let source = sources.find(|source| source.name == document.source_name)?;
                Some((source, document.source.as_str()))
            });
            if let Some((source, text)) = place {
                let told = Diagnostic::of_document(source, text, message, advice);
                report.diagnostics.push(told);
            }
        }
    }
}

/// Published journeys that share a channel with this one, with no priority rule between them.
fn competing_journeys<'p>(
    journey: &JourneyId,
    checked: &Catalog,
    published: &'p Catalog,
) -> Vec<(&'p JourneyId, Channel)> {
    let Some(plan) = checked.newest_plan(journey) else {
        return Vec::new();
    };
    let channels = channels_of(plan);
    let is_ruled = |other: &Plan| {
        let are_grouped = |catalog: &Catalog| {
            let mut groups = catalog.policies.groups_of(journey);
            groups.any(|(_, group)| group.journeys.iter().any(|it| it.matches(&other.journey)))
        };
        other.policy.priority != plan.policy.priority
            || are_grouped(checked)
            || are_grouped(published)
    };
    let id = journey.as_str();
    let workspace = checked.owners.of(DocumentKind::Journey, id);
    let may_meet = |other: &JourneyId| {
        let of_other = published.owners.of(DocumentKind::Journey, other.as_str());
        of_other.is_none() || workspace.is_none() || of_other == workspace
    };
    let others = published.journeys.keys();
    let others = others.filter(|other| !checked.journeys.contains_key(*other) && may_meet(other));
    let rivals = others.filter_map(|other| {
        let rival = published.newest_plan(other)?;
        let shared = channels_of(rival).intersection(&channels).next().cloned()?;
        (!is_ruled(rival)).then_some((other, shared))
    });
    rivals.collect()
}

/// The channels that a journey sends on. Empty for service messages, which are always wanted.
fn channels_of(plan: &Plan) -> BTreeSet<Channel> {
    if plan.policy.purpose == SERVICE_PURPOSE {
        return BTreeSet::new();
    }
    let mut channels = BTreeSet::new();
    for step in &plan.steps {
        if let StepKind::Message(message) = &step.kind {
            channels.extend(message.channels.iter().cloned());
        }
    }
    channels
}

/// Whether the customer is or was in a journey.
fn knows(customer: &Arc<CustomerState>, journey: &JourneyId) -> bool {
    let memory = customer.journeys.memories.get(journey);
    memory.is_some_and(|memory| memory.newest.is_some())
}
