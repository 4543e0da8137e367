//! The requests of the editor: save, change the variants, send a test, and the live preview.

use axum::extract::State;
use axum::http::StatusCode;
use journey_client::wire::GetDocumentRequest;
use journey_edit::{Value, append, document, id_from_title, replace};
use journey_model::Catalog;
use maud::{Html, html};

use super::controls::{self, EDITABLE};
use super::format::{self, Format};
use super::preview::{Rendering, Subject};
use super::visual::Branding;
use super::{Selection, samples, templates, variants};
use crate::editors::drafts::{self, Editor, OpenDraft};
use crate::editors::yaml::example::Example;
use crate::editors::yaml::test_send::{TestSend, name_of};
use crate::marketing::broadcasts::wizard::{self, Step};
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::Sent;

/// Starts a draft with a blank email.
pub(super) async fn create(app: App, sent: Sent) -> Result<Done, Fault> {
    let name = sent.field("name").trim();
    if name.is_empty() {
        return Err(Fault::bad_request("Enter a name for the message."));
    }
    let taken = drafts::taken_ids(&app, "content").await?;
    let id = id_from_title(name, |id| taken.contains(id));
    let draft = drafts::create(&app, append("", &variants::blank_content(&id))?).await?;
    Ok(Done::quiet(drafts::address(
        &draft.id,
        Editor::Message(&id),
    )))
}

/// Saves the form, and then runs the command of the pressed button.
pub(super) async fn save(app: App, sent: Sent) -> Result<Done, Fault> {
    let mut selection = Selection::of(&sent.visit);
    let command = sent.field("command");
    let source = match command {
        "import" => Some(published(&app, sent.field("source")).await?),
        _ => None,
    };
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let clear_for = Format::named(sent.field("clear_for"));
    let (format, mut unconfirmed) = (clear_for.or(Format::named(sent.field("format"))), "");
    let edit = |text: &str| {
        let mut content = typed(text, &sent)?;
        if let Some(format) = format {
            let branding = Branding::of(&app, &catalog, &content);
            let variant = variants::get_mut(&mut content, selection.variant)?;
            if format.apply(variant, branding, clear_for.is_some()) {
                let is_text = [format::MARKDOWN, format::MJML].contains(&format);
                selection.view = if is_text { format.label } else { "" };
            } else {
                unconfirmed = format.label;
            }
        }
        selection.variant = change_variants(&mut content, &sent, &catalog)?;
        if let Some(source) = &source {
            copy_variants(source, &mut content);
        }
        let edited = replace(text, "content", selection.content, &content)?;
        // The journey of a broadcast lists the channels of its message.
        match wizard::sender_of(text, selection.content) {
            Some(broadcast) => Ok(broadcast.write(&edited)?),
            None => Ok(edited),
        }
    };
    let draft = drafts::change(&app, &sent, edit).await;
    let draft = draft.map_err(|fault| with_link_to_editor(fault, &sent))?;
    if command == "add" {
        selection.view = "";
    }
    let revision = draft.revision.to_string();
    let example = Example::read(|name| sent.field(name));
    let next = with_query(selection.url(), &example.pairs());
    let next = with_query(next, &[("to", sent.field("to")), ("switch", unconfirmed)]);
    let outcome = match command {
        "continue" => {
            return Ok(Done::quiet(
                Step::Schedule.address(&draft.id, selection.content),
            ));
        }
        "test" => send_test(&app, &draft, &sent).await?,
        "template" => {
            let (name, content) = (
                sent.field("template_name").trim(),
                typed(&draft.text, &sent)?,
            );
            let variant = variants::get(&content, selection.variant)?;
            templates::save(&app, name, &content, variant).await?
        }
        "save" => Ok("Message saved.".to_owned()),
        // The next page can show a later revision, which the script must not take for its own.
        "autosave" => return Ok(Done::quiet(with_query(next, &[("saved", &revision)]))),
        _ if clear_for.is_some() || ["import", "remove"].contains(&command) => {
            return Ok(Done::quiet(with_query(next, &[("undo", &revision)])));
        }
        _ => return Ok(Done::quiet(next)),
    };
    Ok(match outcome {
        Ok(confirmation) => Done::success(next, confirmation),
        Err(reason) => Done::failure(next, reason),
    })
}

