//! Links to what pages speak of.

use maud::{Html, html};

use crate::shell::address::{path, with_query};
use crate::widgets::format::{identifier, segment_name};

/// The start page of the console.
pub(crate) const HOME: &str = "/console/home";
/// The template gallery, where a new journey starts.
pub(crate) const GALLERY: &str = "/console/new";
/// The list of journeys.
pub(crate) const JOURNEYS: &str = "/console/journeys";
/// The overview of all results.
pub(crate) const REPORTS: &str = "/console/reports";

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
pub(crate) fn customer(workspace: &str, id: &str) -> Html {
    html! { a href=(customer_address(workspace, id)) { (identifier(id)) } }
}

/// A journey, by id.
pub(crate) fn journey(id: &str) -> Html {
    titled_journey(id, "")
}

/// A journey, by its title where it has one.
pub(crate) fn titled_journey(id: &str, title: &str) -> Html {
    if id == journey_types::JourneyId::text_scoring().as_str() {
        return html! { a href=(path(&["console", "policies"])) { "Text scoring" } };
    }
    let name = match title {
        "" => id,
        title => title,
    };
    let address = if id.starts_with(journey_types::JourneyId::TRANSACTIONAL_PREFIX) {
        path(&["console", "transactional"])
    } else {
        path(&["console", "journeys", id])
    };
    html! { a href=(address) { (name) } }
}

/// A step of a journey, with those who are there.
pub(crate) fn step(journey: &str, step: &str) -> Html {
    titled_step(journey, step, step)
}

/// A step of a journey, by its name.
pub(crate) fn titled_step(journey: &str, step: &str, name: &str) -> Html {
    html! { a href=(path(&["console", "journeys", journey, "steps", step])) { (name) } }
}

/// A segment, by id.
pub(crate) fn segment(id: &str) -> Html {
    titled_segment(id, &segment_name(id))
}

/// A segment, by its title.
pub(crate) fn titled_segment(id: &str, title: &str) -> Html {
    html! { a href=(path(&["console", "segments", id])) { (title) } }
}

/// The table of contents of the manual.
pub(crate) const MANUAL_INDEX: &str = "docs/README.md";

/// The address of a page of the manual, by its path in the repository.
pub(crate) fn manual(page: &str) -> String {
    format!("/console/{page}")
}

/// The link from an error to the page of the manual that explains it.
pub(crate) fn learn_more(page: &str) -> Html {
    html! { a href=(manual(page)) target="_blank" { "Learn more" } }
}

/// The tabs of Settings.
pub(crate) const SENDER: &str = "/console/settings";
pub(crate) const PROVIDERS: &str = "/console/settings/providers";
pub(crate) const RULES: &str = "/console/settings/rules";
/// The customers behind a number of a report.
pub(crate) const RECIPIENTS: &str = "/console/recipients";
pub(crate) const TEAM: &str = "/console/settings/team";

/// The editor of a sign-up form.
pub(crate) const FORM_EDITOR: &str = "/console/forms/edit";

/// The address of the Settings form for a document, if its kind has one.
pub(crate) fn form_address(kind: &str, id: &str) -> Option<String> {
    let mut tabs = [("brand", SENDER), ("policy", RULES), ("form", FORM_EDITOR)].into_iter();
    let (_, address) = tabs.find(|it| it.0 == kind)?;
    Some(with_query(address, &[("id", id)]))
}
