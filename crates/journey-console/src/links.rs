//! Links to what pages speak of.

use maud::{Markup, html};

use crate::address::{path, with_query};

/// The start page of the console.
pub(crate) const HOME: &str = "/console/home";
/// The template gallery, where a new journey starts.
pub(crate) const GALLERY: &str = "/console/new";
/// The list of journeys.
pub(crate) const JOURNEYS: &str = "/console/journeys";

/// The signals of bad outcomes.
pub(crate) const BAD_OUTCOMES: &str = "/console/bad-outcomes";

/// The address of the signals of a workspace's bad outcomes.
pub(crate) fn bad_outcomes(workspace: &str) -> String {
    with_query(BAD_OUTCOMES, &[("workspace", workspace)])
}

/// The results of the global holdout.
pub(crate) const GLOBAL_HOLDOUT: &str = "/console/global-holdout";

/// The address of a workspace's global holdout results.
pub(crate) fn global_holdout(workspace: &str) -> String {
    with_query(GLOBAL_HOLDOUT, &[("workspace", workspace)])
}

/// The address of a customer's page.
pub(crate) fn customer_address(workspace: &str, id: &str) -> String {
    path(&["console", "customers", workspace, id])
}

/// A customer, by id.
pub(crate) fn customer(workspace: &str, id: &str) -> Markup {
    html! { a href=(customer_address(workspace, id)) { (id) } }
}

/// A journey, by id.
pub(crate) fn journey(id: &str) -> Markup {
    titled_journey(id, "")
}

/// A journey, by its title where it has one.
pub(crate) fn titled_journey(id: &str, title: &str) -> Markup {
    if id == journey_types::JourneyId::text_scoring().as_str() {
        return html! { a href=(path(&["console", "policies"])) { "Text scoring" } };
    }
    let name = match title {
        "" => id,
        title => title,
    };
    let address = match id.starts_with(journey_types::JourneyId::TRANSACTIONAL_PREFIX) {
        true => path(&["console", "transactional"]),
        false => path(&["console", "journeys", id]),
    };
    html! { a href=(address) { (name) } }
}

/// A step of a journey, with those who are there.
pub(crate) fn step(journey: &str, step: &str) -> Markup {
    html! { a href=(path(&["console", "journeys", journey, "steps", step])) { (step) } }
}

/// A segment, by id.
pub(crate) fn segment(id: &str) -> Markup {
    html! { a href=(path(&["console", "segments", id])) { (id) } }
}