/// After a conflict, the editor offers to restore the rejected input.
fn with_link_to_editor(fault: Fault, sent: &Sent) -> Fault {
    if fault.status() != StatusCode::CONFLICT {
        return fault;
    }
    fault.with_link("Load the latest version", Selection::of(&sent.visit).url())
}

fn copy_variants(source: &Value, content: &mut Value) {
    // The list names tones of the variants that are replaced.
    content.remove("learn_tones");
    for key in ["variants", "traits", "learn_tones"] {
        if let Some(value) = source.get(key) {
            content.set(key, value.clone());
        }
    }
}

/// Adds, copies or removes a variant if the form requests it. Returns the variant to show.
fn change_variants(content: &mut Value, sent: &Sent, catalog: &Catalog) -> Result<usize, Fault> {
    let (current, locale) = (Selection::of(&sent.visit).variant, sent.field("new_locale"));
    match sent.field("command") {
        "add" => {
            let (workspace, channel) = (
                variants::text_of(content, "workspace"),
                sent.field("new_channel"),
            );
            let kind = crate::editors::published::kind_of(catalog, &workspace, channel);
            variants::add(content, variants::blank(channel, kind), locale)
        }
        "copy" => {
            let copy = variants::get(content, current)?.clone();
            variants::add(content, copy, locale)
        }
        "remove" => variants::remove(content, current).map(|()| 0),
        "import" => Ok(0),
        _ => Ok(current),
    }
}

/// Renders the form without saving it.
pub(super) async fn preview(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
    let draft = drafts::open(&app, &sent.visit).await?;
    let rendering = render(&app, &draft, &sent).await?;
    Ok(html! {
        (rendering.view(&app.frames))
        // The script moves these beside their fields.
        @for key in EDITABLE {
            div hidden data-problems-of=(key) { (rendering.problems_of(Some(key))) }
        }
    })
}

/// Returns the confirmation, or the reason why nothing was sent.
async fn send_test(
    app: &App,
    draft: &OpenDraft,
    sent: &Sent,
) -> Result<Result<String, String>, Fault> {
    let rendering = render(app, draft, sent).await?;
    let (Some(preview), None) = (rendering.preview, rendering.customer_error) else {
        let reason = "No test message was sent. Fix the problem that the preview shows.";
        return Ok(Err(reason.to_owned()));
    };
    let test = TestSend {
        variant: name_of(&preview),
        to: sent.field("to").trim().to_owned(),
    };
    Ok(test.send(&app.client, &[preview]).await)
}

async fn render(app: &App, draft: &OpenDraft, sent: &Sent) -> Result<Rendering, Fault> {
    let content = typed(&draft.text, sent)?;
    let compiled = app
        .published
        .with_draft(&app.client, &app.memory, &draft.text)
        .await?;
    let subject = Subject {
        compiled: &compiled,
        content: &content,
        variant: variants::get(&content, Selection::of(&sent.visit).variant)?,
    };
    Rendering::read(app, subject, |name| sent.field(name)).await
}

/// The content document with the input of the form.
fn typed(text: &str, sent: &Sent) -> Result<Value, Fault> {
    let selection = Selection::of(&sent.visit);
    let mut content = document(text, "content", selection.content)?.value;
    let variant = variants::get_mut(&mut content, selection.variant)?;
    let keeps_sample = variant.get("mjml").is_none()
        && sent.field(samples::CHECKSUM_FIELD) == samples::checksum(sent.field("mjml"))
        && sent.field("command") != "template";
    let submitted = |key: &str| sent.all(key).next();
    controls::apply(variant, |key| {
        submitted(key).filter(|_| key != "mjml" || !keeps_sample)
    });
    Ok(content)
}

async fn published(app: &App, id: &str) -> Result<Value, Fault> {
    if id.is_empty() {
        return Err(Fault::bad_request("Choose the message to copy."));
    }
    let request = GetDocumentRequest {
        kind: "content".to_owned(),
        id: id.to_owned(),
        version: 0,
    };
    let found = app.client.get_document(request).await?.document;
    Ok(document(&found.unwrap_or_default().source, "content", id)?.value)
}
