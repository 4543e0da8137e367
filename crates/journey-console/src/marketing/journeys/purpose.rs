//! Warns on the page of a journey that sends messages without a purpose.

use journey_client::{Client, wire};
use journey_model::{Catalog, DocumentKind, PublishedDocument};
use journey_types::{CatalogRevision, WorkspaceId};
use maud::{Html, html};

use crate::operations::policies::rules;

/// The warning, or nothing if the journey names a purpose or a policy sets a default.
pub(super) async fn warning(
    client: &Client,
    journey: &wire::Journey,
    source: &str,
    respects_opt_outs: bool,
) -> Html {
    if !lacks_purpose(journey, source) {
        return html! {};
    }
    let workspace = WorkspaceId::new(&journey.workspace).ok();
    // The page stays usable for a caller who may not read policies.
    let default = rules::default_purpose(client, workspace.as_ref()).await;
    html! {
        @if matches!(default, Ok(None)) {
            p.notice.warn {
                "This journey names no purpose, so its messages need no opt-in. "
                (opt_out_rule(respects_opt_outs))
                " Select Edit, then Journey settings, and choose the purpose " code { "marketing" }
                ", or " code { "service" } " for transactional messages."
            }
        }
    }
}

fn opt_out_rule(respects_opt_outs: bool) -> Html {
    html! {
        @if respects_opt_outs { "It skips customers who have opted out of everything." }
        @else { "It counts as " code { "service" } ", and reaches customers who have opted out of everything." }
    }
}

fn lacks_purpose(journey: &wire::Journey, source: &str) -> bool {
    let document = PublishedDocument {
        kind: DocumentKind::Journey,
        id: journey.id.clone(),
        version: journey.version,
        hash: journey.hash.clone(),
        source_name: String::new(),
        source: source.to_owned(),
    };
    Catalog::build(CatalogRevision::new(1), &[document]).is_ok_and(|catalog| {
        let journeys = catalog.journeys.values();
        let mut plans = journeys.flat_map(|it| it.versions.values());
        plans.any(|plan| plan.lacks_purpose())
    })
}

#[cfg(test)]
mod tests {
    use super::opt_out_rule;

    #[test]
    fn the_warning_states_whether_opt_outs_apply() {
        assert!(opt_out_rule(true).into_string().contains("skips customers"));
        assert!(
            opt_out_rule(false)
                .into_string()
                .contains("reaches customers")
        );
    }
}
