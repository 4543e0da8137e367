//! Totals and the outbound stream while a partition has lost its quorum, and the other partitions
//! and the metadata group work.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context as _;
use journey_client::{Client, broadcast, wire};
use journey_edit::broadcast::{Audience, Broadcast};
use serde_json::{Value, json};
use tests::{ClusterPlan, ClusterProcess, Ctl, GroupNodes, groups_at_rest, http_get, wait_until};

use crate::cluster_world::{accept_in_time, client_of, customers_of, wait_healthy};
use crate::world::{event, programs, publish, send};

const N_NODES: usize = 5;
const N_PARTITIONS: u32 = 6;
const N_NEWCOMERS: usize = 32;
const CONFIG: &str = "[stream]\nretention = \"1d\"\n";
const JOURNEY: &str = "\
journey: rest
entry: [ { event: signed_up } ]
steps:
  rest: { delay: 24h, next: end }
---
segment: nobody
when: customer.traits.?vip.orValue(false)
---
policy: learning
placements: { home: { arms: [news, sale], learn: thompson, window: 1h } }
---
touchpoint_map: week
persona: { name: Nora, segment: nobody }
stages:
  - title: Start
    touchpoints: [ { title: Rest, expect: neutral, link: { journey: rest, steps: [rest] } } ]
---
content: letter
variants: [ { channel: email, subject: News, markdown: Hello } ]
";

/// Returns two nodes whose loss spares the metadata group, and the fewest suitable partitions that it
/// stops.
fn victims(
    groups: &BTreeMap<u32, GroupNodes>,
    are_suitable: impl Fn(&[u32]) -> bool,
) -> Option<([usize; 2], Vec<u32>)> {
    let pairs = (0..N_NODES).flat_map(|first| (0..first).map(move |second| [first, second]));
    let outcomes = pairs.filter_map(|pair| {
        let stopped = groups.iter();
        let stopped = stopped.filter(|(_, it)| pair.iter().all(|at| it.voters.contains(at)));
        let partitions = stopped.map(|(group, _)| group.checked_sub(1));
        let partitions: Vec<u32> = partitions.collect::<Option<_>>()?;
        are_suitable(&partitions).then_some((pair, partitions))
    });
    outcomes.min_by_key(|(_, partitions)| partitions.len())
}

async fn counts(client: &Client, allow_partial: bool) -> Option<(u64, Vec<u32>)> {
    let request = wire::GetJourneyCountsRequest {
        id: "rest".to_owned(),
        version: 0,
        allow_partial,
    };
    let response = client.get_journey_counts(request).await.ok()?;
    Some((response.counts?.entered, response.partitions_missing))
}

/// Runs a command that must report a partial result, and returns its output.
fn run_partial(ctl: &Ctl, command: &str) -> anyhow::Result<String> {
    let output = ctl.run(&Vec::from_iter(command.split(' ')))?;
    let is_marked = output.code == 10 && output.stderr.contains("warning: partial result");
    anyhow::ensure!(is_marked, "{command}: {output:?}");
    Ok(output.stdout)
}

