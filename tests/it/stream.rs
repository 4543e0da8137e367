//! The outbound stream as its consumers see it: through `journeyctl`, gRPC and a webhook.

mod failover;
mod single_node;

use std::collections::BTreeSet;

use serde_json::Value;
use tests::{Ctl, ReceiverProcess};

use crate::world::{programs, write_file};

const SECRET: &str = "whsec_0123456789abcdef";

const ORDER: &str = "
journey: order
entry: [ { event: cart_added } ]
goals: [ { id: bought, event: purchase, value: event.properties.total, exit: true } ]
steps: { rest: { delay: 1d, next: end } }
";

/// A webhook receiver, and the node configuration that sends the stream to it.
struct Subscriber {
    receiver: ReceiverProcess,
    config: String,
    directory: tempfile::TempDir,
}

impl Subscriber {
    fn start(response: &str) -> anyhow::Result<Self> {
        let directory = tempfile::tempdir()?;
        let receiver = ReceiverProcess::start(&programs(), &directory.path().join("in"), response)?;
        let secret = write_file(directory.path(), "secret", SECRET)?;
        let config = format!(
            "[stream]\nretention = \"1d\"\n\
             [connectors.crm]\nkind = \"webhook\"\nurl = \"{}/hook\"\nsecret-file = \"{secret}\"\n\
             allow-private = true\nstream = {{ batch-size = 7, lag-max = \"1ms\" }}\n\
             retry = {{ pause-first = \"200ms\", pause-max = \"200ms\" }}\n",
            receiver.address()
        );
        Ok(Self {
            receiver,
            config,
            directory,
        })
    }

    /// The records of the requests from this one on, with duplicates.
    fn records(&self, first_request: usize) -> Vec<Value> {
        let requests = self.receiver.received().unwrap_or_default();
        let bodies = requests
            .iter()
            .skip(first_request)
            .map(|it| it.json().unwrap());
        bodies
            .flat_map(|body| body["records"].as_array().unwrap().clone())
            .collect()
    }
}

/// Runs `journeyctl stream read`.
fn read(ctl: &Ctl, arguments: &[&str]) -> anyhow::Result<Vec<Value>> {
    let output = ctl.run(&[&["stream", "read"], arguments].concat())?;
    anyhow::ensure!(output.code == 0, "{}", output.stderr);
    let lines = output.stdout.lines().map(serde_json::from_str);
    Ok(lines.collect::<Result<_, _>>()?)
}

/// Drops repeated records, and sorts by customer while keeping each customer's order of arrival.
fn deduplicated(mut records: Vec<Value>) -> Vec<Value> {
    let mut ids = BTreeSet::new();
    records.retain(|it| ids.insert(it["id"].to_string()));
    records.sort_by_key(|it| it["customer_id"].to_string());
    records
}
