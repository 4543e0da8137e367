//! The filter of a list of incidents, and a selection by id or by filter.

use journey_client::wire::{ListSetAsideRequest, SetAsideFilter, SetAsideRequest, SetAsideSum};
use maud::{Html, html};

use crate::operations::parts::{hidden_fields, next_page};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::fault::Fault;
use crate::shell::limits::INCIDENTS_PER_PAGE;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, counted, size};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    DeadLetter,
    Command,
}

impl Kind {
    pub(super) const fn list_route(self) -> &'static str {
        match self {
            Self::DeadLetter => routes::DEAD_LETTERS,
            Self::Command => routes::QUARANTINE,
        }
    }

    pub(super) const fn noun(self) -> &'static str {
        match self {
            Self::DeadLetter => "dead letter",
            Self::Command => "quarantined command",
        }
    }

    /// The storage that is in use, and its limit.
    pub(super) fn usage(self, sum: SetAsideSum) -> Html {
        html! { p {
            (counted(sum.count, self.noun())) " in all workspaces: " (size(sum.size_bytes)) " of " (size(sum.size_bytes_max))
            " " meter min="0" max=(sum.size_bytes_max) value=(sum.size_bytes) {
                (count(sum.size_bytes)) " of " (count(sum.size_bytes_max)) " bytes"
            }
        } }
    }

    /// The filter form, the rows and the link to the next page. `rows` is `None` for an empty list.
    pub(super) fn list(
        self,
        filter: &SetAsideFilter,
        rows: Option<Html>,
        next_token: &str,
    ) -> Html {
        html! {
            form.tools action=(self.list_route()) role="search" {
                @if self == Self::DeadLetter {
                    label { "Channel or queue" input name="destination" value=(filter.destination) placeholder="email"; }
                    label { "Journey" input name="journey" value=(filter.journey); }
                }
                label { "Customer" input name="customer" value=(filter.customer_id); }
                label { "Workspace" input name="workspace" value=(filter.workspace) placeholder="default"; }
                button { "Filter" }
            }
            @if let Some(rows) = rows { (rows) } @else if !matches_all(filter) {
                p { "No " (self.noun()) "s" (describe(filter)) ". " a href=(self.list_route()) { "Show all" } }
            } @else if self == Self::DeadLetter {
                p { "No dead letters. Everything was delivered or is still being attempted." }
            } @else {
                p { "No quarantined commands. No action is needed." }
            }
            (next_page(&with_query(self.list_route(), &fields(filter)), next_token))
        }
    }
}

/// Reads a filter from a query or a form.
pub(super) fn filter_from<'v>(value: impl Fn(&str) -> &'v str) -> SetAsideFilter {
    let text = |name: &str| value(name).trim().to_owned();
    SetAsideFilter {
        workspace: text("workspace"),
        destination: text("destination"),
        journey: text("journey"),
        customer_id: text("customer"),
    }
}

fn fields(filter: &SetAsideFilter) -> [(&'static str, &str); 4] {
    [
        ("workspace", &filter.workspace),
        ("destination", &filter.destination),
        ("journey", &filter.journey),
        ("customer", &filter.customer_id),
    ]
}

pub(super) fn list_request(visit: &Visit, filter: &SetAsideFilter) -> ListSetAsideRequest {
    ListSetAsideRequest {
        filter: Some(filter.clone()),
        page_size: INCIDENTS_PER_PAGE,
        page_token: visit.query("from").to_owned(),
    }
}

/// Whether the filter matches the whole workspace.
pub(super) const fn matches_all(filter: &SetAsideFilter) -> bool {
    filter.destination.is_empty() && filter.journey.is_empty() && filter.customer_id.is_empty()
}

/// ` for email in journey hello of customer ann`.
pub(super) fn describe(filter: &SetAsideFilter) -> Html {
    html! {
        @if !filter.destination.is_empty() { " for " (filter.destination) }
        @if !filter.journey.is_empty() { " in journey " (filter.journey) }
        @if !filter.customer_id.is_empty() { " of customer " (filter.customer_id) }
        @if !filter.workspace.is_empty() { " in workspace " (filter.workspace) }
    }
}

pub(super) fn checkbox(id: &str, customer: &str) -> Html {
    html! { input type="checkbox" name="id" value=(id) aria-label={ "Select row for " (customer) }; }
}

/// The selected ids of a form, or else its filter.
pub(super) fn from_form(sent: &Sent) -> Result<SetAsideRequest, Fault> {
    let ids: Vec<_> = sent.all("id").map(ToOwned::to_owned).collect();
    let is_all = sent.field("all") == "yes";
    if ids.is_empty() && !is_all {
        let text = "Nothing is selected. Go back and select at least one row.";
        return Err(Fault::bad_request(text));
    }
    Ok(SetAsideRequest {
        filter: is_all.then(|| filter_from(|name| sent.field(name))),
        ids,
        ..Default::default()
    })
}

/// The hidden fields that select all matches of a filter.
pub(super) fn all_matches(filter: &SetAsideFilter) -> Html {
    html! { input type="hidden" name="all" value="yes"; (hidden_fields(&fields(filter))) }
}
