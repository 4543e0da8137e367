//! The customer search: a lookup by address or identifier, and else a scan by name or condition.

use journey_client::wire::{
    Customer, FindCustomersRequest, ListCustomersResponse, SearchCustomersRequest,
    SearchCustomersResponse,
};
use journey_client::{ClientError, Merge as _, Pages};
use journey_customer::messaging::Address;
use journey_edit::condition::{Condition, Row, Subject};
use maud::{Html, html};
use tokio::time::Instant;

use super::list::{self, CustomerFilter};
use super::one;
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{CUSTOMERS_PER_PAGE, SEARCH_FOR_MAX};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::condition::{self, Scope, Suggestions};
use crate::widgets::prose::prose;
use crate::widgets::ui::{Icon, field, heading, icon};

const RESULTS: &str = "Search results";

/// The title of a page, and its content below the form.
type Content = (String, Html);

/// Shows the only match of a lookup, or a list.
pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    // The form sends the builder's controls, and a link sends the expression.
    let condition = match visit.query("built") {
        "" => visit.query("where").to_owned(),
        _ => condition::read(&visit.query_as_form(), "filter")?,
    };
    let search = Search {
        query: visit.query("id"),
        condition: condition.trim(),
        names: Names::load(&app).await,
        filter: CustomerFilter::from_query(&visit),
    };
    let workspace = &search.filter.workspace;
    let mut content = None;
    if search.query.trim().is_empty() && search.condition.is_empty() {
        content = Some(list::content(&app, &visit, &search.filter).await?);
    } else if search.condition.is_empty() && visit.query("scan").is_empty() {
        let request = FindCustomersRequest {
            workspace: workspace.clone(),
            query: search.query.to_owned(),
        };
        let found = app.client.find_customers(request).await?;
        let offer = html! {
            @if found.index_behind { p { "New addresses are still being indexed." } }
            p { a href=(search.scan_url()) { "Scan all customers" } " for this text." }
        };
        let is_address =
            Address::new(search.query).is_some_and(|it| it.is_email() || it.is_phone());
        content = match &found.customers[..] {
            [] => is_address.then(|| search.not_found(&offer)),
            [only] => return Ok(one::page(&app, &visit, workspace, &only.customer_id).await?),
            _ => {
                let offer = html! { @if found.truncated { (offer) } };
                Some(search.results(found.customers, String::new(), &offer))
            }
        };
    }
    let (title, content) = match content {
        Some(content) => content,
        None => search.scanned(&app, visit.query("from")).await?,
    };
    let suggestions = condition::suggestions(&app).await;
    let import =
        html! { a.button href=(routes::IMPORT) { (icon(Icon::Upload)) "Import customers" } };
    let segment_form = (title == RESULTS)
        .then(|| search.segment_form())
        .transpose()?;
    let main = html! {
        (heading(&title, "", &import))
        (search.form(&suggestions))
        div #results { (content) }
        @if let Some(form) = segment_form { (form) }
        (condition::datalists(&suggestions))
    };
    Ok(Page::new(Section::Customers, title, main))
}

/// The fields of the search form.
struct Search<'v> {
    query: &'v str,
    condition: &'v str,
    names: Names,
    filter: CustomerFilter,
}

