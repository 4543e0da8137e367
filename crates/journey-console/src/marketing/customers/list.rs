//! Lists of customers: of a workspace, a segment, a journey and its step, or a metric of a report.

use journey_client::wire::{Customer, ListCustomersRequest, ListCustomersResponse, MessageFilter};
use journey_client::{ClientError, ConsentRow, Pages, read_map};
use journey_types::report::Dimension;
use journey_types::{Timestamp, Value};
use maud::{Html, html};
use tokio::time::Instant;

use super::names::{name, name_and_address};
use super::subscriptions;
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{CUSTOMERS_PER_PAGE, LISTED_AT_ONCE, LOOK_FOR_MAX, LOOK_FURTHER_MAX};
use crate::shell::visit::Visit;
use crate::widgets::download::{self, Cell, Download, Row};
use crate::widgets::format::{count, instant};
use crate::widgets::table::Table;

/// Filters for a customer list. Empty fields match everyone.
#[derive(Debug, Clone, Default)]
pub(crate) struct CustomerFilter {
    pub(crate) workspace: String,
    pub(crate) segment: String,
    /// Customers with a running instance of this journey.
    pub(crate) journey: String,
    /// Customers at this step of `journey`.
    pub(crate) step: String,
    /// Customers with a message that a report has counted.
    pub(crate) message: Option<MessageFilter>,
}

impl CustomerFilter {
    pub(crate) fn from_query(visit: &Visit) -> Self {
        let value = |name| visit.query(name).to_owned();
        let label = |it: &Dimension| visit.query(&format!("sent_{it}")).to_owned();
        let labels = Dimension::ALL.iter().map(|it| (it.to_string(), label(it)));
        let message = MessageFilter {
            journey: value("sent_by"),
            metric: value("metric"),
            filter: labels.filter(|(_, label)| !label.is_empty()).collect(),
        };
        Self {
            message: Some(message).filter(|it| !it.journey.is_empty()),
            workspace: value("workspace"),
            segment: value("segment"),
            journey: value("journey"),
            step: value("step"),
        }
    }

    pub(crate) fn workspace_name(&self) -> &str {
        match self.workspace.as_str() {
            "" => "default",
            name => name,
        }
    }

    /// The query parameters that [`Self::from_query`] reads into `message`.
    pub(crate) fn message_parameters(&self) -> Vec<(String, &str)> {
        let Some(message) = &self.message else {
            return Vec::new();
        };
        let named = [("sent_by", &message.journey), ("metric", &message.metric)];
        let named = named.map(|(name, it)| (name.to_owned(), it.as_str()));
        let labels = message.filter.iter();
        let labels = labels.map(|(name, it)| (format!("sent_{name}"), it.as_str()));
        named.into_iter().chain(labels).collect()
    }

    pub(crate) fn with_query(&self, url: &str) -> String {
        let pairs = [
            ("workspace", &*self.workspace),
            ("segment", &self.segment),
            ("journey", &self.journey),
            ("step", &self.step),
        ];
        let more = self.message_parameters();
        let more = more.iter().map(|(name, it)| (name.as_str(), *it));
        with_query(url, &Vec::from_iter(pairs.into_iter().chain(more)))
    }

    fn request(&self, page_size: u32, page_token: &str) -> ListCustomersRequest {
        ListCustomersRequest {
            workspace: self.workspace.clone(),
            page_size,
            page_token: page_token.to_owned(),
            segment: self.segment.clone(),
            only_ids: false,
            journey: self.journey.clone(),
            step: self.step.clone(),
            is_export: false,
            message: self.message.clone(),
        }
    }

    fn title(&self) -> String {
        if let Some(message) = &self.message {
            return format!("Recipients of {} ({})", message.journey, message.metric);
        }
        match (
            self.segment.as_str(),
            self.journey.as_str(),
            self.step.as_str(),
        ) {
            ("", "", _) => "Customers".to_owned(),
            ("", journey, "") => format!("Customers in {journey}"),
            ("", journey, step) => format!("Customers at {step} of {journey}"),
            (segment, "", _) => format!("Customers in segment {segment}"),
            (segment, journey, _) => format!("Customers in segment {segment} and {journey}"),
        }
    }
}

/// Reads the requested page. A selective filter yields empty pages, which are skipped until a timeout.
async fn read_page(
    app: &App,
    filter: &CustomerFilter,
    visit: &Visit,
) -> Result<ListCustomersResponse, ClientError> {
    let from = visit.query("from");
    let timeout = match from {
        "" => LOOK_FOR_MAX,
        _ => LOOK_FURTHER_MAX,
    };
    let until = Instant::now() + timeout;
    let request = filter.request(CUSTOMERS_PER_PAGE, from);
    let pages = Pages::new(request, |it| app.client.list_customers(it));
    pages
        .until(|it| !it.customers.is_empty() || Instant::now() >= until)
        .await
}

/// Renders the customers with their download links, unless the page's totals were partial. A list
/// needs all partitions, and its failure would hide the rest of the page.
pub(crate) async fn table_if_available(
    app: &App,
    filter: &CustomerFilter,
    visit: &Visit,
    render: impl FnOnce(&ListCustomersResponse) -> Html,
) -> Result<Html, ClientError> {
    if !app.client.partitions_missing().is_empty() {
        return Ok(
            html! { p.quiet { "The customers are listed when all partitions are available." } },
        );
    }
    let page = read_page(app, filter, visit).await?;
    Ok(html! { (render(&page)) (download::links(&filter.with_query(routes::CUSTOMERS_DOWNLOAD))) })
}

