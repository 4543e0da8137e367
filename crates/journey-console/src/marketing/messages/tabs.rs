//! The heading that the lists of the section share.

use maud::{Html, html};

use crate::routes;
use crate::widgets::ui::{heading, tabs};

pub(super) fn head(current: &str, actions: &Html) -> Html {
    let lists = [
        ("Published", routes::MESSAGES),
        ("Transactional", routes::TRANSACTIONAL),
        ("Images", routes::IMAGES),
        ("Development inbox", routes::INBOX),
    ];
    let lists = lists.map(|(name, url)| (name, url.to_owned(), url == current));
    html! {
        (heading("Messages", "The emails, texts and notifications that journeys send.", actions))
        (tabs("Message lists", &lists))
    }
}
