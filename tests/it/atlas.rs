//! The atlas of a cluster: results of all nodes, and commands that can be typed.

mod touchpoint_maps;

use journey_client::{ClusterClient, wire};
use journey_types::Value;
use tests::{ClusterProcess, Ctl, wait_until};

use crate::world::{event, event_with, programs, publish};

const DOCUMENTS: &str = "
journey: reading
owner: metering
entry: [ { event: due } ]
goals: [ { id: read, event: read, exit: true } ]
steps: { wait: { delay: 3d } }
---
journey: upsell
entry: [ { event: due } ]
steps: { wait: { delay: 9d } }
---
journey: visit
entry: [ { event: read } ]
steps: { wait: { delay: { until: timestamp(entry.properties.at) } } }
---
journey: help
entry: [ { api: enroll, where: '\"readers\" in customer.segments' } ]
steps: { wait: { delay: 1d } }
---
segment: readers
when: history.count('read') > 0
---
segment: in_debt
when: has(customer.traits.debt)
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_line_says_why_and_its_command_can_be_typed() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), 3, 3).await?;
    let client = ClusterClient::new(cluster.addresses())?;
    let node = client.client().await?;
    publish(&node, DOCUMENTS).await?;
    let debt = [("debt", Value::text("high"))];
    let due = (0..40).map(|n| event(&format!("c{n}"), "1", "due"));
    let read = (0..10).map(|n| event(&format!("c{n}"), "2", "read"));
    let others = (0..25).map(|n| event_with(&format!("d{n}"), "1", "identify", &debt));
    let events = due.chain(read).chain(others).collect();
    client.ingest(events, wire::IngestMode::Live).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    assert_eq!(ctl.run(&["journey", "pause", "upsell"])?.code, 0);

    // The sample is of this node's replicas, which may be a moment behind.
    let sampled = [
        "`upsell` shares about 75% of its customers with `reading` (30 of 40 sampled)",
        "1. write a journey for segment in_debt: about 25 of its 25 customers are in no journey",
    ];
    let shown = wait_until("everybody to be in the sample", || async {
        let shown = ctl.run(&["atlas"]).ok()?.stdout;
        sampled.iter().all(|it| shown.contains(it)).then_some(shown)
    })
    .await?;
    let words = shown.split_whitespace().collect::<Vec<_>>().join(" ");
    for told in [
        "reading metering running 40 30 0 read (25%) wait (30)",
        "1. resume upsell: paused since",
        "2. retry visit: 10 parked until an operator acts, most often at `wait`",
        "2. launch help:",
    ] {
        assert!(words.contains(told), "{told}\n{shown}");
    }
    assert!(
        !words.contains("accelerate reading"),
        "it has no holdout\n{shown}"
    );
    let lines = shown.lines();
    for command in lines.filter_map(|line| line.trim().strip_prefix("journeyctl ")) {
        let typed = ctl.run(&command.split(' ').collect::<Vec<_>>())?;
        assert_eq!(typed.code, 0, "{command}: {typed:?}");
    }

    let page = |page_token| wire::GetAtlasRequest {
        page_size: 3,
        page_token,
        allow_partial: false,
    };
    let first = node.get_atlas(page(String::new())).await?;
    let last = node.get_atlas(page(first.next_page_token)).await?;
    assert_eq!(first.pause_or_restart.len(), 2, "the commands did nothing");
    assert_eq!(last.journeys[0].id, "visit");
    Ok(())
}
