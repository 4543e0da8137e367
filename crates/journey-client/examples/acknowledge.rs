//! A worker that only acknowledges: `acknowledge ADDRESS EFFECTS CREDIT` takes so many messages and
//! prints the seconds from the first until all are recorded. The libraries of `proto/clients` are
//! measured against it.

use std::error::Error;
use std::io::Write as _;

use futures::FutureExt as _;
use journey_client::limits::OUTCOMES_PER_MESSAGE_MAX;
use journey_client::{ClusterClient, WorkerMessage, wire};
use tokio::time::Instant;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [address, n_effects, credit] = arguments.as_slice() else {
        return Err("usage: acknowledge ADDRESS EFFECTS CREDIT".into());
    };
    let n_effects: usize = n_effects.parse()?;
    let mut worker = ClusterClient::new([address.clone()])?.work(wire::Subscribe {
        credit: credit.parse()?,
        ..Default::default()
    });
    worker.subscribed().await?;
    let (mut begun, mut n_recorded, mut outcomes) = (None, 0, Vec::new());
    while n_recorded < n_effects {
        let at_hand = worker.next().now_or_never();
        // What was taken is told in one message, before the next wait.
        if at_hand.is_none() || outcomes.len() == OUTCOMES_PER_MESSAGE_MAX {
            worker.settle(std::mem::take(&mut outcomes)).await;
        }
        let message = match at_hand {
            Some(message) => message?,
            None => worker.next().await?,
        };
        match message {
            WorkerMessage::Effect(effect) => {
                begun.get_or_insert_with(Instant::now);
                outcomes.push(wire::Outcome {
                    effect_id: effect.effect_id,
                    attempt: effect.attempt,
                    result: wire::outcome::Result::Sent.into(),
                    ..Default::default()
                });
            }
            WorkerMessage::Results(results) => n_recorded += results.len(),
        }
    }
    let seconds = begun.map_or(0.0, |begun| begun.elapsed().as_secs_f64());
    worker.close().await;
    Ok(writeln!(std::io::stdout(), "{seconds}")?)
}
