//! One search for customers: an exact id leads to the customer, none to the list.

use maud::{Markup, html};

use super::list::{self, Choice};
use super::one;
use crate::app::App;
use crate::fault::Fault;
use crate::page::{Page, Section};
use crate::visit::Visit;

/// Shows who is asked for.
pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.asked("id");
    let choice = Choice::asked(&visit);
    if id.is_empty() {
        return list::show(&app, &visit, &choice).await;
    }
    // Ids are exact; but who copies one often has a space with it.
    for id in [id, id.trim()] {
        match one::page(&app, &visit, &choice.workspace, id).await {
            Err(error) if error.is_not_found() => {}
            page => return Ok(page?),
        }
    }
    let main = html! {
        h1 { "Customer not found" }
        (advice(id, choice.workspace_name()))
        (list::search_form(id, &choice))
    };
    Ok(Page::new(Section::Customers, "Customers", main))
}

fn advice(id: &str, workspace: &str) -> Markup {
    html! {
        p { "There is no customer " code { (id) } " in the workspace " code { (workspace) } "." }
        ul {
            li { "Ids must match exactly and are case-sensitive." }
            li { "The customer may be in another workspace. Enter it below." }
            li { "The id of a visitor who never signed in begins with " code { "anonymous:" } "." }
            li { "A customer is created by the first event with their id." }
        }
    }
}