fn expect_commands(ctl: &Ctl, lost: &[u32], n_left: u64) -> anyhow::Result<()> {
    let n_text = json!(n_left.to_string());
    for (command, pointer, expected) in [
        ("journey counts rest", "/entered", n_text.clone()),
        ("journey list", "/journeys/1/entered", n_text.clone()),
        ("journey show rest", "/journey/entered", n_text.clone()),
        ("journey results rest", "/partitionsMissing", json!(lost)),
        ("journey skip-reasons", "/obstacles", json!([])),
        ("atlas", "/journeys/1/entered", n_text),
        ("atlas --map week", "/persona/name", json!("Nora")),
        ("segment show nobody", "/id", json!("nobody")),
        ("workspace list", "/workspaces/0/name", json!("default")),
        ("report rest", "/totals/0/entered", json!(n_left)),
        ("report rest --funnel", "/entered", json!(n_left)),
        ("report --global-holdout", "/partitionsMissing", json!(lost)),
        ("decision report home", "/arms/0/arm", json!("news")),
        ("op describe 1", "/partitionsBehind", json!(lost.len())),
        ("broadcast list", "/broadcasts/0/state", json!("unknown")),
        ("broadcast show march", "/state", json!("unknown")),
    ] {
        let printed = run_partial(ctl, &format!("{command} -o json"))?;
        let document: Value = serde_json::from_str(&printed)?;
        assert_eq!(document["partitionsMissing"], json!(lost), "{command}");
        assert_eq!(document.pointer(pointer), Some(&expected), "{printed}");
    }
    let operations: Value = serde_json::from_str(&run_partial(ctl, "op list -o json")?)?;
    assert_eq!(operations[0]["partitionsMissing"], json!(lost));
    assert_eq!(operations[0]["partitionsBehind"], json!(lost.len()));
    let csv = run_partial(ctl, "report rest --funnel --csv")?;
    let last_cells = csv.lines().filter_map(|line| line.rsplit(',').next());
    let numbers = Vec::from_iter(lost.iter().map(u32::to_string)).join(" ");
    let expected = ["partitions_missing", numbers.as_str()];
    assert_eq!(Vec::from_iter(last_cells)[..2], expected, "{csv}");
    Ok(())
}

fn expect_pages(http: &str) -> anyhow::Result<()> {
    for path in [
        "journeys",
        "journeys/rest",
        "journeys/rest/report",
        "journeys/rest/steps/rest",
        "segments/nobody",
        "operations",
        "broadcasts",
        "broadcasts/march",
    ] {
        let page = http_get(http, &format!("/console/{path}"))?.body;
        assert!(page.contains("Partial result: partition"), "{path}: {page}");
    }
    Ok(())
}

fn streamed(lines: &str) -> anyhow::Result<BTreeSet<String>> {
    let customer = |line| {
        let record: Value = serde_json::from_str(line)?;
        let id = record["customer_id"].as_str().context("no customer")?;
        anyhow::Ok(id.to_owned())
    };
    lines.lines().map(customer).collect()
}

/// Sends a broadcast to nobody as operation 1, and waits until it is sent.
async fn send_broadcast(client: &Client, ctl: &Ctl) -> anyhow::Result<()> {
    let settings = Broadcast {
        audience: Audience {
            segments: vec!["nobody".to_owned()],
            condition: String::new(),
        },
        ..Broadcast::new("broadcast/march", "", "default")
    };
    let message = journey_edit::document(JOURNEY, "content", "letter")?.value;
    publish(client, &settings.documents(&message)?).await?;
    broadcast::launch(client, &settings.id, "customer.id == 'nobody'", "test").await?;
    ctl.json(&["op", "wait", "1"])?;
    assert_eq!(ctl.json(&["broadcast", "show", "march"])?["state"], "sent");
    Ok(())
}

/// Sets a quota that one customer of each partition fills, and returns those customers.
async fn fill(client: &Client, ctl: &Ctl) -> anyhow::Result<BTreeMap<u32, String>> {
    publish(client, JOURNEY).await?;
    send_broadcast(client, ctl).await?;
    ctl.json(&["stream", "consumer", "create", "warehouse"])?;
    let customers = customers_of(client, N_PARTITIONS).await?;
    for customer in customers.values() {
        accept_in_time(client, event(customer, "up", "signed_up")).await?;
    }
    let n_customers = wait_until("the customers to be counted", || async {
        let page = client.list_workspaces(Default::default()).await.ok()?;
        let n_customers = page.workspaces.first()?.customers;
        (page.partitions_counting == 0).then_some(n_customers)
    });
    let quota = n_customers.await?.to_string();
    ctl.json(&["workspace", "quota", "default", "--customers", &quota])?;
    Ok(customers)
}

/// Waits until the workspace rejects many new customers in a row, and returns their IDs. A
/// rejection does not name its partition, so there must be enough IDs to reach one that survives.
async fn rejected_newcomers(client: &Client) -> anyhow::Result<Vec<String>> {
    let mut n_rounds = 0;
    wait_until("all new customers to be rejected", || {
        n_rounds += 1;
        let ids = Vec::from_iter((0..N_NEWCOMERS).map(|n| format!("new {n_rounds} {n}")));
        async move {
            for id in &ids {
                let result = send(client, event(id, "1", "seen")).await.ok()?;
                (result.reason == "WORKSPACE_FULL").then_some(())?;
            }
            Some(ids)
        }
    })
    .await
}

