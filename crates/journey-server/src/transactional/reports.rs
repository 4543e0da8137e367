//! Selects the transactional messages of a report or a log.

use std::collections::BTreeSet;

use journey_model::DocumentKind;
use journey_node::access::grant::Workspaces;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_types::JourneyId;

use super::no_content;

/// The ids that this node's partitions have counted for a selector: `*`, a content, or a content
/// with a purpose. Like a journey, a content is visible to the tokens of its own workspace.
pub(crate) fn transactional_ids(
    node: &Node,
    scope: &RequestScope,
    selector: &str,
) -> Result<Vec<JourneyId>, ServerError> {
    let catalog = node.catalog();
    let is_visible = |content: &str| match &scope.workspaces {
        Workspaces::All => true,
        Workspaces::Only(only) => {
            let owner = catalog.owners.of(DocumentKind::Content, content);
            owner.is_some_and(|it| only.contains(it))
        }
    };
    let named = selector.split_once(':').map_or(selector, |(it, _)| it);
    if selector != "*" && !(catalog.has(DocumentKind::Content, named) && is_visible(named)) {
        return Err(no_content(named));
    }
    let is_selected = |id: &JourneyId| {
        let rest = id.as_str().strip_prefix(JourneyId::TRANSACTIONAL_PREFIX);
        id.transactional_parts().is_some_and(|(content, _)| {
            is_visible(content)
                && (selector == "*" || selector == content || rest == Some(selector))
        })
    };
    let partitions = node.partitions();
    let counted = partitions.values().flat_map(|it| it.transactional_ids());
    let ids: BTreeSet<JourneyId> = counted.filter(is_selected).collect();
    Ok(ids.into_iter().collect())
}
