//! Composes a message outside a dispatch, for previews and test messages.

use journey_content::{Composition, MessageLinks, Rendered};
use journey_model::{Catalog, Plan, SERVICE_PURPOSE};
use journey_types::Channel;

/// Applies the layout to the stored fields of a message. The links for unsubscribing, preferences
/// and confirmation are samples, which change nothing.
#[must_use]
pub fn compose_sample(
    catalog: &Catalog,
    channel: &Channel,
    stored: &Rendered,
    purpose: &str,
) -> Rendered {
    catalog.compose(Composition {
        channel,
        rendered: stored,
        links: Some(&MessageLinks::sample()),
        needs_unsubscribe: purpose != SERVICE_PURPOSE,
    })
}

/// The purpose of a journey's messages. It is empty without a journey.
pub(crate) fn purpose_of(plan: Option<&Plan>) -> &str {
    plan.map_or("", |plan| &plan.policy.purpose)
}
