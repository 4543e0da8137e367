//! The header of every editor, and the buttons that open a published document for editing.

use maud::{Html, html};

use super::OpenDraft;
use super::editor::{
    Editor, address, document_names, is_broadcast, kind_name, main_document, name_of,
};
use crate::routes;
use crate::shell::address::with_query;
use crate::widgets::format::instant;
use crate::widgets::links::form_address;
use crate::widgets::ui::{Icon, icon, tabs};

const FORM: &str = "draft-actions";

/// Maximum length of a document's name in a tab, so that several tabs fit in one row.
const TAB_CHARS_MAX: usize = 28;

/// The hidden field that makes a form's change a compare-and-set.
pub(crate) fn revision_field(draft: &OpenDraft) -> Html {
    html! { input type="hidden" name="revision" value=(draft.revision); }
}

/// The draft's name and state, its actions, and a tab for each editor.
pub(crate) fn toolbar(draft: &OpenDraft, current: Editor<'_>, may_publish: bool) -> Html {
    let documents = journey_edit::documents(&draft.text).unwrap_or_default();
    let mut editors = Vec::new();
    if documents.iter().any(|it| it.kind == "journey") {
        editors.push(("Canvas".to_owned(), Editor::Canvas));
    }
    for (document, name) in documents.iter().zip(document_names(&documents)) {
        let editor = Editor::of(&document.kind, &document.id);
        if matches!(editor, Editor::Message(_) | Editor::Segment(_)) {
            let kind = kind_name(&document.kind);
            editors.push((format!("{kind}: {}", shortened(&name)), editor));
        }
    }
    editors.push(("YAML".to_owned(), Editor::Yaml));
    if current == Editor::Review {
        editors.push(("Review".to_owned(), current));
    }
    let links = editors.iter();
    let links = links.map(|(name, it)| (name.as_str(), address(&draft.id, *it), *it == current));
    let form = main_document(&documents).and_then(|it| form_address(&it.kind, &it.id));
    let links = form
        .map(|it| ("Settings", it, false))
        .into_iter()
        .chain(links);
    html! {
        div.heading.draft-heading {
            div {
                h1 { (name_of(draft)) }
                p.quiet {
                    span.tag.warn { "Draft" } " Saved " (instant(draft.updated_at.as_ref()))
                    @if !draft.updated_by.is_empty() { " by " (draft.updated_by) }
                }
            }
            div.actions {
                (actions(draft, current))
                @if documents.iter().any(|it| is_broadcast(draft, it)) {
                    a.button.first href=(routes::draft(&draft.id)) { "Continue broadcast" }
                } @else if current != Editor::Review {
                    a.button.first href=(address(&draft.id, Editor::Review)) {
                        @if may_publish { "Review and publish" } @else { "Review" }
                    }
                }
            }
        }
        (tabs("Draft", &links.collect::<Vec<_>>()))
    }
}

fn actions(draft: &OpenDraft, current: Editor<'_>) -> Html {
    let (page, id) = current.parts();
    html! {
        // The YAML editor has its own script, which does not survive a patch of the page.
        form id=(FORM) method="post" action=(routes::draft_undo(&draft.id)) data-enhance[current != Editor::Yaml] {
            (revision_field(draft))
            input type="hidden" name="editor" value=(page);
            input type="hidden" name="document" value=(id);
            button data-undo disabled[!draft.can_undo] { (icon(Icon::Undo)) "Undo" }
            button data-redo formaction=(routes::draft_redo(&draft.id)) disabled[!draft.can_redo] {
                (icon(Icon::Redo)) "Redo"
            }
        }
        a.button href=(routes::draft_discard(&draft.id)) { (icon(Icon::Trash)) "Discard" }
    }
}

fn shortened(name: &str) -> String {
    match name.char_indices().nth(TAB_CHARS_MAX) {
        Some((end, _)) => format!("{}…", name[..end].trim_end()),
        None => name.to_owned(),
    }
}

/// Opens the draft of a published document, and creates the draft if there is none.
pub(crate) fn edit_button(kind: &str, id: &str) -> Html {
    html! {
        form.inline method="post" action=(with_query(routes::EDIT_DOCUMENT, &[("kind", kind), ("id", id)])) {
            button.first { (icon(Icon::Edit)) "Edit" }
        }
    }
}

/// Adds a published document to the draft and opens its editor. The button submits the toolbar's
/// form, so unsaved input in the form around it is saved first.
pub(crate) fn include_button(draft: &OpenDraft, kind: &str, id: &str, label: &str) -> Html {
    let action = routes::draft_include(&draft.id);
    let action = with_query(action, &[("kind", kind), ("id", id)]);
    html! { button form=(FORM) formaction=(action) { (label) } }
}
