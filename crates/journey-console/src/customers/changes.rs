//! What may be changed of a customer: an answer to a question of consent, and a standstill.

use journey_client::ConsentAnswer;
use journey_client::wire::event_result::Status;
use journey_client::wire::{CustomerEvent, IngestRequest, ReleaseCustomerRequest};
use journey_model::limits::PURPOSE_SIZE_BYTES_MAX;
use journey_types::Channel;

use crate::app::App;
use crate::fault::Fault;
use crate::links;
use crate::live::Done;
use crate::visit::Sent;

/// Whom answers given here come from.
const SOURCE: &str = "console";

/// Where a change of a customer, given by workspace and id, is sent.
pub(super) fn address(workspace: &str, id: &str, change: &str) -> String {
    format!("{}/{change}", links::customer_address(workspace, id))
}

/// Notes what a customer has answered.
pub(super) async fn answer_consent(app: App, sent: Sent) -> Result<Done, Fault> {
    let (workspace, id) = (sent.visit.part("workspace"), sent.visit.part("id"));
    let answer = read_answer(["purpose", "channel", "granted"].map(|name| sent.field(name)))?;
    let noted = noted(&answer);
    let event = CustomerEvent {
        workspace: workspace.to_owned(),
        customer_id: id.to_owned(),
        source: SOURCE.to_owned(),
        id: format!("consent-{}", jiff::Timestamp::now().as_nanosecond()),
        ..answer.into_event()
    };
    let request = IngestRequest {
        events: vec![event],
        ..Default::default()
    };
    let results = app.client.ingest(request).await?.results;
    let next = links::customer_address(workspace, id);
    let refused = results
        .iter()
        .find(|result| result.status() == Status::Rejected);
    Ok(match refused {
        None => Done::well(next, noted),
        Some(refused) => {
            let why = format!("{} ({})", refused.message, refused.reason);
            Done::badly(next, format!("The consent change was rejected: {why}"))
        }
    })
}

/// An answer as it was typed. The node passes over one that names nothing it knows, so that is told
/// here.
pub(super) fn read_answer([purpose, channel, granted]: [&str; 3]) -> Result<ConsentAnswer, Fault> {
    let (purpose, channel) = (purpose.trim(), channel.trim());
    if purpose.is_empty() || purpose.len() > PURPOSE_SIZE_BYTES_MAX {
        let text = "Enter a short purpose name, such as `marketing`.";
        return Err(Fault::unusable(text));
    }
    if !channel.is_empty() {
        let known = channel.parse::<Channel>();
        known.map_err(|problem| Fault::unusable(problem.to_string()))?;
    }
    Ok(ConsentAnswer {
        purpose: purpose.to_owned(),
        channel: (!channel.is_empty()).then(|| channel.to_owned()),
        is_granted: match granted {
            "yes" => true,
            "no" => false,
            _ => {
                return Err(Fault::unusable(
                    "Choose whether the customer opts in or out.",
                ));
            }
        },
    })
}

fn noted(answer: &ConsentAnswer) -> String {
    let what = match answer.is_granted {
        true => "opted in to",
        false => "opted out of",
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
    let (workspace, id) = (sent.visit.part("workspace"), sent.visit.part("id"));
    let request = ReleaseCustomerRequest {
        workspace: workspace.to_owned(),
        customer_id: id.to_owned(),
    };
    let answer = app.client.release_customer(request).await?;
    let text = match answer.was_parked {
        true => "The customer was released.",
        false => "The customer was not parked.",
    };
    Ok(Done::well(links::customer_address(workspace, id), text))
}
