//! Starts and discards the draft of a broadcast: a blank one, a duplicate or a resend.

use jiff::Timestamp;
use journey_client::broadcast::{Results, get};
use journey_client::wire::GetCallerRequest;
use journey_edit::broadcast::{Broadcast, DEFAULT_PURPOSE, id_of, unused_id};
use journey_edit::{Value, document};
use journey_model::Catalog;
use journey_types::WorkspaceId;
use maud::html;

use super::wizard::{Step, Wizard};
use crate::editors::drafts::{self, OpenDraft, published};
use crate::editors::message_editor::variants::blank_content;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::ui::{field, heading};

pub(super) const NAME_HINT: &str = "For your team. Customers do not see it.";

pub(super) async fn page(app: App, _: Visit) -> Result<Page, Fault> {
    let caller = app.client.get_caller(GetCallerRequest {}).await?;
    let workspace = caller.workspaces.first().map_or("default", String::as_str);
    let name = html! { input name="name" required autofocus placeholder="Spring newsletter"; };
    let workspace = html! { input name="workspace" value=(workspace) required; };
    let main = html! {
        (heading("New broadcast", "Send one message to an audience, now or later.", &html! {}))
        form.panel.fields.broadcast-form method="post" action=(routes::NEW_BROADCAST) data-enhance {
            (field("Name", NAME_HINT, &name))
            details {
                summary { "Another workspace" }
                (field("Workspace", "Only its customers can get the broadcast.", &workspace))
            }
            div.actions {
                button.first { "Create broadcast" }
                a.button href=(routes::BROADCASTS) { "Cancel" }
            }
        }
    };
    Ok(Page::new(Section::Broadcasts, "New broadcast", main))
}

pub(super) async fn create(app: App, sent: Sent) -> Result<Done, Fault> {
    let workspace = WorkspaceId::new(sent.field("workspace").trim());
    let workspace = workspace.map_err(|error| Fault::bad_request(error.to_string()))?;
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let broadcast = Broadcast {
        purpose: first_purpose(catalog.within(&workspace)).to_owned(),
        ..Broadcast::new("", title_of(&sent)?, workspace.as_str())
    };
    start(&app, broadcast, &blank_content("")).await
}

pub(super) fn title_of(sent: &Sent) -> Result<&str, Fault> {
    match sent.field("name").trim() {
        "" => Err(Fault::bad_request("Enter a name for the broadcast.")),
        title => Ok(title),
    }
}

/// Copies a published broadcast.
pub(super) async fn duplicate(app: App, sent: Sent) -> Result<Done, Fault> {
    let (broadcast, message) = read(&app, &sent).await?;
    start(&app, copy_of(broadcast), &message).await
}

/// Copies a published broadcast for the customers who did not open it, and opens its message.
pub(super) async fn resend(app: App, sent: Sent) -> Result<Done, Fault> {
    let (original, message) = read(&app, &sent).await?;
    let results = Results::read(&app.client, &original.id).await?;
    let mut resend = original.resend("");
    let draft = save(&app, &mut resend, &message).await?;
    let next = Step::Message.address(&draft.id, &resend.id);
    let text = "This draft goes to the customers who did not open or click the original.";
    Ok(Done::success(
        next,
        match results.resend_warning() {
            Some(warning) => format!("{text} Warning: {warning}."),
            None => format!("{text} You can change the subject."),
        },
    ))
}

/// The settings and the content of the published broadcast that the path names.
async fn read(app: &App, sent: &Sent) -> Result<(Broadcast, Value), Fault> {
    let id = id_of(sent.visit.param("name"))?;
    let source = get(&app.client, &id).await?.source;
    let broadcast = Broadcast::of(&document(&source, "journey", &id)?.value);
    let content = published::read(&app.client, "content", &id, 0).await?;
    let message = document(&content.source, "content", &id)?.value;
    Ok((broadcast, message))
}

/// Copies a draft whose name has been taken.
pub(super) async fn duplicate_draft(app: App, sent: Sent) -> Result<Done, Fault> {
    let wizard = Wizard::open(&app, &sent.visit).await?;
    start(&app, copy_of(wizard.broadcast), &wizard.message).await
}

pub(super) async fn discard(app: App, sent: Sent) -> Result<Done, Fault> {
    drafts::delete(&app, &drafts::open_unchanged(&app, &sent).await?).await?;
    Ok(Done::success(routes::BROADCASTS, "Draft discarded."))
}

fn copy_of(mut broadcast: Broadcast) -> Broadcast {
    broadcast.title = format!("{} (copy)", broadcast.display_name());
    let now = Timestamp::now();
    broadcast.schedule.take_if(|it| it.check(now).is_err());
    broadcast
}

/// Opens a new draft at its first step.
async fn start(app: &App, mut broadcast: Broadcast, message: &Value) -> Result<Done, Fault> {
    let draft = save(app, &mut broadcast, message).await?;
    Ok(Done::quiet(routes::wizard_audience(&draft.id)))
}

/// Gives the broadcast an unused id, and creates its draft.
async fn save(app: &App, broadcast: &mut Broadcast, message: &Value) -> Result<OpenDraft, Fault> {
    let mut taken = drafts::taken_ids(app, "journey").await?;
    taken.extend(drafts::taken_ids(app, "content").await?);
    broadcast.id = unused_id(&broadcast.title, |id| taken.contains(id));
    drafts::create(app, broadcast.documents(message)?).await
}

/// The purpose that is selected at first. It is never `service`, which ignores unsubscribes.
fn first_purpose(catalog: &Catalog) -> &str {
    let tracking = catalog
        .policies
        .tracking
        .as_ref()
        .map(|it| it.consent.as_str());
    let named = catalog.topics.iter().map(|(id, _)| id);
    let usual = named.clone().filter(|id| *id == DEFAULT_PURPOSE);
    let others = named.filter(|id| Some(*id) != tracking);
    let default = catalog.policies.default_purpose.as_deref();
    let mut candidates = default.into_iter().chain(usual).chain(others);
    let sendable = catalog.topics.sendable();
    candidates
        .find(|id| sendable.contains_key(id))
        .unwrap_or(DEFAULT_PURPOSE)
}
