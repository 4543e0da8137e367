//! What may be changed of a customer: an answer to a question of consent, and a standstill.

use journey_client::ConsentAnswer;
use journey_client::wire::event_result::Status;
use journey_client::wire::{CustomerEvent, IngestRequest, ReleaseCustomerRequest};
use journey_model::limits::PURPOSE_SIZE_BYTES_MAX;
use journey_types::Channel;

use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::links;

/// Whom answers given here come from.
const SOURCE: &str = "console";

/// Where a change of a customer, given by workspace and id, is sent.
pub(super) fn address(workspace: &str, id: &str, change: &str) -> String {
    format!("{}/{change}", links::customer_address(workspace, id))
}

/// Notes what a customer has answered.
pub(super) async fn answer_consent(app: App, sent: Sent) -> Result<Done, Fault> {
    let (workspace, id) = (sent.visit.param("workspace"), sent.visit.param("id"));
    let answer = read_answer(["purpose", "channel", "granted"].map(|name| sent.field(name)))?;
    let noted = noted(&answer);
    let next = links::customer_address(workspace, id);
    Ok(
        match record(&app, &sent.visit, answer.into_event()).await? {
            None => Done::success(next, noted),
            Some(why) => Done::failure(next, format!("The consent change was rejected: {why}")),
        },
    )
}

/// Sends an event for the customer in the path. Returns the reason if the event is rejected.
pub(super) async fn record(
    app: &App,
    visit: &Visit,
    event: CustomerEvent,
) -> Result<Option<String>, Fault> {
    let event = CustomerEvent {
        workspace: visit.param("workspace").to_owned(),
        customer_id: visit.param("id").to_owned(),
        source: SOURCE.to_owned(),
        id: format!("{}-{}", event.name, jiff::Timestamp::now().as_nanosecond()),
        ..event
    };
    let request = IngestRequest {
        events: vec![event],
        ..Default::default()
    };
    let results = app.client.ingest(request).await?.results;
    let rejected = results.iter().find(|it| it.status() == Status::Rejected);
    Ok(rejected.map(|it| format!("{} ({})", it.message, it.reason)))
}

/// An answer as it was typed. The node passes over one that names nothing it knows, so that is told
/// here.
pub(super) fn read_answer([purpose, channel, granted]: [&str; 3]) -> Result<ConsentAnswer, Fault> {
    let (purpose, channel) = (purpose.trim(), channel.trim());
    if purpose.is_empty() || purpose.len() > PURPOSE_SIZE_BYTES_MAX {
        let text = "Enter a short topic name, such as `marketing`.";
        return Err(Fault::bad_request(text));
    }
    if !channel.is_empty() {
        let known = channel.parse::<Channel>();
        known.map_err(|problem| Fault::bad_request(problem.to_string()))?;
    }
    Ok(ConsentAnswer {
        purpose: purpose.to_owned(),
        channel: (!channel.is_empty()).then(|| channel.to_owned()),
        is_granted: match granted {
            "yes" => true,
            "no" => false,
            _ => {
                return Err(Fault::bad_request(
                    "Choose whether the customer opts in or out.",
                ));
            }
        },
    })
}

fn noted(answer: &ConsentAnswer) -> String {
    let what = if answer.is_granted {
        "opted in to"
    } else {
        "opted out of"
    };
    let channel = answer.channel.as_ref();
    let on = channel.map_or_else(String::new, |channel| format!(" by {channel}"));
    format!(
        "Saved: the customer {what} {} messages{on}.",
        answer.purpose
    )
}

/// Lets a customer go on that was parked after failures of the node.
pub(super) async fn release(app: App, sent: Sent) -> Result<Done, Fault> {
    let (workspace, id) = (sent.visit.param("workspace"), sent.visit.param("id"));
    let request = ReleaseCustomerRequest {
        workspace: workspace.to_owned(),
        customer_id: id.to_owned(),
    };
    let answer = app.client.release_customer(request).await?;
    let text = if answer.was_parked {
        "The customer was released."
    } else {
        "The customer was not parked."
    };
    Ok(Done::success(links::customer_address(workspace, id), text))
}
