//! Checks that a new content version is compatible with published journeys and their instances.

use std::collections::BTreeSet;
use std::ops::Range;

use journey_content::{Content, lacks};
use journey_types::{Channel, JourneyId};

use super::{File, Part};
use crate::catalog::Catalog;
use crate::document::Document;
use crate::plan::{Plan, StepKind};

/// Reports channels that published journeys send on and that a new version of their content no
/// longer has. Running instances use the newest content that has one of their channels.
pub(super) fn reject_removed_channels(files: &mut [File<'_>], published: &Catalog) {
    let replaced: BTreeSet<JourneyId> = files.iter().flat_map(File::journey_ids).collect();
    for file in files {
        for (span, content) in contents_of(&file.parts) {
            for (journey, plan, is_newest) in plans_of(published) {
                let lost = removed_channels(plan, content);
                if lost.is_empty() {
                    continue;
                }
                let message = format!(
                    "`{journey}` version {} sends this content on {}, for which it no longer has a variant",
                    plan.version,
                    list(&lost)
                );
                if is_newest && !replaced.contains(journey) {
                    let advice = "keep the variant, or also publish a version of the journey without the channel";
                    file.problems.error(span.clone(), message, advice);
                } else {
                    let advice = "instances that still run on that version skip the channel";
                    file.problems.warning(span.clone(), message, advice);
                }
            }
        }
    }
}

/// Reports data that a new content version reads and instances of published journeys lack.
pub(super) fn reject_new_needs(files: &mut [File<'_>], published: &Catalog) {
    let replaced: BTreeSet<JourneyId> = files.iter().flat_map(File::journey_ids).collect();
    for file in files {
        let dependents = file.dependents.iter().map(|(span, it)| (span, it));
        for (span, content) in contents_of(&file.parts).chain(dependents) {
            let needs = content.needs();
            // A journey version in the same publish is checked against this content separately.
            let plans = plans_of(published);
            for (journey, plan, is_newest) in
                plans.filter(|(journey, _, is_newest)| !is_newest || !replaced.contains(*journey))
            {
                let sent: BTreeSet<&Channel> = channels_of(plan, content).collect();
                let lacks = sent.into_iter().flat_map(|channel| {
                    let needs = needs.get(channel);
                    let lacks = needs.map(|needs| lacks(needs, plan.trigger_kinds()));
                    lacks.into_iter().flatten().map(move |lack| (channel, lack))
                });
                for (channel, lack) in lacks {
                    let message = format!(
                        "`{journey}` version {} sends this content, and it reads {} on `{channel}`, {}",
                        plan.version, lack.what, lack.why
                    );
                    if lack.is_sure && is_newest {
                        file.problems.error(span.clone(), message, lack.advice);
                    } else {
                        file.problems.warning(span.clone(), message, lack.advice);
                    }
                }
            }
        }
    }
}

/// The contents of a file, each with the span of its id.
fn contents_of(parts: &[Part]) -> impl Iterator<Item = (&Range<usize>, &Content)> {
    parts.iter().filter_map(|part| match &part.document {
        Some(Document::Content(content)) => Some((&part.id_span, content)),
        Some(
            Document::Journey(_)
            | Document::Policy(_)
            | Document::Schema(_)
            | Document::Map(_)
            | Document::InboundWebhook(_)
            | Document::TouchpointMap(_)
            | Document::Form(_)
            | Document::Template(_)
            | Document::Segment(_)
            | Document::Identity(_)
            | Document::Context(_),
        )
        | None => None,
    })
}

/// Every published version of every journey, and whether it is the newest.
fn plans_of(published: &Catalog) -> impl Iterator<Item = (&JourneyId, &Plan, bool)> {
    published.journeys.iter().flat_map(|(journey, versions)| {
        let plans = versions.versions.iter();
        plans.map(move |(version, plan)| (journey, &**plan, *version == versions.newest))
    })
}

fn removed_channels<'p>(plan: &'p Plan, content: &Content) -> BTreeSet<&'p Channel> {
    channels_of(plan, content)
        .filter(|channel| !content.variants.contains_key(*channel))
        .collect()
}

/// The channels on which a journey sends a content.
fn channels_of<'p>(plan: &'p Plan, content: &Content) -> impl Iterator<Item = &'p Channel> {
    let messages = plan.steps.iter().filter_map(|step| {
        if let StepKind::Message(message) = &step.kind {
            Some(message)
        } else {
            None
        }
    });
    let messages = messages.filter(|message| message.content == content.id);
    messages.flat_map(|message| &message.channels)
}

fn list(channels: &BTreeSet<&Channel>) -> String {
    let quoted: Vec<String> = channels
        .iter()
        .map(|channel| format!("`{channel}`"))
        .collect();
    quoted.join(", ")
}
