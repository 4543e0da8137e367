//! Resolves the journey ID in a request.

use journey_model::Catalog;
use journey_node::error::ServerError;
use journey_types::JourneyId;

/// Returns the ID if the catalog has such a journey. Otherwise the error suggests a similar ID.
pub(crate) fn published_id(catalog: &Catalog, journey: &str) -> Result<JourneyId, ServerError> {
    let id = JourneyId::new(journey).ok();
    let id = id.filter(|id| catalog.newest_plan(id).is_some());
    id.ok_or_else(|| ServerError::NoJourney {
        name: journey.to_owned(),
        near: catalog.nearest_journey(journey).map(str::to_owned),
    })
}

pub(crate) fn no_journey(name: &str) -> ServerError {
    ServerError::NotFound {
        kind: "journey",
        name: name.to_owned(),
        hint: "`journeyctl journey list` shows what is published",
    }
}
