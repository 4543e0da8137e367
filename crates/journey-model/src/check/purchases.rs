//! Warns of documents that read a customer prediction while no policy defines `purchases`.

use journey_expression::Expression;

use super::File;
use crate::catalog::Catalog;
use crate::document::Document;

pub(super) fn warn_of_missing_policy(files: &mut [File<'_>], published: &Catalog) {
    let mut documents = files.iter().flat_map(|it| &it.parts);
    if documents.any(|part| {
        matches!(&part.document, Some(Document::Policy(it)) if it.rules.learning.purchases.is_some())
    }) {
        return;
    }
    for file in files {
        for part in &file.parts {
            let expressions: Vec<&Expression> = match &part.document {
                Some(Document::Journey(plan)) => plan.expressions(),
                Some(Document::Segment(segment)) => vec![&segment.condition],
                _ => continue,
            };
            let policies = &published.around(part.workspace.as_ref()).policies;
            if policies.learning.purchases.is_none()
                && let Some(path) = expressions
                    .iter()
                    .find_map(|it| it.dependencies().purchases)
            {
                let message =
                    format!("`{path}` has no value, because no policy defines `purchases`");
                let help = "add to a policy, for example: `purchases: { event: order_completed, value: total }`";
                file.problems.warning(part.id_span.clone(), message, help);
            }
        }
    }
}