/// Sends an event for each customer at once, and returns the first result that is not retryable.
async fn first_final_result(client: &Client, ids: &[String]) -> anyhow::Result<wire::EventResult> {
    let sent = ids.iter().map(|id| {
        Box::pin(async move {
            let result = send(client, event(id, "2", "seen")).await?;
            anyhow::ensure!(!result.retry, "{result:?}");
            Ok(result)
        })
    });
    Ok(futures::future::select_ok(sent).await?.0)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partition_without_quorum_makes_results_partial() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let plan = ClusterPlan::of(N_NODES, N_PARTITIONS);
    let mut cluster = ClusterProcess::start_with(&programs(), plan, Some(CONFIG)).await?;
    wait_healthy(&cluster).await?;
    let groups = groups_at_rest(&cluster).await?;
    let (dead, lost) =
        victims(&groups, |lost| !lost.is_empty()).with_context(|| format!("{groups:?}"))?;
    let alive = Vec::from_iter((0..N_NODES).filter(|at| !dead.contains(at)));
    eprintln!("killing {dead:?}, which stops {lost:?}: {groups:?}");
    let client = client_of(&cluster, alive[0]).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[alive[0]].address());
    let customers = fill(&client, &ctl).await?;
    let n_all = u64::from(N_PARTITIONS);
    assert_eq!(counts(&client, true).await, Some((n_all, Vec::new())));
    let newcomers = rejected_newcomers(&client).await?;

    dead.iter().try_for_each(|at| cluster.node(*at).kill())?;
    let partial = Some((n_all - lost.len() as u64, lost.clone()));
    let on_every_node = alive.iter().map(async |at| {
        let client = client_of(&cluster, *at).await?;
        wait_until("a partial result", || async {
            (counts(&client, true).await == partial).then_some(())
        })
        .await
    });
    let on_every_node = futures::future::try_join_all(on_every_node);
    let operations = client.list_operations(wire::ListOperationsRequest::default());
    let (strict, operations, on_every_node) =
        tokio::join!(counts(&client, false), Box::pin(operations), on_every_node);
    on_every_node.with_context(|| cluster.logs())?;
    assert_eq!(strict, None, "a client must opt in");
    assert!(operations.is_err(), "{operations:?}");
    expect_commands(&ctl, &lost, n_all - lost.len() as u64)?;
    let http = cluster.nodes()[alive[0]].http().to_owned();
    expect_pages(&http)?;
    let rejected = first_final_result(&client, &newcomers).await?;
    assert_eq!(rejected.reason, "WORKSPACE_FULL", "{rejected:?}");
    let of_partitions = |is_lost: bool| {
        let customers = customers.iter().filter(|it| lost.contains(it.0) == is_lost);
        BTreeSet::from_iter(customers.map(|(_, id)| id.clone()))
    };
    let records = run_partial(&ctl, "stream read --consumer warehouse")?;
    assert_eq!(streamed(&records)?, of_partitions(false));

    cluster.restart(&dead)?;
    wait_until("a complete result", || async {
        (counts(&client, true).await? == (n_all, Vec::new())).then_some(())
    })
    .await?;
    let records = ctl.run(&["stream", "read", "--consumer", "warehouse"])?;
    assert_eq!(records.code, 0, "{records:?}");
    assert_eq!(streamed(&records.stdout)?, of_partitions(true));
    let page = http_get(&http, "/console/journeys/rest")?.body;
    assert!(!page.contains("Partial result"), "{page}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_partition_without_quorum_does_not_stop_a_reader_that_is_behind_the_resize()
-> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let plan = ClusterPlan::of(N_NODES, N_PARTITIONS);
    let mut cluster = ClusterProcess::start_with(&programs(), plan, Some(CONFIG)).await?;
    wait_healthy(&cluster).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, JOURNEY).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    ctl.json(&["stream", "consumer", "create", "warehouse"])?;
    let customers = BTreeSet::from_iter((0..100).map(|n| format!("c{n}")));
    for customer in &customers {
        accept_in_time(&client, event(customer, "up", "signed_up")).await?;
    }
    tests::resize(&cluster.addresses(), 2 * N_PARTITIONS).await?;
    cluster.wait_balanced().await?;
    let groups = groups_at_rest(&cluster).await?;
    // Partition `N_PARTITIONS + n` has most of its slots from partition `n`.
    let spares_a_source = |lost: &[u32]| {
        let mut sources = lost.iter().filter_map(|it| it.checked_sub(N_PARTITIONS));
        sources.any(|it| !lost.contains(&it))
    };
    let (dead, lost) = victims(&groups, spares_a_source).with_context(|| format!("{groups:?}"))?;
    let alive = (0..N_NODES)
        .find(|it| !dead.contains(it))
        .context("no node")?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[alive].address());
    let client = client_of(&cluster, alive).await?;
    let is_missing = async |n| (counts(&client, true).await?.1.len() == n).then_some(());

    dead.iter().try_for_each(|at| cluster.node(*at).kill())?;
    wait_until("a partial result", || is_missing(lost.len())).await?;
    let early = streamed(&run_partial(&ctl, "stream read --consumer warehouse")?)?;
    assert!(!early.is_empty(), "{lost:?}");

    cluster.restart(&dead)?;
    wait_until("a complete result", || is_missing(0)).await?;
    let late = ctl.run(&["stream", "read", "--consumer", "warehouse"])?;
    assert_eq!(late.code, 0, "{late:?}");
    assert_eq!(streamed(&late.stdout)?, &customers - &early);
    Ok(())
}

