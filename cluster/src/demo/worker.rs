//! The demo's worker: takes every message and acknowledges it, as a sender that always succeeds.

use journey_client::wire::outcome::Result as Outcome;
use journey_client::{Client, ClientError, WorkerMessage, wire};

use crate::demo::traffic::Traffic;

/// Serves these channels.
pub(crate) async fn run(
    client: &Client,
    channels: &[String],
    traffic: &Traffic,
) -> Result<(), ClientError> {
    let subscribe = wire::Subscribe {
        channels: channels.to_vec(),
        worker: "demo".to_owned(),
        credit: 1_000,
        ..Default::default()
    };
    let mut session = client.work(subscribe).await?;
    loop {
        if let WorkerMessage::Effect(effect) = session.next().await? {
            traffic.delivered();
            let outcome = wire::Outcome {
                effect_id: effect.effect_id.clone(),
                attempt: effect.attempt,
                result: Outcome::Sent.into(),
                ..Default::default()
            };
            session.settle(vec![outcome]).await?;
        }
    }
}
