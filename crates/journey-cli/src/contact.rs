//! `journeyctl contact`: check, reserve, confirm, release.

use std::process::ExitCode;

use journey_client::wire;
use journey_client::wire::contact_reservation::State;
use serde::Serialize;

use crate::arguments::ContactCommand;
use crate::nodes::Nodes;
use crate::output::{Output, instant};

/// The exit code for a denied contact, which scripts must tell from a failed call.
const DENIED: u8 = 10;

pub(crate) async fn run(
    command: ContactCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let (client, workspace) = (nodes.connect().await?, workspace.to_owned());
    match command {
        ContactCommand::Check(contact) => {
            let request = wire::CheckContactRequest {
                workspace,
                customer_id: contact.customer,
                channels: contact.channel,
                purpose: contact.purpose,
                sender: contact.sender.unwrap_or_default(),
            };
            let response = client.check_contact(request).await?;
            print(output, &response, response.decision.as_ref(), None)
        }
        ContactCommand::Reserve {
            contact,
            idempotency_key,
            ttl,
        } => {
            let random_key = || format!("{:016x}", rand::random::<u64>());
            let request = wire::ReserveContactRequest {
                workspace,
                customer_id: contact.customer,
                channels: contact.channel,
                purpose: contact.purpose,
                sender: contact.sender.unwrap_or_default(),
                idempotency_key: idempotency_key.unwrap_or_else(random_key),
                ttl: ttl.map(|it| it.to_duration().into()),
            };
            let response = client.reserve_contact(request).await?;
            let (decision, reservation) = (&response.decision, &response.reservation);
            print(output, &response, decision.as_ref(), reservation.as_ref())
        }
        ContactCommand::Confirm(named) => {
            let request = wire::ConfirmContactRequest {
                workspace,
                customer_id: named.customer,
                reservation_id: named.reservation,
            };
            let response = client.confirm_contact(request).await?;
            print(output, &response, None, response.reservation.as_ref())
        }
        ContactCommand::Release(named) => {
            let request = wire::ReleaseContactRequest {
                workspace,
                customer_id: named.customer,
                reservation_id: named.reservation,
            };
            let response = client.release_contact(request).await?;
            let reservation = response.reservation.as_ref();
            if let Some(confirmed) = reservation.filter(|it| it.state() == State::Confirmed) {
                anyhow::bail!(
                    "reservation {} was not released, because it is already confirmed",
                    confirmed.reservation_id
                );
            }
            print(output, &response, None, reservation)
        }
    }
}

fn print(
    output: Output,
    response: &impl Serialize,
    decision: Option<&wire::ContactDecision>,
    reservation: Option<&wire::ContactReservation>,
) -> anyhow::Result<ExitCode> {
    let lines = decision.map(decision_line).into_iter();
    output.print_lines(response, lines.chain(reservation.map(reservation_line)))?;
    Ok(if decision.is_none_or(|it| it.allowed) {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(DENIED)
    })
}

fn decision_line(decision: &wire::ContactDecision) -> String {
    let message = &decision.message;
    match (decision.allowed, decision.retry_at.as_ref()) {
        (true, _) => format!("allowed on {}", decision.channel),
        (false, None) => format!("denied: {message}"),
        (false, at) => format!("denied: {message}; ask again at {}", instant(at)),
    }
}

fn reservation_line(reservation: &wire::ContactReservation) -> String {
    let status = match reservation.state() {
        State::Open => format!("is open until {}", instant(reservation.expires_at.as_ref())),
        State::Confirmed if reservation.late => {
            "is confirmed late; the contact counts, and may exceed a cap".to_owned()
        }
        State::Confirmed => "is confirmed".to_owned(),
        State::Released => "is released".to_owned(),
        State::Expired => "has expired".to_owned(),
        State::Unspecified => "has a state that this version does not know".to_owned(),
    };
    format!("reservation {} {status}", reservation.reservation_id)
}
