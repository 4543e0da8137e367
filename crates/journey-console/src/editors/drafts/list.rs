//! The list of drafts, the most recently changed first.

use std::cmp::Reverse;

use maud::{Html, html};

use super::editor::{Editor, address, is_broadcast, kind_name, main_document, name_of};
use super::{OpenDraft, all};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::links::form_address;
use crate::widgets::table::Table;
use crate::widgets::ui::{empty, heading};

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let mut drafts = all(&app).await?;
    drafts.sort_by_key(|it| Reverse(it.updated_at.as_ref().map(|at| (at.seconds, at.nanos))));
    let create = html! { a.button.first href=(routes::GALLERY) { "Create journey" } };
    let subtitle = "Work in progress. Customers see nothing of a draft until it is published.";
    let main = html! {
        @if drafts.is_empty() {
            (heading("Drafts", subtitle, &html! {}))
            (empty(
                "No drafts",
                "A draft appears here when you create or edit a journey, message, segment or broadcast.",
                &create,
            ))
        } @else {
            (heading("Drafts", subtitle, &create))
            (table(&drafts, visit.may_post(routes::DRAFT_DISCARD)))
        }
    };
    Ok(Page::new(Section::Drafts, "Drafts", main))
}

fn table(drafts: &[OpenDraft], may_discard: bool) -> Html {
    let rows = Vec::from_iter(drafts.iter().map(Row::of));
    let table = Table::of(&rows)
        .key("Name", |it| html! { a href=(first_url(it.draft)) { (it.name) } })
        .text("Type", |it| &it.kind)
        .text("Status", |it| html! {
            @if let Some(version) = it.base_version { span.tag { "Changes version " (version) } }
            @else { span.tag.good { "New" } }
        })
        .text("Last saved", |Row { draft, .. }| html! {
            (instant(draft.updated_at.as_ref()))
            @if !draft.updated_by.is_empty() { span.quiet { " by " (draft.updated_by) } }
        })
        .when(may_discard, |table| table.plain("Actions", |it| html! {
            a href=(routes::draft_discard(&it.draft.id)) { "Discard" span.visually-hidden { " " (it.name) } }
        }));
    html! { (table) }
}

struct Row<'d> {
    draft: &'d OpenDraft,
    name: String,
    kind: String,
    base_version: Option<u32>,
}

impl<'d> Row<'d> {
    fn of(draft: &'d OpenDraft) -> Self {
        let documents = journey_edit::documents(&draft.text).unwrap_or_default();
        let main = main_document(&documents);
        let kind = match main {
            Some(main) if is_broadcast(draft, main) => "Broadcast".to_owned(),
            Some(main) => kind_name(&main.kind),
            None => "YAML".to_owned(),
        };
        let mut bases = draft.bases.iter();
        let base =
            bases.find(|it| main.is_none_or(|main| main.kind == it.kind && main.id == it.id));
        Self {
            draft,
            name: name_of(draft),
            kind,
            base_version: base.map(|it| it.version),
        }
    }
}

/// The URL of the editor that a draft opens in.
pub(super) fn first_url(draft: &OpenDraft) -> String {
    let documents = journey_edit::documents(&draft.text).unwrap_or_default();
    match main_document(&documents) {
        Some(main) if is_broadcast(draft, main) => {
            crate::marketing::broadcasts::draft_address(&draft.id)
        }
        Some(main) => form_address(&main.kind, &main.id)
            .unwrap_or_else(|| address(&draft.id, Editor::of(&main.kind, &main.id))),
        None => address(&draft.id, Editor::Yaml),
    }
}
