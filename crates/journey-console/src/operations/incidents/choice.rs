//! Which of the incidents are meant: some by id, or all that a filter finds.

use journey_client::wire::{SetAsideFilter, SetAsideRequest};
use maud::{Html, html};

use crate::shell::address::with_query;
use crate::shell::fault::Fault;
use crate::shell::visit::{Sent, Visit};

/// Fields of a filter, as forms and addresses name them.
const FIELDS: [&str; 4] = ["workspace", "destination", "journey", "customer"];

/// The filter that an address asks for.
pub(super) fn asked(visit: &Visit) -> SetAsideFilter {
    filter_of(|name| visit.query(name))
}

fn filter_of<'v>(value: impl Fn(&'static str) -> &'v str) -> SetAsideFilter {
    let [workspace, destination, journey, customer_id] =
        FIELDS.map(|name| value(name).trim().to_owned());
    SetAsideFilter {
        workspace,
        destination,
        journey,
        customer_id,
    }
}

fn pairs(filter: &SetAsideFilter) -> [(&'static str, &str); 4] {
    let values = [
        &filter.workspace,
        &filter.destination,
        &filter.journey,
        &filter.customer_id,
    ];
    std::array::from_fn(|idx| (FIELDS[idx], values[idx].as_str()))
}

/// The page of a list that shows what the filter finds, from a token on.
pub(super) fn address(list: &str, filter: &SetAsideFilter, from: &str) -> String {
    let address = with_query(list, &pairs(filter));
    with_query(address, &[("from", from)])
}

/// Whether everything of the workspace is meant.
pub(super) fn is_everything(filter: &SetAsideFilter) -> bool {
    let [_, others @ ..] = pairs(filter);
    others.iter().all(|(_, value)| value.is_empty())
}

/// `for email of journey hello and customer ann`.
pub(super) fn words(filter: &SetAsideFilter) -> String {
    let [
        (_, workspace),
        (_, destination),
        (_, journey),
        (_, customer),
    ] = pairs(filter);
    let parts = [
        ("for", destination),
        ("in journey", journey),
        ("of customer", customer),
        ("in workspace", workspace),
    ];
    let parts = parts.iter().filter(|(_, value)| !value.is_empty());
    let parts = parts.map(|(word, value)| format!(" {word} {value}"));
    parts.collect()
}

/// What a form means: the ids that are chosen in it, or all that its filter finds.
pub(super) fn sent(sent: &Sent) -> Result<SetAsideRequest, Fault> {
    let ids: Vec<_> = sent.all("id").map(ToOwned::to_owned).collect();
    let is_all = sent.field("all") == "yes";
    if ids.is_empty() && !is_all {
        return Err(Fault::bad_request(
            "Nothing is selected. Go back and select at least one row.",
        ));
    }
    Ok(SetAsideRequest {
        filter: is_all.then(|| filter_of(|name| sent.field(name))),
        ids,
        ..Default::default()
    })
}

/// The same as hidden fields of another form.
pub(super) fn hidden(request: &SetAsideRequest) -> Html {
    html! {
        @for id in &request.ids { input type="hidden" name="id" value=(id); }
        @if let Some(filter) = &request.filter {
            input type="hidden" name="all" value="yes";
            @for (name, value) in pairs(filter) { input type="hidden" name=(name) value=(value); }
        }
    }
}
