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
use crate::widgets::ui::{empty, heading};

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let mut drafts = all(&app).await?;
    drafts.sort_by_key(|it| Reverse(it.updated_at.as_ref().map(|at| (at.seconds, at.nanos))));
    let create = html! {
        @if visit.may_change() { a.button.first href=(routes::GALLERY) { "Create journey" } }
    };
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
            div.scroll tabindex="0" { table.stacked {
                thead { tr {
                    @for name in ["Name", "Type", "Status", "Last saved"] { th scope="col" { (name) } }
                    th scope="col" { span.visually-hidden { "Actions" } }
                } }
                tbody { @for draft in &drafts { (row(draft, visit.may_change())) } }
            } }
        }
    };
    Ok(Page::new(Section::Drafts, "Drafts", main))
}

fn row(draft: &OpenDraft, may_change: bool) -> Html {
    let documents = journey_edit::documents(&draft.text).unwrap_or_default();
    let (main, name) = (main_document(&documents), name_of(draft));
    let kind = match main {
        Some(main) if is_broadcast(draft, main) => "Broadcast".to_owned(),
        Some(main) => kind_name(&main.kind),
        None => "YAML".to_owned(),
    };
    let base = draft
        .bases
        .iter()
        .find(|base| main.is_none_or(|main| main.kind == base.kind && main.id == base.id));
    html! { tr {
        th scope="row" { a href=(first_address(draft)) { (name) } }
        td data-label="Type" { (kind) }
        td data-label="Status" {
            @if let Some(base) = base { span.tag { "Changes version " (base.version) } }
            @else { span.tag.good { "New" } }
        }
        td data-label="Last saved" {
            (instant(draft.updated_at.as_ref()))
            @if !draft.updated_by.is_empty() { span.quiet { " by " (draft.updated_by) } }
        }
        td.n { @if may_change {
            a href=(routes::draft_discard(&draft.id)) {
                "Discard" span.visually-hidden { " " (name) }
            }
        } }
    } }
}

/// The address of the editor that a draft opens in.
pub(super) fn first_address(draft: &OpenDraft) -> String {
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
