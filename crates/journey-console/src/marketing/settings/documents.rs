//! The tabs that edit a document: Sender and brand, and Rules. Sign-up forms use the same editor.
//!
//! A tab shows the document's draft, or else its published version, or else a new document. The
//! first change creates the draft.

use std::sync::Arc;

use axum::Router;
use journey_client::wire::diagnostic::Severity;
use journey_client::{Pages, wire};
use journey_edit::broadcast::DEFAULT_PURPOSE;
use journey_edit::{Value, id_from_title};
use journey_model::Catalog;
use journey_types::WorkspaceId;
use maud::{Html, html};

use crate::editors::drafts::{self, Editor, OpenDraft, published};
use crate::editors::panel::document::DocumentForm;
use crate::editors::yaml;
use crate::editors::yaml::draft::files_of;
use crate::marketing::forms::new_topics;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::LISTED_AT_ONCE;
use crate::shell::live::{Done, change, view};
use crate::shell::page::Page;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::links::form_address;
use crate::widgets::ui;

/// A tab that edits the documents of one kind.
#[derive(Clone, Copy)]
pub(crate) struct Tab {
    pub(crate) kind: &'static str,
    pub(crate) address: &'static str,
}

const TABS: [Tab; 2] = [
    Tab {
        kind: "brand",
        address: routes::SENDER,
    },
    Tab {
        kind: "policy",
        address: routes::RULES,
    },
];

pub(super) fn routes() -> Router<App> {
    TABS.into_iter().fold(Router::new(), |routes, tab| {
        let show = view(move |app, visit| show(tab, app, visit));
        routes.route(
            tab.address,
            show.merge(change(move |app, sent| save(tab, app, sent))),
        )
    })
}

/// The document that a tab edits.
pub(crate) struct Edited {
    kind: &'static str,
    id: String,
    url: String,
    pub(crate) text: String,
    pub(crate) draft: Option<OpenDraft>,
    /// The published version, if there is no draft.
    base: Option<wire::DraftBase>,
    /// The documents that the user can choose from, without their sources.
    choices: Vec<wire::Document>,
    catalog: Arc<Catalog>,
}

impl Edited {
    pub(crate) async fn read(tab: Tab, app: &App, visit: &Visit) -> Result<Self, Fault> {
        let Tab { kind, address } = tab;
        let client = &app.client;
        let caller = client.get_caller(wire::GetCallerRequest {}).await?;
        let request = wire::ListDocumentsRequest {
            kind: kind.to_owned(),
            page_size: LISTED_AT_ONCE,
            page_token: String::new(),
        };
        let listed = Pages::new(request, |it| client.list_documents(it));
        let listed = listed.all().await?;
        let is_first = listed.documents.is_empty();
        // Sign-up forms have their own list, on which they are created.
        let choices = match kind {
            "form" => Vec::new(),
            _ => choices(listed.documents, &caller.workspaces),
        };
        let id = match (visit.query("id"), choices.first()) {
            ("", Some(first)) => first.id.clone(),
            (id, _) => id.to_owned(),
        };
        let draft = drafts::all(app).await?.into_iter().find(|draft| {
            let documents = journey_edit::documents(&draft.text).unwrap_or_default();
            documents
                .first()
                .is_some_and(|it| it.kind == kind && it.id == id)
        });
        let (text, base) = match (&draft, choices.iter().find(|it| it.id == id)) {
            (Some(draft), _) => (draft.text.clone(), None),
            (None, Some(new)) if new.version == 0 => (new_text(kind, new, is_first)?, None),
            (None, _) => {
                let base = published::base_of(published::read(client, kind, &id, 0).await?);
                (published::joined([&base.source]), Some(base))
            }
        };
        Ok(Self {
            kind,
            url: with_query(address, &[("id", &id)]),
            id,
            text,
            draft,
            base,
            choices,
            catalog: app.published.compiled(client).await?.catalog,
        })
    }

    /// Changes whenever the text changes.
    fn revision(&self) -> String {
        match &self.draft {
            Some(draft) => format!("{}.{}", draft.id, draft.revision),
            None => self.base.as_ref().map_or(0, |it| it.version).to_string(),
        }
    }

