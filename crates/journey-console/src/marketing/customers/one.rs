//! The page of one customer: journeys, messages with their skip reasons, consent, profile and
//! timeline.

use futures::{join, try_join};
use journey_client::wire::{
    Customer, CustomerEmotion, ExplainCustomerRequest, ExplainCustomerResponse, GetCustomerRequest,
    GetTimelineRequest, GetTimelineResponse, IdentifierRequest, ListSetAsideRequest,
    ParkedCustomer, SetAsideFilter,
};
use journey_client::wire::{CustomerInbox, GetInboxRequest};
use journey_client::wire::{GetCustomerJourneyMapRequest, GetCustomerJourneyMapResponse};
use journey_client::{Client, ClientError};
use journey_model::Policies;
use maud::{Html, html};

use super::names::{identifiers, name, name_and_address};
use super::{contact, emotion, explained, inbox, now, profile, subscriptions, timeline, waiting};
use crate::operations::bulk::Names;
use crate::operations::policies::rules;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::links;
use crate::widgets::ui::{self, Icon, icon};

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (workspace, id) = (visit.param("workspace"), visit.param("id"));
    Ok(page(&app, &visit, workspace, id).await?)
}

/// Reads the customer that the URL names.
pub(super) async fn read(app: &App, visit: &Visit) -> Result<Customer, Fault> {
    let request = GetCustomerRequest {
        workspace: visit.param("workspace").to_owned(),
        customer_id: visit.param("id").to_owned(),
        read: None,
    };
    let found = app.client.get_customer(request).await?;
    Ok(found.customer.unwrap_or_default())
}

/// The data of the page.
pub(super) struct PageData {
    pub(super) customer: Customer,
    pub(super) emotion: Option<CustomerEmotion>,
    pub(super) inbox: Option<CustomerInbox>,
    pub(super) instances: GetCustomerJourneyMapResponse,
    pub(super) latest: GetTimelineResponse,
    pub(super) explained: ExplainCustomerResponse,
    /// The customer's state in the journey that the user has selected.
    pub(super) why: Option<Result<ExplainCustomerResponse, Fault>>,
    pub(super) parked: Option<ParkedCustomer>,
    pub(super) policies: Option<Policies>,
    /// The ids of all journeys.
    pub(super) journeys: Option<Vec<String>>,
    pub(super) names: Names,
}

impl PageData {
    /// Reads all parts concurrently. Optional parts are omitted if their call fails.
    async fn load(
        app: &App,
        workspace: &str,
        id: &str,
        journey: &str,
    ) -> Result<Self, ClientError> {
        let client = &app.client;
        let customer = client.get_customer(GetCustomerRequest {
            workspace: workspace.to_owned(),
            customer_id: id.to_owned(),
            read: None,
        });
        let instances = client.get_customer_journey_map(GetCustomerJourneyMapRequest {
            workspace: workspace.to_owned(),
            customer_id: id.to_owned(),
            ..Default::default()
        });
        let emotion = client.get_emotion(IdentifierRequest {
            workspace: workspace.to_owned(),
            customer_id: id.to_owned(),
        });
        let latest = client.get_timeline(GetTimelineRequest {
            workspace: workspace.to_owned(),
            customer_id: id.to_owned(),
            ..Default::default()
        });
        let inbox = client.get_inbox(GetInboxRequest {
            workspace: workspace.to_owned(),
            customer_id: id.to_owned(),
            read: None,
        });
        let why = async {
            match journey {
                "" => None,
                journey => Some(
                    explain(client, workspace, id, journey)
                        .await
                        .map_err(Fault::from),
                ),
            }
        };
        let (needed, why, parked, policies, journeys, emotion, inbox, names) = join!(
            async {
                try_join!(
                    customer,
                    instances,
                    latest,
                    explain(client, workspace, id, "")
                )
            },
            why,
            parked(client, workspace, id),
            rules::active(client),
            timeline::journeys(client),
            emotion,
            inbox,
            Names::load(app),
        );
        let (customer, instances, latest, explained) = needed?;
        Ok(Self {
            customer: customer.customer.unwrap_or_default(),
            instances,
            latest,
            explained,
            why,
            parked,
            policies: policies.ok(),
            emotion: emotion.ok(),
            inbox: inbox.ok(),
            journeys: journeys.ok(),
            names,
        })
    }
}

