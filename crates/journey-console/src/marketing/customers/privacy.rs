//! Data subject requests: a customer's export, erasure and link to the privacy page.

use axum::extract::State;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::IntoResponse;
use journey_client::wire::{CreateLinkRequest, IdentifierRequest};
use journey_types::WorkspaceId;
use maud::{Html, html};

use super::{names, one};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::download::disposition;
use crate::widgets::format::instant;
use crate::widgets::ui::{field, heading};

fn identifier_request(visit: &Visit) -> IdentifierRequest {
    IdentifierRequest {
        workspace: visit.param("workspace").to_owned(),
        customer_id: visit.param("id").to_owned(),
    }
}

/// The signed document that `journeyctl customer export` prints.
pub(super) async fn export(
    State(app): State<App>,
    visit: Visit,
) -> Result<impl IntoResponse, Fault> {
    let export = app.client.export(identifier_request(&visit)).await?;
    let name = format!("customer {}", visit.param("id"));
    let headers = [
        (CONTENT_TYPE, "application/json".to_owned()),
        (CONTENT_DISPOSITION, disposition(&name, "json")),
    ];
    Ok((headers, export.document))
}

pub(super) async fn confirm_erasure(app: App, visit: Visit) -> Result<Page, Fault> {
    let customer = one::read(&app, &visit).await?;
    let (workspace, id) = (&customer.workspace, &customer.customer_id);
    let title = format!("Erase {}?", names::name(&customer));
    let main = html! { div.import {
        (heading(&title, "", &html! {}))
        form.panel.fields method="post" {
            p.callout.bad { "An erasure cannot be undone, even from a backup." }
            dl.facts {
                @if let Some(address) = names::name_and_address(&customer).1 { dt { "Address" } dd { (address) } }
                dt { "Identifiers" } dd { (names::identifiers(&customer).join(", ")) }
            }
            ul {
                li { "The profile, consent, events and messages are deleted under all of these identifiers." }
                li { "The customer leaves all journeys, and queued messages are not sent." }
                li { "Later events and imports for these identifiers are rejected." }
                li { "Opt-outs and suppressions of the addresses still apply. Only a hash of each address is kept." }
                li { "You must erase exported files and the data at your providers yourself." }
            }
            div.actions {
                button.danger { "Erase customer" }
                a.button href=(routes::customer_export(workspace, id)) download { "Export data" }
                a.button href=(routes::customer(workspace, id)) { "Cancel" }
            }
        }
    } };
    let page = Page::new(Section::Customers, title, main);
    Ok(page.help("docs/data/privacy.md#erase-a-customer"))
}

/// The notice does not name the customer, because the node keeps notices in memory.
pub(super) async fn erase(app: App, sent: Sent) -> Result<Done, Fault> {
    app.client.erase(identifier_request(&sent.visit)).await?;
    let workspace = [("workspace", sent.visit.param("workspace"))];
    Ok(Done::success(
        with_query(routes::CUSTOMERS, &workspace),
        "The customer was erased. Removal from files and backups continues in the background.",
    ))
}

/// The link is a credential, so it is in the response itself and in no URL or notice.
pub(super) async fn create_link(State(app): State<App>, visit: Visit) -> Result<Html, Fault> {
    let customer = one::read(&app, &visit).await?;
    let (workspace, id) = (&customer.workspace, &customer.customer_id);
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let brand = &catalog
        .around(WorkspaceId::new(workspace).ok().as_ref())
        .brand;
    let public_url = app.public_url.as_deref().or(brand.public_url.as_deref());
    let request = CreateLinkRequest {
        workspace: workspace.clone(),
        customer_id: id.clone(),
        ..Default::default()
    };
    let link = app.client.create_link(request).await?;
    let base = public_url.unwrap_or_else(|| visit.origin());
    let url = format!("{}{}", base.trim_end_matches('/'), link.path);
    let subtitle =
        "On the privacy page, the customer can see, correct, export and erase their data.";
    let hint =
        "If the link does not open, ask an operator to forward /me/ to the node’s HTTP port.";
    let title = format!("Privacy link for {}", names::name(&customer));
    let main = html! { div.import {
        (heading(&title, subtitle, &html! {}))
        ul.privacy-link { li.panel.fields {
            (field("Privacy link", hint, &html! { input readonly value=(url); }))
            p.callout.warn {
                "Anyone who has the link can act as the customer, so send it only to an address in the profile. "
                "It is valid until " (instant(link.expires_at.as_ref())) "."
            }
            @if public_url.is_none() { p.callout.warn {
                "No public URL is set, so the link leads to the console’s host, which customers may be unable to reach. "
                "An author can set the public URL in the settings."
            } }
            div.actions {
                button.first.needs-script type="button" data-copy-url { "Copy link" }
                a.button href=(url) target="_blank" rel="noreferrer" { "Open link" }
                a.button href=(routes::customer(workspace, id)) { "Back to profile" }
            }
        } }
    } };
    let page = Page::new(Section::Customers, title, main).help("docs/data/privacy.md#privacy-page");
    Ok(page
        .for_user(visit.user())
        .into_html(None, visit.may_change()))
}
