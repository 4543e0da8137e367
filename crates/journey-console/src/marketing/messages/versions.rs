//! The earlier versions of a content, which show a message as it was sent.

use journey_client::wire::{GetDocumentRequest, ListMessagesRequest};
use journey_dry_run::Compiled;
use journey_model::DocumentKind;
use maud::{Html, html};
use tokio::task::spawn_blocking;

use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::CUSTOMERS_PER_PAGE;
use crate::shell::visit::Visit;

/// The page of one version of a content. `sent` selects a version that its broadcast has sent.
pub(crate) fn address_of(id: &str, version: &str) -> String {
    with_query(routes::message(id), &[("version", version)])
}

/// A version of a content, among the published documents.
pub(super) struct Version {
    pub(super) compiled: Compiled,
    number: u32,
    newest: u32,
}

impl Version {
    /// The version that the URL names, or else the newest.
    pub(super) async fn requested(app: &App, visit: &Visit) -> Result<Self, Fault> {
        let (id, compiled) = (
            visit.param("id"),
            app.published.compiled(&app.client).await?,
        );
        let mut documents = compiled.documents.iter();
        let idx = documents.position(|one| one.kind == DocumentKind::Content && one.id == id);
        let idx =
            idx.ok_or_else(|| Fault::not_found(format!("No content named {id} is published.")))?;
        let newest = compiled.documents[idx].version;
        let number = match visit.query("version") {
            "" => newest,
            "sent" => sent_version(app, &compiled, id).await.unwrap_or(newest),
            number => number
                .parse()
                .ok()
                .filter(|number| *number > 0)
                .ok_or_else(|| {
                    Fault::bad_request("The version is not a number from 1. Check the URL.")
                })?,
        };
        let mut version = Self {
            compiled,
            number,
            newest,
        };
        if number != newest {
            let request = GetDocumentRequest {
                kind: DocumentKind::Content.word().to_owned(),
                id: id.to_owned(),
                version: number,
            };
            let earlier = app.client.get_document(request).await?.document;
            let (earlier, mut documents) =
                (earlier.unwrap_or_default(), version.compiled.documents);
            let document = &mut documents[idx];
            (document.version, document.hash, document.source) =
                (number, earlier.hash, earlier.source);
            let compiled = spawn_blocking(move || Compiled::of(documents)).await;
            let compiled = compiled.map_err(|error| Fault::bad_request(error.to_string()))?;
            version.compiled = compiled.map_err(|error| Fault::bad_request(error.to_string()))?;
        }
        Ok(version)
    }

    pub(super) const fn is_newest(&self) -> bool {
        self.number == self.newest
    }

    /// The version's number with links to its neighbors, and a field that keeps it selected.
    pub(super) fn navigation(&self, id: &str) -> Html {
        let link = |number: u32, label: &str| {
            html! { " · " a href=(address_of(id, &number.to_string())) { (label) } }
        };
        html! { @if self.newest > 1 { p #version {
            "Version " (self.number) " of " (self.newest)
            @if self.number > 1 { (link(self.number - 1, "Previous version")) }
            @if !self.is_newest() {
                (link(self.number + 1, "Next version"))
                input type="hidden" name="version" value=(self.number);
            }
        } } }
    }
}

/// The newest version among the first messages of a broadcast, whose journey has the content's id.
async fn sent_version(app: &App, compiled: &Compiled, id: &str) -> Option<u32> {
    let workspace = compiled.catalog.owners.of(DocumentKind::Journey, id);
    let request = ListMessagesRequest {
        workspace: workspace.map(ToString::to_string).unwrap_or_default(),
        journey: id.to_owned(),
        page_size: CUSTOMERS_PER_PAGE,
        ..Default::default()
    };
    let messages = app.client.list_messages(request).await.ok()?.messages;
    let versions = messages.iter().map(|message| message.content_version);
    versions.max().filter(|version| *version > 0)
}