/// Starts a cluster with a full workspace, and kills two nodes. Returns the other nodes and the
/// unavailable partitions. The first two nodes are the only running voters of one partition.
async fn cluster_with_outage() -> anyhow::Result<(ClusterProcess, Vec<usize>, Vec<u32>)> {
    let plan = ClusterPlan::of(N_NODES, N_PARTITIONS);
    let mut cluster = ClusterProcess::start_with(&programs(), plan, Some(CONFIG)).await?;
    wait_healthy(&cluster).await?;
    let groups = groups_at_rest(&cluster).await?;
    let (dead, lost) =
        victims(&groups, |lost| !lost.is_empty()).with_context(|| format!("{groups:?}"))?;
    let degraded = groups
        .range(1..)
        .map(|(_, it)| &it.voters)
        .find(|voters| voters.contains(&dead[0]) != voters.contains(&dead[1]))
        .with_context(|| format!("{groups:?}"))?;
    let mut alive = Vec::from_iter((0..N_NODES).filter(|at| !dead.contains(at)));
    alive.sort_by_key(|at| !degraded.contains(at));
    let client = client_of(&cluster, alive[2]).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[alive[2]].address());
    fill(&client, &ctl).await?;
    rejected_newcomers(&client).await?;
    dead.iter().try_for_each(|at| cluster.node(*at).kill())?;
    wait_until("a partial result", || async {
        (counts(&client, true).await?.1 == lost).then_some(())
    })
    .await?;
    Ok((cluster, alive, lost))
}

