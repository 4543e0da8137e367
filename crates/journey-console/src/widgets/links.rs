//! Links to customers, journeys, segments and the manual.

use maud::{Html, html};

use crate::routes;
use crate::shell::address::with_query;
use crate::widgets::format::{identifier, segment_name};

/// The URL of the signals of a workspace's bad outcomes.
pub(crate) fn bad_outcomes(workspace: &str) -> String {
    with_query(routes::BAD_OUTCOMES, &[("workspace", workspace)])
}

/// The URL of a workspace's global holdout results.
pub(crate) fn global_holdout(workspace: &str) -> String {
    with_query(routes::GLOBAL_HOLDOUT, &[("workspace", workspace)])
}

/// The texts that replace a customer's id in statistics, after an erasure or a resize.
const CUSTOMER_PLACEHOLDERS: [&str; 2] = ["(erased)", "(moved)"];

/// A customer, by id.
pub(crate) fn customer(workspace: &str, id: &str) -> Html {
    if CUSTOMER_PLACEHOLDERS.contains(&id) {
        return html! { span.quiet { (id) } };
    }
    html! { a href=(routes::customer(workspace, id)) { (identifier(id)) } }
}

/// A journey, by id.
pub(crate) fn journey(id: &str) -> Html {
    titled_journey(id, "")
}

/// A journey, by its title where it has one.
pub(crate) fn titled_journey(id: &str, title: &str) -> Html {
    if id == journey_types::JourneyId::text_scoring().as_str() {
        return html! { a href=(routes::POLICIES) { "Text scoring" } };
    }
    let name = match title {
        "" => id,
        title => title,
    };
    let url = if id.starts_with(journey_types::JourneyId::TRANSACTIONAL_PREFIX) {
        routes::TRANSACTIONAL.to_owned()
    } else {
        routes::journey(id)
    };
    html! { a href=(url) { (name) } }
}

/// A step of a journey, by id.
pub(crate) fn step(journey: &str, step: &str) -> Html {
    titled_step(journey, step, step)
}

/// A step of a journey, by its name.
pub(crate) fn titled_step(journey: &str, step: &str, name: &str) -> Html {
    html! { a href=(routes::step(journey, step)) { (name) } }
}

/// A segment, by id.
pub(crate) fn segment(id: &str) -> Html {
    titled_segment(id, &segment_name(id))
}

/// A segment, by its title.
pub(crate) fn titled_segment(id: &str, title: &str) -> Html {
    html! { a href=(routes::segment(id)) { (title) } }
}

/// The table of contents of the manual.
pub(crate) const MANUAL_INDEX: &str = "docs/README.md";

/// The URL of a page of the manual, by its path in the repository.
pub(crate) fn manual(page: &str) -> String {
    format!("{}/{page}", routes::CONSOLE)
}

/// The link from an error to the page of the manual that explains it.
pub(crate) fn learn_more(page: &str) -> Html {
    html! { a href=(manual(page)) target="_blank" { "Learn more" } }
}

/// The URL of the Settings form for a document, if its kind has one.
pub(crate) fn form_address(kind: &str, id: &str) -> Option<String> {
    let mut tabs = [
        ("brand", routes::SENDER),
        ("policy", routes::RULES),
        ("form", routes::FORM_EDITOR),
    ]
    .into_iter();
    let (_, url) = tabs.find(|it| it.0 == kind)?;
    Some(with_query(url, &[("id", id)]))
}
