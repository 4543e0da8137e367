//! `journeyctl top`: what a cluster is at, as a page that stays up to date.

mod page;
mod samples;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use journey_client::wire;
use journey_client::wire::diagnose_request::Part;
use tokio::time::Instant;

use self::page::Summary;
use self::samples::Samples;
use crate::arguments::{TopArguments, WatchArguments};
use crate::asking::{LOOK_MAX, ask};
use crate::diagnoses::diagnose;
use crate::nodes::Nodes;
use crate::output::Output;
use crate::watching::{Page, show};

/// One look at everything.
#[derive(Debug)]
pub(crate) struct Look {
    at: Instant,
    status: wire::GetStatusResponse,
    partitions: Vec<wire::Partition>,
    /// By node, of those that answered.
    samples: BTreeMap<u64, Samples>,
}

pub(crate) async fn run(
    arguments: TopArguments,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let watch = WatchArguments {
        watch: !arguments.once,
        interval: arguments.interval,
    };
    let pause = Duration::from_secs(u64::from(arguments.interval));
    let last = tokio::sync::Mutex::new(None);
    let page = || async {
        let mut last = last.lock().await;
        let earlier = match last.take() {
            Some(earlier) => earlier,
            // Rates are of two looks.
            None => {
                let first = look(nodes).await?;
                tokio::time::sleep(pause.min(FIRST_PAUSE_MAX)).await;
                first
            }
        };
        let now = look(nodes).await?;
        let summary = Summary::between(&earlier, &now);
        *last = Some(now);
        Ok(Page {
            text: summary.text(),
            json: serde_json::to_value(&summary)?,
        })
    };
    show(&watch, *output, page).await?;
    Ok(ExitCode::SUCCESS)
}

/// Nobody wants to wait long for the first page.
const FIRST_PAUSE_MAX: Duration = Duration::from_secs(2);

async fn look(nodes: &Nodes) -> anyhow::Result<Look> {
    let status = ask(nodes, LOOK_MAX, |client| async move {
        client.get_status(wire::GetStatusRequest::default()).await
    });
    let partitions = ask(nodes, LOOK_MAX, |client| async move {
        client
            .list_partitions(wire::ListPartitionsRequest::default())
            .await
    });
    let (status, partitions) = (status.await?, partitions.await?.partitions);
    let ids: Vec<u64> = status.nodes.iter().map(|node| node.node).collect();
    let at = Instant::now();
    let answers = diagnose(nodes, &ids, &[Part::Metrics]).await;
    let told = answers.into_iter().filter_map(|(node, answer)| {
        let metrics = answer.ok()?.metrics;
        Some((node, Samples::read(&metrics)))
    });
    Ok(Look {
        at,
        status,
        partitions,
        samples: told.collect(),
    })
}