/// Signs in to a node's console. The result sends a request line with a form, and returns the page.
async fn console_of(
    cluster: &ClusterProcess,
    at: usize,
) -> anyhow::Result<impl Fn(&str, &str) -> anyhow::Result<String>> {
    let (client, http) = (client_of(cluster, at).await?, cluster.nodes()[at].http());
    let url = client.open_console(wire::OpenConsoleRequest {}).await?.url;
    let head = http_get(http, &url[url.find("/console").context("no path")?..])?.head;
    let cookie = head
        .split([' ', ';'])
        .find(|it| it.starts_with("journeyd-"));
    let cookie = cookie.context("no cookie")?.to_owned();
    Ok(move |line: &str, form: &str| {
        let headers = [
            ("Cookie", cookie.as_str()),
            ("Content-Type", "application/x-www-form-urlencoded"),
        ];
        Ok(tests::http_request(http, line, &headers, form.as_bytes())?.body)
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_console_pauses_and_stops_a_broadcast_during_an_outage() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let (cluster, alive, _) = Box::pin(cluster_with_outage()).await?;
    let client = client_of(&cluster, alive[2]).await?.with_partial_results();
    let console = console_of(&cluster, alive[2]).await?;
    for (form, expected) in [
        ("command=pause", (true, false)),
        ("command=resume", (false, false)),
        ("command=cancel", (false, true)),
    ] {
        let page = console("POST /console/broadcasts/march", form)?;
        let found = broadcast::get(&client, "broadcast/march").await?;
        let journey = found.journey.context("no journey")?;
        let state = (journey.paused.is_some(), journey.stopped.is_some());
        assert_eq!(state, expected, "{form}: {page}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_restarts_during_an_outage_enforces_quotas() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let (mut cluster, alive, lost) = Box::pin(cluster_with_outage()).await?;
    for at in &alive[..2] {
        cluster.node(*at).kill()?;
    }
    cluster.restart(&alive[..2])?;
    let (client, lost) = (&client_of(&cluster, alive[2]).await?, &lost);
    let mut n_rounds = 0;
    wait_until("every available partition to reject new customers", || {
        n_rounds += 1;
        let ids = Vec::from_iter((0..2 * N_NEWCOMERS).map(|n| format!("late {n_rounds} {n}")));
        async move {
            (counts(client, true).await?.1 == *lost).then_some(())?;
            let sent = ids.iter().map(|id| send(client, event(id, "1", "seen")));
            let results = futures::future::join_all(sent).await;
            let results = results.into_iter().flatten().filter(|it| !it.retry);
            let reasons = BTreeSet::from_iter(results.map(|it| it.reason));
            (reasons.len() == 1 && reasons.contains("WORKSPACE_FULL")).then_some(())
        }
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_confirmation_keeps_its_partial_result_notice() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let (cluster, alive, _) = Box::pin(cluster_with_outage()).await?;
    let console = console_of(&cluster, alive[2]).await?;
    let verb = serde_json::to_string(&journey_types::Verb::PAUSE)?;
    let verb = Vec::from_iter(verb.bytes().map(|byte| format!("%{byte:02X}"))).concat();
    let line = format!("GET /console/operations/new/key?journey=rest&verb={verb}");
    // The first view does not wait for the count.
    console(&line, "")?;
    for _ in 0..2 {
        let page = console(&line, "")?;
        assert!(page.contains("</b> in the journey"), "{page}");
        assert!(page.contains("Partial result: partition"), "{page}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_home_page_does_not_wait_for_an_unavailable_partition() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let (cluster, alive, _) = Box::pin(cluster_with_outage()).await?;
    // A call that waits for the partition takes at least this long. A busy machine gets more tries.
    let read_timeout = std::time::Duration::from_secs(5);
    let page = wait_until("the page to load without a timeout", || async {
        let began = tokio::time::Instant::now();
        let page = http_get(cluster.nodes()[alive[2]].http(), "/console/home").ok()?;
        (began.elapsed() < read_timeout).then_some(page.body)
    });
    let page = page.await?;
    assert!(page.contains("Partial result: partition"), "{page}");
    assert!(page.contains("Cluster: partition"), "{page}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_reads_share_their_probes() -> anyhow::Result<()> {
    const N_READS: u32 = 200;
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let (cluster, alive, lost) = Box::pin(cluster_with_outage()).await?;
    // This node has served no read yet, so it must detect the outage.
    let client = client_of(&cluster, alive[0]).await?;
    let n_probes = || {
        let calls = crate::peer_calls::calls(&cluster, alive[0])?;
        anyhow::Ok(*calls.get("WorkspaceService/ListWorkspaces").unwrap_or(&0.0))
    };
    let n_before = n_probes()?;
    let reads = (0..N_READS).map(|_| counts(&client, true));
    for result in futures::future::join_all(reads).await {
        assert_eq!(result.context("the read failed")?.1, lost);
    }
    let n_sent = n_probes()? - n_before;
    assert!((1.0..f64::from(2 * N_READS)).contains(&n_sent), "{n_sent}");
    Ok(())
}
