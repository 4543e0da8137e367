//! Rejects a broadcast or a launch whose marketing emails would wait for an unsubscribe link.

use journey_content::has_own_unsubscribe_link;
use journey_model::{Catalog, Diagnostic, DocumentKind, Plan, Severity, Source};
use journey_node::error::ServerError;
use journey_node::missing_link::{LinkCheck, MissingLink};
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{JourneyId, WorkspaceId};

use super::{emails, launched, marketing_purpose};

/// Checks the journeys that an operation launches.
///
/// # Errors
/// If a connector would not send the emails of one of them.
pub(crate) fn check_launches(
    node: &Node,
    catalog: &Catalog,
    directives: &[wire::Directive],
) -> Result<(), ServerError> {
    let reason = launched(directives).find_map(|id| {
        let catalog = catalog.around(catalog.owners.of(DocumentKind::Journey, id.as_str()));
        rejection(node.link_check(), &[catalog], catalog.newest_plan(&id)?)
    });
    reason.map_or(Ok(()), |reason| Err(ServerError::Precondition { reason }))
}

/// The error about a new or changed broadcast, also a scheduled one. `catalogs` are the checked and
/// the published documents.
pub(super) fn of_broadcast(
    links: LinkCheck<'_>,
    catalogs: [&Catalog; 2],
    plan: &Plan,
    source: &Source,
) -> Option<Diagnostic> {
    let is_broadcast = plan
        .journey
        .as_str()
        .starts_with(JourneyId::BROADCAST_PREFIX);
    let published = catalogs[1].newest_plan(&plan.journey);
    if !is_broadcast || published.is_some_and(|published| published.hash == plan.hash) {
        return None;
    }
    let message = rejection(links, &catalogs, plan)?;
    let mut error = Diagnostic::of_document(source, plan.journey.as_str(), message, "");
    // The message contains the fix, because the broadcast's review shows no suggestions for errors.
    (error.severity, error.suggestion) = (Severity::Error, None);
    Some(error)
}

/// The cause and the fix, if a connector would defer an email of the journey.
fn rejection(links: LinkCheck<'_>, catalogs: &[&Catalog], plan: &Plan) -> Option<String> {
    let (journey, purpose) = (&plan.journey, marketing_purpose(catalogs, plan)?);
    let has_default = |catalog: &&Catalog| catalog.policies.default_purpose.is_some();
    if !plan.names_purpose && !catalogs.iter().any(has_default) {
        return None;
    }
    let owner = catalogs[0]
        .owners
        .of(DocumentKind::Journey, journey.as_str());
    let workspace = owner
        .cloned()
        .unwrap_or_else(WorkspaceId::default_workspace);
    let cause = emails(catalogs, plan).into_iter().find_map(|email| {
        let (id, channel) = email;
        let content = catalogs
            .iter()
            .find_map(|catalog| catalog.contents.get(id))?;
        let is_request = content.has_request_without_link(channel);
        let cause = links.deferral(&workspace, channel, is_request)?;
        let has_own_link = content.variants.get(channel)?.iter().all(|variant| {
            let mut sources = variant.fields.values();
            sources.any(|source| has_own_unsubscribe_link(source))
        });
        let may_leave =
            content.link_variable().is_none() && (has_own_link || has_shared_link(links.node));
        (!may_leave).then_some(cause)
    })?;
    let alternative = if cause == MissingLink::NoPublicUrl {
        ", or set the connector's `unsubscribe`"
    } else {
        ""
    };
    Some(format!(
        "`{journey}` cannot send email for the purpose `{purpose}`: {cause}; {}{alternative}",
        cause.advice()
    ))
}

/// Whether a published layout or partial has its own unsubscribe link. Only the rendered email shows
/// whether it uses that document, so the check at dispatch decides.
fn has_shared_link(node: &Node) -> bool {
    let metadata = node.metadata().current();
    let kinds = [DocumentKind::Layout, DocumentKind::Partial];
    metadata.documents().any(|document| {
        kinds.iter().any(|kind| document.kind == kind.word())
            && has_own_unsubscribe_link(&document.source)
    })
}
