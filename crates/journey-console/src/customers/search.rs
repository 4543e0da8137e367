//! The customer search: a lookup by address or identifier, and else a scan by name or condition.

use journey_client::ClientError;
use journey_client::wire::{
    Customer, FindCustomersRequest, ListCustomersResponse, SearchCustomersRequest,
    SearchCustomersResponse,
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
use crate::prose::prose;
use crate::visit::Visit;

/// Shows the only match of a lookup, or a list.
pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let search = Search {
        query: visit.asked("id"),
        condition: visit.asked("where").trim(),
        choice: Choice::asked(&visit),
    };
    let workspace = &search.choice.workspace;
    if search.query.trim().is_empty() && search.condition.is_empty() {
        return list::show(&app, &visit, &search.choice).await;
    }
    if search.condition.is_empty() && visit.asked("scan").is_empty() {
        let request = FindCustomersRequest {
            workspace: workspace.clone(),
            query: search.query.to_owned(),
        };
        let found = app.client.find_customers(request).await?;
        let offer = html! {
            @if found.index_behind { p { "New addresses are still being indexed." } }
            p { a href=(search.scan_address()) { "Scan all customers" } " for this text." }
        };
        let is_address =
            Address::new(search.query).is_some_and(|it| it.is_email() || it.is_phone());
        match &found.customers[..] {
            [] if is_address => return Ok(search.not_found(&offer)),
            [] => {}
            [only] => return Ok(one::page(&app, &visit, workspace, &only.customer_id).await?),
            _ => {
                let offer = html! { @if found.truncated { (offer) } };
                return Ok(search.results(found.customers, String::new(), &offer));
            }
        }
    }
    search.scanned(&app, visit.asked("from")).await
}

/// The fields of the search form.
struct Search<'v> {
    query: &'v str,
    condition: &'v str,
    choice: Choice,
}

impl Search<'_> {
    /// The page of a scan that starts at a token.
    async fn scanned(&self, app: &App, from: &str) -> Result<Page, Fault> {
        let request = SearchCustomersRequest {
            workspace: self.choice.workspace.clone(),
            name: self.query.to_owned(),
            condition: self.condition.to_owned(),
            page_size: CUSTOMERS_PER_PAGE,
            page_token: from.to_owned(),
        };
        let found = match scan(app, request).await {
            // The form stays, so that the user can correct the condition.
            Err(error) if !error.is_retryable() => {
                return Ok(self.page(
                    "Search failed",
                    &html! { p.trouble role="alert" { (prose(&error.to_string())) } },
                ));
            }
            found => found?,
        };
        let error = html! { @if found.customers.is_empty() && !found.condition_error.is_empty() {
            p { "The condition failed for some customers: " (prose(&found.condition_error)) }
        } };
        Ok(
            if !found.customers.is_empty() || !found.next_page_token.is_empty() {
                self.results(found.customers, found.next_page_token, &error)
            } else if from.is_empty() {
                self.not_found(&error)
            } else {
                self.page("Search results", &html! { p { "No more matches." } })
            },
        )
    }

    fn scan_address(&self) -> String {
        let workspace = self.choice.workspace.as_str();
        let pairs = [
            ("id", self.query),
            ("where", self.condition),
            ("workspace", workspace),
            ("scan", "1"),
        ];
        with_query("/console/customers", &pairs)
    }

    fn results(&self, customers: Vec<Customer>, next_page_token: String, note: &Markup) -> Page {
        let listed = ListCustomersResponse {
            customers,
            next_page_token,
        };
        let table = list::table(&listed, &self.scan_address());
        self.page("Search results", &html! { (table) (note) })
    }

    fn not_found(&self, note: &Markup) -> Page {
        self.page(
            "Customer not found",
            &html! { (advice(&self.choice)) (note) },
        )
    }

    fn page(&self, title: &str, content: &Markup) -> Page {
        let form = list::search_form(self.query, self.condition, &self.choice);
        Page::new(
            Section::Customers,
            title,
            html! { h1 { (title) } (form) (content) },
        )
    }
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
