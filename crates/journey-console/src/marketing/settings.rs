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

const TABS: [(&str, &str); 4] = [
    ("Sender and brand", routes::SENDER),
    ("Providers", routes::PROVIDERS),
    ("Rules", routes::RULES),
    ("Team", routes::TEAM),
];

pub(crate) fn routes() -> Router<App> {
    documents::routes()
        .merge(providers::routes())
        .merge(team::routes())
}

/// The page of the tab at the address `current`.
fn page(current: &str, content: &Html) -> Page {
    let tabs = TABS.map(|(name, address)| (name, address.to_owned(), address == current));
    let title = tabs.iter().find(|it| it.2).map_or("Settings", |it| it.0);
    let main = html! {
        (ui::heading("Settings", "", &html! {}))
        (ui::tabs("Settings", &tabs))
        (content)
    };
    Page::new(Section::Settings, title, main)
}
