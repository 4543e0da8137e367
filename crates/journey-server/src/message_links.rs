//! Warns of journeys whose messages need a link that the node cannot create.

use journey_model::{
    Catalog, CheckReport, Diagnostic, DocumentKind, MessageStep, Plan, PublishedDocument,
    SERVICE_PURPOSE, Source, StepKind,
};
use journey_node::node::Node;
use journey_types::CatalogRevision;

const ADVICE: &str = "start every node with --public-url and --public-listen";

/// Adds a warning for each checked content and journey that needs a public URL, if there is none.
pub(crate) fn warn(node: &Node, sources: &[Source], report: &mut CheckReport) {
    if node.public_url().is_some() {
        return;
    }
    let documents = report.documents.iter().cloned();
    let documents = documents.map(|document| document.published(u32::MAX));
    let documents: Vec<_> = documents.chain(published_partials(node)).collect();
    let Ok(checked) = Catalog::build(CatalogRevision::default(), &documents) else {
        return;
    };
    let published = node.catalog();
    for document in &report.documents {
        let message = if document.kind == DocumentKind::Content {
            unusable_variable(&checked, &document.id)
        } else if document.kind == DocumentKind::Journey {
            missing_link(&checked, &published, &document.id)
        } else {
            None
        };
        let source = sources.iter().find(|it| it.name == document.source_name);
        if let (Some(message), Some(source)) = (message, source) {
            // The warning points at the document's first key, not at its separator.
            let text = document.source.trim_start_matches("---").trim_start();
            let warning = Diagnostic::of_document(source, text, message, ADVICE);
            report.diagnostics.push(warning);
        }
    }
}

/// A checked content can read a link variable in a partial that is already published.
fn published_partials(node: &Node) -> Vec<PublishedDocument> {
    let (metadata, kind) = (node.metadata().current(), DocumentKind::Partial);
    let partials = metadata.documents().filter(|it| it.kind == kind.word());
    let partials = partials.map(|it| PublishedDocument {
        kind,
        id: it.id.clone(),
        version: it.version,
        hash: it.hash.clone(),
        source_name: it.source_name.clone(),
        source: it.source.clone(),
    });
    partials.collect()
}

fn unusable_variable(checked: &Catalog, id: &str) -> Option<String> {
    let variable = checked.contents.get(id)?.link_variable()?;
    Some(format!(
        "content `{id}` uses `{variable}`, but the node has no public URL, so these messages are not sent"
    ))
}

fn missing_link(checked: &Catalog, published: &Catalog, id: &str) -> Option<String> {
    let workspace = checked.owners.of(DocumentKind::Journey, id);
    let plan = checked.around(workspace).newest_plan(&id.parse().ok()?)?;
    let defaults = [checked, published].map(|it| &it.around(workspace).policies.default_purpose);
    let default = defaults.into_iter().flatten().next();
    let purpose = default.filter(|_| !plan.names_purpose);
    let purpose = purpose.unwrap_or(&plan.policy.purpose);
    (purpose != SERVICE_PURPOSE && sends_email(plan)).then(|| {
        format!(
            "journey `{id}` sends email for the purpose `{purpose}`, but the node has no public URL, so journeyd adds no unsubscribe link"
        )
    })
}

fn sends_email(plan: &Plan) -> bool {
    let has_email = |step: &MessageStep| step.channels.iter().any(|it| it.as_str() == "email");
    let mut steps = plan.steps.iter();
    steps.any(|step| matches!(&step.kind, StepKind::Message(message) if has_email(message)))
}
