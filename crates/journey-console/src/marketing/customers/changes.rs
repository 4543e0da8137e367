//! Records a customer's consent, and releases a parked customer.

use journey_client::ConsentAnswer;
use journey_client::wire::event_result::Status;
use journey_client::wire::{CustomerEvent, IngestRequest, ReleaseCustomerRequest};
use journey_model::limits::PURPOSE_SIZE_BYTES_MAX;
use journey_types::Channel;

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::{Sent, Visit};

/// The `source` of the console's events.
const SOURCE: &str = "console";

pub(super) async fn answer_consent(app: App, sent: Sent) -> Result<Done, Fault> {
    let (workspace, id) = (sent.visit.param("workspace"), sent.visit.param("id"));
    let answer = read_answer(["purpose", "channel", "granted"].map(|name| sent.field(name)))?;
    let notice = saved_notice(&answer);
    let next = routes::customer(workspace, id);
    Ok(
        match record(&app, &sent.visit, answer.into_event()).await? {
            None => Done::success(next, notice),
            Some(reason) => {
                Done::failure(next, format!("The consent change was rejected: {reason}"))
            }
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
    Ok(rejected.map(|it| it.message.clone()))
}

/// Validates the form, because the node ignores a consent event with an invalid purpose or channel.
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

fn saved_notice(answer: &ConsentAnswer) -> String {
    let verb = if answer.is_granted {
        "opted in to"
    } else {
        "opted out of"
    };
    let channel = answer.channel.as_ref();
    let on = channel.map_or_else(String::new, |channel| format!(" by {channel}"));
    format!(
        "Saved: the customer {verb} {} messages{on}.",
        answer.purpose
    )
}

pub(super) async fn release(app: App, sent: Sent) -> Result<Done, Fault> {
    let (workspace, id) = (sent.visit.param("workspace"), sent.visit.param("id"));
    let request = ReleaseCustomerRequest {
        workspace: workspace.to_owned(),
        customer_id: id.to_owned(),
    };
    let response = app.client.release_customer(request).await?;
    let text = if response.was_parked {
        "The customer was released."
    } else {
        "The customer was not parked."
    };
    // An operator can release a customer, but cannot read the profile.
    let profile = Some(routes::customer(workspace, id)).filter(|url| sent.visit.may_get(url));
    let next = profile.unwrap_or_else(|| routes::QUARANTINE.to_owned());
    Ok(Done::success(next, text))
}
