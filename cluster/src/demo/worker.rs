//! The demo's worker: delivers every push message and SMS. The node itself sends the emails.

use journey_client::wire::outcome::Result as Outcome;
use journey_client::{Client, ClientError, WorkerMessage, wire};
use journey_node::clock::SystemClock;
use journey_partition::Clock as _;
use parking_lot::Mutex;

use super::shop::{Message, Shop};
use super::traffic::Traffic;

/// Serves the channels until the stream ends.
pub(super) async fn run(
    client: &Client,
    shop: &Mutex<Shop>,
    traffic: &Traffic,
) -> Result<(), ClientError> {
    let subscribe = wire::Subscribe {
        channels: vec!["push".to_owned(), "sms".to_owned()],
        worker: "demo".to_owned(),
        credit: 1_000,
        ..Default::default()
    };
    let mut session = client.work(subscribe).await?;
    loop {
        if let WorkerMessage::Effect(effect) = session.next().await? {
            traffic.delivered();
            let message = Message {
                customer: &effect.customer_id,
                effect_id: &effect.effect_id,
                content: &effect.content,
                channel: &effect.channel,
            };
            shop.lock().receive(&message, SystemClock.now());
            let outcome = wire::Outcome {
                effect_id: effect.effect_id.clone(),
                attempt: effect.attempt,
                result: Outcome::Delivered.into(),
                ..Default::default()
            };
            session.settle(vec![outcome]).await?;
        }
    }
}