async fn explain(
    client: &Client,
    workspace: &str,
    id: &str,
    journey: &str,
) -> Result<ExplainCustomerResponse, ClientError> {
    let request = ExplainCustomerRequest {
        workspace: workspace.to_owned(),
        customer_id: id.to_owned(),
        read: None,
        journey: journey.to_owned(),
    };
    client.explain_customer(request).await
}

/// The customer's entry in the quarantine, if repeated processing failures have parked the customer.
async fn parked(client: &Client, workspace: &str, id: &str) -> Option<ParkedCustomer> {
    let filter = SetAsideFilter {
        workspace: workspace.to_owned(),
        customer_id: id.to_owned(),
        ..Default::default()
    };
    let request = ListSetAsideRequest {
        filter: Some(filter),
        page_size: 1,
        page_token: String::new(),
    };
    let response = client.list_quarantined(request).await.ok()?;
    response
        .parked
        .into_iter()
        .find(|parked| parked.customer_id == id)
}

pub(super) async fn page(
    app: &App,
    visit: &Visit,
    workspace: &str,
    id: &str,
) -> Result<Page, ClientError> {
    let data = Box::pin(PageData::load(app, workspace, id, visit.query("why"))).await?;
    let main = render(&data, visit);
    Ok(Page::new(Section::Customers, name(&data.customer), main)
        .help("docs/journeys/troubleshooting.md#investigate-one-customer")
        .live())
}

pub(super) fn render(data: &PageData, visit: &Visit) -> Html {
    let (customer, names) = (&data.customer, &data.names);
    html! {
        (heading(customer, names))
        @if let Some(parked) = &data.parked { (now::parked_notice(parked)) }
        div.customer {
            div {
                (waiting::section(customer, &data.explained, names))
                (now::section(&data.instances, names))
                (explained::section(data))
                (inbox::section(data.inbox.as_ref()))
            }
            div {
                (profile::section(customer))
                (subscriptions::section(customer, data.policies.as_ref(), visit))
                (contact::section(customer))
                (super::predictions::section(customer.predictions.as_ref()))
                (emotion::section(data.emotion.as_ref()))
            }
            div { (timeline::latest(customer, &data.latest, data.journeys.as_deref(), names)) }
        }
    }
}

fn heading(customer: &Customer, names: &Names) -> Html {
    let (name, address) = (name(customer), name_and_address(customer).1);
    let mut ids = identifiers(customer);
    ids.retain(|id| *id != name && Some(id) != address.as_ref());
    let (workspace, id) = (&customer.workspace, &customer.customer_id);
    let actions = html! {
        a.button href=(routes::customer_edit(workspace, id)) { (icon(Icon::Edit)) "Edit profile" }
        a.button href=(routes::customer_merge(workspace, id)) { "Merge" }
        form method="post" action=(routes::customer_privacy_link(workspace, id)) { button { "Privacy link" } }
        a.button href=(routes::customer_export(workspace, id)) download { "Export data" }
        a.button.danger href=(routes::customer_erase(workspace, id)) { "Erase" }
    };
    html! {
        (ui::heading(&name, "", &actions))
        p.quiet.about {
            @if let Some(address) = address.filter(|it| *it != name) { b { (address) } " · " }
            @if !ids.is_empty() { "Also known as " (ids.join(", ")) " · " }
            @if customer.workspace != "default" { "Workspace " (customer.workspace) " · " }
            @if !customer.lifecycle.is_empty() { "Lifecycle stage " b { (customer.lifecycle) } " · " }
            "Last updated " (instant(customer.updated_at.as_ref()))
            @if !customer.segments.is_empty() {
                " · In the segments " (super::list::segments(customer, names))
            }
        }
        @if let Some(status) = customer.global_holdout.as_ref().filter(|it| it.held_out) {
            p.callout {
                (status.text) " "
                a href=(links::global_holdout(&customer.workspace)) { "View lift" }
            }
        }
    }
}
