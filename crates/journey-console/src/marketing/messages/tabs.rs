//! The heading that the lists of the section share.

use maud::{Html, html};

use crate::widgets::ui::{heading, tabs};

pub(super) const MESSAGES: &str = "/console/messages";
pub(super) const TRANSACTIONAL: &str = "/console/transactional";
pub(super) const IMAGES: &str = "/console/images";
pub(super) const INBOX: &str = "/console/inbox";

pub(super) fn head(current: &str, actions: &Html) -> Html {
    let lists = [
        ("Published", MESSAGES),
        ("Transactional", TRANSACTIONAL),
        ("Images", IMAGES),
        ("Development inbox", INBOX),
    ];
    let lists = lists.map(|(name, address)| (name, address.to_owned(), address == current));
    html! {
        (heading("Messages", "The emails, texts and notifications that journeys send.", actions))
        (tabs("Message lists", &lists))
    }
}