/// The title and the content of a list's page.
pub(super) async fn content(
    app: &App,
    visit: &Visit,
    filter: &CustomerFilter,
) -> Result<(String, Html), Fault> {
    let page = read_page(app, filter, visit).await?;
    let names = Names::load(app).await;
    let content = html! {
        (table(&page, &filter.with_query(routes::CUSTOMERS), &names))
        (download::links(&filter.with_query(routes::CUSTOMERS_DOWNLOAD)))
    };
    Ok((filter.title(), content))
}

/// The customers, and a link to the next page of the list at `url`.
pub(crate) fn table(page: &ListCustomersResponse, url: &str, names: &Names) -> Html {
    let next = with_query(url, &[("from", &page.next_page_token)]);
    html! {
        @if page.customers.is_empty() && page.next_page_token.is_empty() {
            p {
                "No customers found. " a href=(routes::IMPORT) { "Import a list" }
                ", or send an event from your app."
            }
        } @else if page.customers.is_empty() {
            p {
                "No matches among the customers scanned so far. " a href=(next) { "Load more" }
                " (may take a few seconds)."
            }
        } @else {
            (Table::of(&page.customers)
                .key("Customer", link_with_address)
                .plain("Subscriptions", subscriptions::summary)
                .plain("Lifecycle", |it| &it.lifecycle)
                .plain("Segments", |it| segments(it, names))
                .number("Journeys", |it| count(it.instances.into()))
                .text("Last updated", |it| instant(it.updated_at.as_ref())))
            @if !page.next_page_token.is_empty() { p { a href=(next) { "Next page" } } }
        }
    }
}

/// A link with the customer's name.
pub(crate) fn link(customer: &Customer) -> Html {
    let url = routes::customer(&customer.workspace, &customer.customer_id);
    html! { a href=(url) { (name(customer)) } }
}

pub(super) fn segments(customer: &Customer, names: &Names) -> Html {
    html! { @for (idx, segment) in customer.segments.iter().enumerate() {
        @if idx > 0 { ", " }
        (names.segment_link(segment))
    } }
}

pub(super) fn link_with_address(customer: &Customer) -> Html {
    let address = name_and_address(customer)
        .1
        .filter(|it| *it != name(customer));
    html! { (link(customer)) @if let Some(address) = address { small.hint { (address) } } }
}

fn has_same_purpose(one: &ConsentRow, other: &ConsentRow) -> bool {
    one.purpose == other.purpose
}

/// One value if all channels of a purpose agree, or else a list such as `email: no, sms: yes`.
fn summary(rows: &[ConsentRow], value: fn(&ConsentRow) -> &str) -> String {
    if rows.iter().all(|it| value(it) == value(&rows[0])) {
        return value(&rows[0]).to_owned();
    }
    let values = rows
        .iter()
        .map(|it| format!("{}: {}", it.status.channel, value(it)));
    values.collect::<Vec<_>>().join(", ")
}

/// Exports all matching customers.
pub(super) async fn download(
    app: App,
    visit: Visit,
    mut download: Download,
) -> Result<Download, Fault> {
    let filter = CustomerFilter::from_query(&visit);
    let request = ListCustomersRequest {
        is_export: true,
        ..filter.request(LISTED_AT_ONCE, "")
    };
    let mut pages = Pages::new(request, |it| app.client.list_customers(it));
    while let Some(page) = pages.next().await? {
        if !page.customers.iter().all(|it| download.push(it)) {
            break;
        }
    }
    Ok(download.named(filter.title()))
}

impl Row for Customer {
    fn cells(&self) -> Vec<(String, Cell)> {
        let updated_at = self
            .updated_at
            .as_ref()
            .map(journey_client::wire_to_timestamp);
        let mut cells: Vec<(String, Cell)> = vec![
            ("customer".to_owned(), (&*self.customer_id).into()),
            ("workspace".to_owned(), (&*self.workspace).into()),
            ("lifecycle".to_owned(), (&*self.lifecycle).into()),
            ("segments".to_owned(), self.segments.join(", ").into()),
            ("journeys".to_owned(), Cell::Count(self.instances.into())),
            ("last change".to_owned(), text_of(updated_at).into()),
        ];
        for rows in ConsentRow::all(self).chunk_by(has_same_purpose) {
            let head = format!("consent {}", rows[0].purpose);
            let source = summary(rows, |it| it.source.as_str());
            cells.push((head.clone(), summary(rows, |it| it.answer).into()));
            cells.push((format!("{head} source"), source.into()));
        }
        let traits = traits(self).into_iter();
        cells.extend(traits.map(|(name, value)| (format!("trait {name}"), plain(&value).into())));
        cells
    }
}

fn text_of(at: Option<Timestamp>) -> String {
    at.map_or_else(String::new, |at| at.to_string())
}

/// The customer's traits, sorted by name.
pub(super) fn traits(customer: &Customer) -> Vec<(String, Value)> {
    let traits = read_map(customer.traits.clone(), &customer.traits_json);
    traits.unwrap_or_default().into_iter().collect()
}

/// A text without quotes, and any other value as JSON.
pub(super) fn plain(value: &Value) -> String {
    value
        .as_text()
        .map_or_else(|| value.to_string(), str::to_owned)
}

/// A value for display: a list as `a, b`, and an object as `name: value` pairs. Deeper levels stay JSON.
pub(crate) fn readable(value: &Value) -> String {
    let parts: Vec<String> = if let Value::List(items) = value {
        items.iter().map(plain).collect()
    } else if let Value::Map(fields) = value {
        fields
            .iter()
            .map(|(name, value)| format!("{name}: {}", plain(value)))
            .collect()
    } else {
        return plain(value);
    };
    if parts.is_empty() {
        "(empty)".to_owned()
    } else {
        parts.join(", ")
    }
}
