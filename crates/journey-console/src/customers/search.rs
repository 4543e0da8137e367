//! The customer search: a lookup by address or identifier, and else a scan by name or condition.

use journey_client::ClientError;
use journey_client::wire::{
    FindCustomersRequest, ListCustomersResponse, SearchCustomersRequest, SearchCustomersResponse,
};
use journey_customer::Address;
use maud::{Markup, html};
use tokio::time::Instant;

use super::list::{self, Choice};
use super::one;
use crate::address::with_query;
use crate::app::App;
use crate::fault::Fault;
use crate::limits::{CUSTOMERS_PER_PAGE, SEARCH_FOR_MAX};
use crate::page::{Page, Section};
use crate::visit::Visit;

/// Shows the only match of a lookup, or a list.
pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (query, condition) = (visit.asked("id"), visit.asked("where").trim());
    let choice = Choice::asked(&visit);
    if query.trim().is_empty() && condition.is_empty() {
        return list::show(&app, &visit, &choice).await;
    }
    let pairs = [
        ("id", query),
        ("where", condition),
        ("workspace", &choice.workspace),
        ("scan", "1"),
    ];
    let scan_address = with_query("/console/customers", &pairs);
    let page = |title: &str, results: Markup| {
        let main =
            html! { h1 { (title) } (list::search_form(query, condition, &choice)) (results) };
        Ok(Page::new(Section::Customers, title, main))
    };
    let not_found = |more: Markup| page("Customer not found", html! { (advice(&choice)) (more) });
    if condition.is_empty() && visit.asked("scan").is_empty() {
        let request = FindCustomersRequest {
            workspace: choice.workspace.clone(),
            query: query.to_owned(),
        };
        let found = app.client.find_customers(request).await?;
        let offer =
            html! { p { a href=(scan_address) { "Scan all customers" } " for this text." } };
        let is_address = Address::new(query).is_some_and(|it| it.is_email() || it.is_phone());
        match &found.customers[..] {
            [] if is_address => return not_found(offer),
            [] => {}
            [only] => {
                return Ok(one::page(&app, &visit, &choice.workspace, &only.customer_id).await?);
            }
            _ => {
                let listed = ListCustomersResponse {
                    customers: found.customers,
                    next_page_token: String::new(),
                };
                let table = list::table(&listed, &scan_address);
                return page(
                    "Search results",
                    html! { (table) @if found.truncated { (offer) } },
                );
            }
        }
    }
    let request = SearchCustomersRequest {
        workspace: choice.workspace.clone(),
        name: query.to_owned(),
        condition: condition.to_owned(),
        page_size: CUSTOMERS_PER_PAGE,
        page_token: visit.asked("from").to_owned(),
    };
    let found = match scan(&app, request).await {
        // The form stays, so that the user can correct the condition.
        Err(error) if !error.is_retryable() => {
            return page(
                "Search failed",
                html! { p.trouble role="alert" { (error) } },
            );
        }
        found => found?,
    };
    let error = html! { @if found.customers.is_empty() && !found.condition_error.is_empty() {
        p { "The condition failed for some customers: " (found.condition_error) }
    } };
    if found.customers.is_empty() && found.next_page_token.is_empty() {
        return match visit.asked("from") {
            "" => not_found(error),
            _ => page("Search results", html! { p { "No more matches." } }),
        };
    }
    let listed = ListCustomersResponse {
        customers: found.customers,
        next_page_token: found.next_page_token,
    };
    page(
        "Search results",
        html! { (list::table(&listed, &scan_address)) (error) },
    )
}

/// Scans until the page is full or the time is up.
async fn scan(
    app: &App,
    mut request: SearchCustomersRequest,
) -> Result<SearchCustomersResponse, ClientError> {
    let until = Instant::now() + SEARCH_FOR_MAX;
    let mut found = SearchCustomersResponse::default();
    loop {
        let page = app.client.search_customers(request.clone()).await?;
        let n_found = u32::try_from(page.customers.len()).unwrap_or(u32::MAX);
        request.page_size = request.page_size.saturating_sub(n_found);
        found.customers.extend(page.customers);
        if found.condition_error.is_empty() {
            found.condition_error = page.condition_error;
        }
        if request.page_size == 0 || page.next_page_token.is_empty() || Instant::now() >= until {
            found.next_page_token = page.next_page_token;
            return Ok(found);
        }
        request.page_token = page.next_page_token;
    }
}

fn advice(choice: &Choice) -> Markup {
    html! {
        p { "No customer in the workspace " code { (choice.workspace_name()) } " matches." }
        ul {
            li { "Enter a phone number with its country code." }
            li { "The customer may be in another workspace, or may have been erased." }
            li { "A customer is created by the first event with their id." }
        }
    }
}