    fn form<'e>(&'e self, app: &'e App) -> DocumentForm<'e> {
        let document = journey_edit::document(&self.text, self.kind, &self.id).ok();
        let workspace = document
            .as_ref()
            .and_then(|it| it.value.get("workspace")?.as_text());
        let workspace = workspace.and_then(|name| WorkspaceId::new(name).ok());
        let own =
            document.and_then(|it| Some(*it.value.get("safe_defaults")? == Value::Bool(true)));
        DocumentForm {
            text: &self.text,
            kind: self.kind,
            id: &self.id,
            configured_url: app.public_url.as_deref(),
            published: self.catalog.around(workspace.as_ref()),
            has_safe_defaults: own.unwrap_or(true),
        }
    }

    /// Saves a text in the draft, and returns the draft's id. `added` is a published document that
    /// the text now includes.
    async fn store(
        &self,
        app: &App,
        text: String,
        added: Option<wire::DraftBase>,
    ) -> Result<String, Fault> {
        if let Some(draft) = &self.draft {
            if text != draft.text {
                let request = wire::SaveDraftRequest {
                    id: draft.id.clone(),
                    revision: draft.revision,
                    text,
                    bases: Vec::from_iter(added),
                };
                app.client.save_draft(request).await?;
            }
            return Ok(draft.id.clone());
        }
        let request = wire::CreateDraftRequest {
            text,
            bases: self.base.iter().cloned().chain(added).collect(),
            request_id: String::new(),
        };
        let response = app.client.create_draft(request).await?;
        let id = response.draft.unwrap_or_default().id;
        if response.created {
            return Ok(id);
        }
        let text = "These settings already have a draft, so your change was not made.";
        Err(Fault::conflict(text).with_link("Open the draft", drafts::address(&id, Editor::Yaml)))
    }
}

/// The documents that the caller can publish. The first one belongs to the caller's own workspace,
/// or is shared if the caller has all workspaces. If it does not exist yet, its version is 0.
fn choices(mut listed: Vec<wire::Document>, workspaces: &[String]) -> Vec<wire::Document> {
    let own = workspaces.first().map_or("", String::as_str);
    if listed.iter().all(|it| it.workspace != own) {
        let is_taken = |id: &str| listed.iter().any(|it| it.id == id);
        let id = id_from_title(&format!("{own} main"), is_taken);
        listed.push(wire::Document {
            id,
            workspace: own.to_owned(),
            ..Default::default()
        });
    }
    listed.retain(|it| workspaces.is_empty() || workspaces.contains(&it.workspace));
    listed.sort_by_key(|it| it.workspace != own);
    listed
}

/// The first policy declares the built-in topic, so that it has a row.
fn new_text(kind: &str, new: &wire::Document, is_first: bool) -> Result<String, Fault> {
    let mut value = Value::map([(kind, new.id.as_str().into())]);
    if !new.workspace.is_empty() {
        value.set("workspace", new.workspace.as_str().into());
    }
    if kind == "policy" && is_first {
        let opt_in = Value::map([("default", "denied".into())]);
        value.set("purposes", Value::map([(DEFAULT_PURPOSE, opt_in)]));
    }
    Ok(journey_edit::append("", &value)?)
}

async fn show(tab: Tab, app: App, visit: Visit) -> Result<Page, Fault> {
    let edited = Edited::read(tab, &app, &visit).await?;
    Ok(super::page(tab.address, &editor(&edited, &app, &visit)?))
}

/// The form that edits the document.
pub(crate) fn editor(edited: &Edited, app: &App, visit: &Visit) -> Result<Html, Fault> {
    let fields = edited.form(app).fields(visit.may_post(&edited.url))?;
    let yaml = match &edited.draft {
        Some(draft) => drafts::address(&draft.id, Editor::Yaml),
        None => yaml::address_of(edited.kind, &edited.id),
    };
    Ok(html! { div.document-form {
        div { (chooser(edited)) (draft_notice(edited, visit)) }
        form.panel.fields method="post" action=(edited.url) data-autosave {
            // Enter submits the first button, which would otherwise remove or move a row.
            button hidden { "Save draft" }
            input type="hidden" name="revision" value=(edited.revision());
            (fields)
            @if visit.may_post(&edited.url) { div.actions {
                button.first name="then" value="review" { "Review and publish" }
                button name="then" value="stay" { "Save draft" }
                a href=(yaml) { "Edit as YAML" }
            } }
        }
    } })
}

