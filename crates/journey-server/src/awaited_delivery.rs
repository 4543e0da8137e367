//! Warns of steps that await a delivery receipt that an SMTP connector cannot give.

use std::collections::BTreeSet;

use journey_model::{
    Catalog, CheckReport, Diagnostic, DocumentKind, MessageAwait, Source, Step, StepKind,
};
use journey_types::{CatalogRevision, Channel, WorkspaceId};

const ADVICE: &str =
    "use `await: sent`, or add an inbound webhook for your email provider's receipts";

/// Adds a warning for each step with `await: delivered` on one of the `smtp_channels`.
pub(crate) fn warn(
    smtp_channels: &BTreeSet<(WorkspaceId, Channel)>,
    sources: &[Source],
    report: &mut CheckReport,
) {
    if smtp_channels.is_empty() {
        return;
    }
    let documents = report.documents.iter().cloned();
    let documents: Vec<_> = documents.map(|document| document.published(1)).collect();
    let Ok(checked) = Catalog::build(CatalogRevision::default(), &documents) else {
        return;
    };
    for journey in checked.journeys.keys() {
        let id = journey.as_str();
        let mut documents = report.documents.iter();
        let document = documents.find(|it| it.kind == DocumentKind::Journey && it.id == id);
        let (Some(plan), Some(document)) = (checked.newest_plan(journey), document) else {
            continue;
        };
        let Some(source) = sources.iter().find(|it| it.name == document.source_name) else {
            continue;
        };
        let is_smtp = |channel: &&Channel| {
            smtp_channels.iter().any(|(workspace, served)| {
                let owners = &checked.owners;
                served == *channel && owners.serves(DocumentKind::Journey, id, Some(workspace))
            })
        };
        for step in &plan.steps {
            let Some(channel) = awaited_channels(step).iter().find(is_smtp) else {
                continue;
            };
            let message = format!(
                "step `{}` has `await: delivered`, but an SMTP connector serves `{channel}`: SMTP confirms only that the mail server accepted the mail, so the step keeps waiting",
                step.id
            );
            let warning = Diagnostic::of_document(source, &document.source, message, ADVICE);
            report.diagnostics.push(warning);
        }
    }
}

/// The channels on which a step awaits a delivery receipt.
fn awaited_channels(step: &Step) -> &[Channel] {
    if let StepKind::Message(message) = &step.kind
        && message.awaits == MessageAwait::Delivered
    {
        &message.channels
    } else {
        &[]
    }
}
