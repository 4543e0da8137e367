//! Sign-up forms: their list, and each form's editor with its link and embed code.

pub(crate) mod new_topics;

use axum::Router;
use journey_client::doctor::{Facts, Status, Step, evaluate};
use journey_edit::{Value, id_from_title};
use journey_model::{DocumentKind, SignupForm};
use journey_types::WorkspaceId;
use maud::{Html, html};

use crate::editors::drafts::{self, Editor};
use crate::editors::panel::signup_form::{TOPIC_LIST, success_message};
use crate::marketing::settings::documents::{self, Edited, Tab};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::CHECKLIST_TIME_MAX;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::table::Table;
use crate::widgets::ui::{self, Icon, empty, heading, icon};

const TAB: Tab = Tab {
    kind: "form",
    address: routes::FORM_EDITOR,
};

pub(crate) fn routes() -> Router<App> {
    let save = change(|app, sent| documents::save(TAB, app, sent));
    Router::new()
        .route(routes::FORMS, view(list).merge(change(create)))
        .route(routes::FORM_EDITOR, view(show).merge(save))
}

async fn list(app: App, _: Visit) -> Result<Page, Fault> {
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let published = catalog.forms.values().filter_map(|it| it.last());
    let published = published.map(|it| (it.id.to_string(), it.title.clone(), "Published"));
    let mut rows: Vec<_> = published.collect();
    for draft in drafts::all(&app).await? {
        let documents = journey_edit::documents(&draft.text).unwrap_or_default();
        let form = documents
            .into_iter()
            .next()
            .filter(|it| it.kind == TAB.kind);
        let new = form.filter(|it| !catalog.forms.contains_key(&*it.id));
        rows.extend(new.map(|it| (it.id, drafts::name_of(&draft), "Draft")));
    }
    let create = html! {
        form method="post" action=(routes::FORMS) data-enhance {
            input name="name" required aria-label="Name of the new form" placeholder="Name";
            button.first { (icon(Icon::Plus)) "New form" }
        }
    };
    let table = Table::of(&rows)
        .key(
            "Form",
            |(id, title, _)| html! { a href=(editor_url(id)) { (title) } },
        )
        .plain("Status", |(.., status)| html! { span.tag { (status) } });
    let main = html! {
        (heading("Sign-up forms", "Collect subscribers with a link or on your website.", &create))
        @if rows.is_empty() {
            (empty("No forms yet", "An author can create one, such as a newsletter sign-up.", &html! {}))
        } @else { (table) }
    };
    Ok(Page::new(Section::Forms, "Sign-up forms", main))
}

fn editor_url(id: &str) -> String {
    with_query(routes::FORM_EDITOR, &[("id", id)])
}

/// Creates a draft with a form and its confirmation email.
async fn create(app: App, sent: Sent) -> Result<Done, Fault> {
    let name = sent.field("name").trim();
    let taken = drafts::taken_ids(&app, TAB.kind).await?;
    let id = id_from_title(name, |it| taken.contains(it));
    let taken = drafts::taken_ids(&app, "content").await?;
    let content = id_from_title(&format!("confirm {id}"), |it| taken.contains(it));
    let text = include_str!("forms/new.yaml").replace("$ID", &id);
    let text = text.replace("$SUCCESS", success_message(true));
    // A JSON string is also a YAML string.
    let title = serde_json::json!(name).to_string();
    let text = text.replace("$CONTENT", &content).replace("$TITLE", &title);
    drafts::create(&app, text).await?;
    Ok(Done::quiet(editor_url(&id)))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (id, edited) = (visit.query("id"), Edited::read(TAB, &app, &visit).await?);
    let form = journey_edit::document(&edited.text, TAB.kind, id)?.value;
    let text = |key| form.get(key).and_then(Value::as_text).unwrap_or_default();
    let workspace = WorkspaceId::new(text("workspace"));
    let workspace = workspace.unwrap_or_else(|_| WorkspaceId::default_workspace());
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let url = (app.public_url.as_ref()).or(catalog.brand.public_url.as_ref());
    let live = catalog.forms.get(id).and_then(|it| it.last());
    let content = text("confirmation");
    let confirmation = match &edited.draft {
        Some(draft) if journey_edit::document(&draft.text, "content", content).is_ok() => {
            drafts::address(&draft.id, Editor::Message(content))
        }
        _ => routes::message(content),
    };
    let actions = html! {
        a.button href=(confirmation) { "Confirmation email" }
        @if live.is_some() {
            a.button href=(routes::archive_document(TAB.kind, id)) { "Archive · Delete" }
        }
    };
    let provider = provider_notice(&app, workspace.clone()).await;
    let main = html! {
        p { a href=(routes::FORMS) { "All forms" } }
        (heading(text("title"), id, &actions))
        div.document-form {
            (provider)
            @if url.is_none() { p.callout.warn {
                "The form cannot be opened yet, because there is no public URL. "
                a href=(routes::SENDER) { "Set the public URL" }
            } }
            @if let Some((form, url)) = live.zip(url) { (share(form, url)) }
            @else if catalog.is_archived(DocumentKind::Form, id) {
                p.callout.warn { "This form is archived, and accepts no sign-ups." }
            }
        }
        (documents::editor(&edited, &app, &visit)?)
        datalist id=(TOPIC_LIST) {
            @for (id, label) in catalog.within(&workspace).topics.sendable() { option value=(id) { (label) } }
        }
    };
    Ok(Page::new(Section::Forms, text("title"), main))
}

/// Every email provider has a sender address, so this also covers the sender.
async fn provider_notice(app: &App, workspace: WorkspaceId) -> Html {
    let facts = Facts::gather_without_tests(&app.client, workspace);
    let facts = tokio::time::timeout(CHECKLIST_TIME_MAX, facts).await;
    let mut checks = facts.iter().flat_map(evaluate);
    html! { @match checks.find(|it| it.step == Step::Email) {
        Some(check) if check.status == Status::Ok => {}
        Some(check) if check.status == Status::Missing => p.callout.warn {
            "Subscribers get no confirmation email yet: " (check.detail) ". "
            a href=(routes::PROVIDERS) { "Add an email provider and sender" }
        },
        Some(_) | None => p.callout {
            "The email provider could not be checked, for example because your role does not "
            "allow it. Send yourself a test of the confirmation email."
        },
    } }
}

fn share(form: &SignupForm, public_url: &str) -> Html {
    let link = format!("{public_url}{}{}", SignupForm::PATH, form.id);
    // A frame cannot grow with its page, so this estimates the height on a phone, in pixels.
    let topics = if form.topics.len() > 1 {
        80 + form.topics.len() * 48
    } else {
        0
    };
    let rows = form.fields.len() * 84 + topics;
    let height = 420 + rows + form.consent_text.len() * 3 / 4;
    let style = format!("width:100%;max-width:480px;height:{height}px;border:0");
    let frame = html! { iframe src=(link) title=(form.title) style=(style) {} };
    let code = html! { textarea readonly rows="3" { (frame.into_string()) } };
    html! { section.panel.fields aria-label="Share" {
        (ui::field("Link", "", &html! { input readonly value=(link); }))
        (ui::field("Embed code", "Paste it into the HTML of your website.", &code))
        p {
            a href=(link) target="_blank" { "Open the form" } ". To welcome subscribers, trigger a "
            a href=(routes::GALLERY) { "new journey" } " with the event " code { (SignupForm::EVENT) } "."
        }
    } }
}