fn chooser(edited: &Edited) -> Html {
    let name = |it: &wire::Document| match it.workspace.as_str() {
        "" => format!("{} (all workspaces)", it.id),
        workspace => format!("{} (workspace {workspace})", it.id),
    };
    let names: Vec<String> = edited.choices.iter().map(name).collect();
    let mut tabs = Vec::new();
    for (it, name) in edited.choices.iter().zip(&names) {
        let url = form_address(edited.kind, &it.id).unwrap_or_default();
        tabs.push((name.as_str(), url, it.id == edited.id));
    }
    html! { @if tabs.len() > 1 { (ui::tabs(&drafts::kind_name(edited.kind), &tabs)) } }
}

fn draft_notice(edited: &Edited, visit: &Visit) -> Html {
    html! { @if let Some(draft) = &edited.draft { p.callout.warn {
        "This form shows a draft, which is not published yet. "
        a href=(drafts::address(&draft.id, Editor::Review)) { "Review the changes" }
        @if visit.may_get(routes::DRAFT_DISCARD) {
            " or " a href=(routes::draft_discard(&draft.id)) { "discard them" }
        }
        "."
    } } }
}

pub(crate) async fn save(tab: Tab, app: App, sent: Sent) -> Result<Done, Fault> {
    let edited = Edited::read(tab, &app, &sent.visit).await?;
    if sent.field("revision") != edited.revision() {
        let text = "These settings were changed elsewhere, so your change was not made.";
        return Err(Fault::conflict(text).with_link("Load the latest version", edited.url));
    }
    let (mut text, mut added) = (edited.form(&app).apply(&sent)?, None);
    if edited.draft.is_none() && text == edited.text {
        return Ok(Done::success(edited.url, "You have not changed anything."));
    }
    if sent.field("then") == "review" {
        if tab.kind == "form" {
            (text, added) = new_topics::declare(&app, &text, &edited.id).await?;
        }
        reject_errors(&app, &text).await?;
    }
    let draft = edited.store(&app, text, added).await?;
    Ok(match sent.field("then") {
        "review" => Done::quiet(drafts::address(&draft, Editor::Review)),
        "stay" => Done::success(edited.url, "The draft was saved."),
        _ => Done::quiet(edited.url),
    })
}

/// Reports errors while the user can still correct them in the form.
async fn reject_errors(app: &App, text: &str) -> Result<(), Fault> {
    let files = files_of(text);
    let checked = app
        .client
        .check_journeys(wire::CheckJourneysRequest { files });
    let diagnostics = checked.await?.diagnostics.into_iter();
    let errors = diagnostics.filter(|it| it.severity() == Severity::Error);
    let errors = errors.map(|it| match it.suggestion.as_str() {
        "" => it.message.clone(),
        fix => format!("{} ({fix})", it.message),
    });
    match errors.collect::<Vec<_>>().join("; ").as_str() {
        "" => Ok(()),
        errors => Err(Fault::bad_request(format!("Correct the form: {errors}."))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caller_starts_with_the_document_of_their_own_scope() {
        let listed = [("main", "outlet"), ("house", "")].map(|(id, workspace)| wire::Document {
            id: id.to_owned(),
            workspace: workspace.to_owned(),
            ..Default::default()
        });
        let ids = |listed: &[wire::Document], workspaces: &[String]| {
            let choices = choices(listed.to_vec(), workspaces).into_iter();
            choices.map(|it| it.id).collect::<Vec<_>>()
        };
        assert_eq!(ids(&listed, &[]), ["house", "main"]);
        assert_eq!(ids(&listed[..1], &[]), ["main_2", "main"]);
        assert_eq!(ids(&listed, &["outlet".to_owned()]), ["main"]);
        assert_eq!(ids(&listed, &["shop".to_owned()]), ["shop_main"]);
    }
}