impl Search<'_> {
    /// The page of a scan that starts at a token.
    async fn scanned(&self, app: &App, from: &str) -> Result<Content, Fault> {
        let request = SearchCustomersRequest {
            workspace: self.filter.workspace.clone(),
            name: self.query.to_owned(),
            condition: self.condition.to_owned(),
            page_size: CUSTOMERS_PER_PAGE,
            page_token: from.to_owned(),
        };
        let found = match scan(app, request).await {
            // The form stays, so that the user can correct the condition.
            Err(error) if !error.is_retryable() => {
                let text = html! { p.trouble role="alert" { (prose(Fault::from(error).text())) } };
                return Ok(("Search failed".to_owned(), text));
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
                (RESULTS.to_owned(), html! { p { "No more matches." } })
            },
        )
    }

    fn scan_url(&self) -> String {
        let workspace = self.filter.workspace.as_str();
        let pairs = [
            ("id", self.query),
            ("where", self.condition),
            ("workspace", workspace),
            ("scan", "1"),
        ];
        with_query(routes::CUSTOMERS, &pairs)
    }

    fn results(&self, customers: Vec<Customer>, next_page_token: String, note: &Html) -> Content {
        let listed = ListCustomersResponse {
            customers,
            next_page_token,
        };
        let table = list::table(&listed, &self.scan_url(), &self.names);
        (RESULTS.to_owned(), html! { (table) (note) })
    }

    fn not_found(&self, note: &Html) -> Content {
        if self.condition.is_empty() {
            return (
                "Customer not found".to_owned(),
                html! { (advice(&self.filter)) (note) },
            );
        }
        (
            RESULTS.to_owned(),
            html! { p { "No customer matches the filter." } (note) },
        )
    }

    fn form(&self, suggestions: &Suggestions) -> Html {
        let workspace = self.filter.workspace_name();
        let legend = "Only customers who match";
        html! { form.customer-search action=(routes::CUSTOMERS) role="search" data-enhance {
            input type="hidden" name="built" value="1";
            div.actions {
                input type="search" name="id" value=(self.query) aria-label="Name, email or phone"
                    placeholder="Name, email or phone";
                button { "Search" }
            }
            details open[!self.condition.is_empty() || workspace != "default"] {
                summary { "Filter" }
                div.panel.fields {
                    (condition::builder("filter", legend, self.condition, Scope::Customer, suggestions))
                    div.actions {
                        button.first { "Apply filter" }
                        a.button href=(with_query(routes::CUSTOMERS, &[("workspace", workspace)])) { "Clear" }
                        label { "Workspace " input name="workspace" value=(workspace) size="10"; }
                    }
                }
            }
        } }
    }

    fn segment_form(&self) -> Result<Html, Fault> {
        let hint = if self.query.trim().is_empty() {
            "The segment gets the filter’s conditions. You can count, export and message it."
        } else {
            "The segment gets the search text and the filter’s conditions. Unlike the search, it \
             needs the same accents and punctuation, so check its size on the next page."
        };
        let when = segment_condition(self.query, self.condition)?;
        Ok(
            html! { form.panel.fields method="post" action=(routes::NEW_SEGMENT) {
                input type="hidden" name="when" value=(when);
                input type="hidden" name="workspace" value=(self.filter.workspace);
                (field("Segment name", hint, &html! { input name="name" required autocomplete="off"; }))
                button { "Save as segment" }
            } },
        )
    }
}

/// The condition, and for each word of the query a test of the fields that the search reads.
pub(super) fn segment_condition(query: &str, condition: &str) -> Result<String, Fault> {
    let words = query.split_whitespace();
    let tests = words
        .filter(|word| word.contains(char::is_alphanumeric))
        .map(|word| {
            let mut pattern = "(?i)".to_owned();
            for letter in word.chars() {
                pattern.extend(r"\.+*?()|[]{}^$".contains(letter).then_some('\\'));
                pattern.push(letter);
            }
            // A JSON string is also a CEL string.
            let pattern = serde_json::Value::String(pattern);
            format!(
                "isTrue(customer.id.matches({pattern}) || customer.traits.exists(name, \
             name.matches(\"^email$|^phone$|(?i)name$\") && \
             string(customer.traits[name]).matches({pattern})))"
            )
        });
    let expression = |name| Row {
        subject: Subject::Expression,
        name,
        ..Row::default()
    };
    let mut all = Condition::parse(condition);
    let tests = Vec::from_iter(tests.map(expression));
    if all.is_any && !tests.is_empty() {
        (all.is_any, all.rows) = (false, vec![expression(condition.to_owned())]);
    }
    all.rows.extend(tests);
    Ok(all.write(condition)?)
}

/// Scans until the page is full or the time is up.
async fn scan(
    app: &App,
    request: SearchCustomersRequest,
) -> Result<SearchCustomersResponse, ClientError> {
    let until = Instant::now() + SEARCH_FOR_MAX;
    let mut found = SearchCustomersResponse::default();
    let mut pages = Pages::new(request, |it| app.client.search_customers(it));
    while let Some(page) = pages.next().await? {
        let n_found = u32::try_from(page.customers.len()).unwrap_or(u32::MAX);
        pages.request.page_size = pages.request.page_size.saturating_sub(n_found);
        found.merge(page);
        if pages.request.page_size == 0 || Instant::now() >= until {
            break;
        }
    }
    Ok(found)
}

fn advice(filter: &CustomerFilter) -> Html {
    html! {
        p { "No customer in the workspace " code { (filter.workspace_name()) } " matches." }
        ul {
            li { "Enter a phone number with its country code." }
            li { "The customer may be in another workspace, or may have been erased." }
            li { "A customer is created by the first event with their id." }
        }
    }
}
