//! The Settings section: one tab for each subject.

pub(crate) mod documents;
mod providers;
mod team;

use axum::Router;
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::page::{Page, Section};
use crate::widgets::ui;

/// The name, the URL and the page of the manual of each tab.
const TABS: [(&str, &str, &str); 4] = [
    (
        "Sender and brand",
        routes::SENDER,
        "docs/language/content.md#brand",
    ),
    (
        "Providers",
        routes::PROVIDERS,
        "docs/channels/delivery.md#add-a-provider",
    ),
    ("Rules", routes::RULES, "docs/language/policies.md"),
    ("Team", routes::TEAM, "docs/operations/security.md#users"),
];

pub(crate) fn routes() -> Router<App> {
    documents::routes()
        .merge(providers::routes())
        .merge(team::routes())
}

/// The page of the tab whose URL is `current`.
fn page(current: &str, content: &Html) -> Page {
    let tabs = TABS.map(|(name, url, _)| (name, url.to_owned(), url == current));
    let (title, _, help) = TABS.iter().find(|it| it.1 == current).unwrap_or(&TABS[0]);
    let main = html! {
        (ui::heading("Settings", "", &html! {}))
        (ui::tabs("Settings", &tabs))
        (content)
    };
    Page::new(Section::Settings, *title, main).help(help)
}
