//! After two resizes, the events and stream records of moved customers are read, counted and erased
//! as if they had moved too.

use std::collections::BTreeMap;

use journey_client::{Client, wire};
use serde_json::Value;
use tests::{ClusterProcess, Ctl, wait_until};

use super::{PARTITIONS_MAX, archive_has, open, rows_with};
use crate::cluster_world::{accept_in_time, client_of};
use crate::identities::said;
use crate::world::{event, programs, publish};

/// About one in six customers moves twice.
const N_CUSTOMERS: usize = 90;
const N_ROUNDS: usize = 3;
/// Two in three hosts move.
const N_GUESTS: usize = 4;

/// Each purchase makes two stream records.
const RECEIPT: &str = "
journey: receipt
entry: [ { event: purchase } ]
steps: { note: { emit: { event: noted }, next: end } }
";
const LOYAL: &str = "
segment: loyal
when: history.count('purchase') > 2
";

fn id(number: usize) -> String {
    format!("buyer-{number}-id")
}

/// Sends one purchase for each customer, and returns the results in their order.
async fn buy(client: &Client, round: usize) -> anyhow::Result<Vec<wire::EventResult>> {
    let purchases = (0..N_CUSTOMERS).map(|it| event(&id(it), &round.to_string(), "purchase"));
    futures::future::try_join_all(purchases.map(|it| accept_in_time(client, it))).await
}

/// The values of a field in some JSON lines, in order for each customer.
fn by_customer(lines: &str, field: &str) -> anyhow::Result<BTreeMap<String, Vec<String>>> {
    let mut values = BTreeMap::<String, Vec<String>>::new();
    for line in lines.lines() {
        let line: Value = serde_json::from_str(line)?;
        let text = |field: &str| line[field].as_str().unwrap_or_default().to_owned();
        values
            .entry(text("customer_id"))
            .or_default()
            .push(text(field));
    }
    Ok(values)
}

/// Reads the stream from a cursor in small pages, so that the partitions take turns.
async fn read_stream(
    client: &Client,
    mut cursor: String,
) -> anyhow::Result<Vec<wire::StreamRecord>> {
    let mut records = Vec::new();
    loop {
        let request = wire::ReadStreamRequest {
            cursor,
            limit: 17,
            ..Default::default()
        };
        let page = wait_until("a page", || async {
            client.read_stream(request.clone()).await.ok()
        });
        let page = page.await?;
        records.extend(page.records);
        if !page.more {
            return Ok(records);
        }
        cursor = page.cursor;
    }
}

async fn expect_complete_history(client: &Client, ctl: &Ctl, cursor: &str) -> anyhow::Result<()> {
    let events = by_customer(&said(ctl, &["event", "export"]).await?, "id")?;
    assert_eq!(events.len(), N_CUSTOMERS);
    assert!(
        events.values().all(|it| *it == ["0", "1", "2"]),
        "{events:?}"
    );

    let mut sequences = BTreeMap::<String, Vec<u64>>::new();
    for record in read_stream(client, cursor.to_owned()).await? {
        let of_customer = sequences.entry(record.customer_id).or_default();
        of_customer.push(record.sequence);
    }
    let is_complete = |it: &Vec<u64>| it.len() == 2 * N_ROUNDS && it.is_sorted_by(|a, b| a < b);
    assert_eq!(sequences.len(), N_CUSTOMERS);
    assert!(sequences.values().all(is_complete), "{sequences:?}");

    let listed = said(ctl, &["stream", "consumer", "list"]).await?;
    assert!(listed.contains("warehouse"), "{listed}");
    let consumed = said(ctl, &["stream", "read", "--consumer", "warehouse"]).await?;
    assert_eq!(consumed.lines().count(), 2 * N_ROUNDS * N_CUSTOMERS);
    let rest = said(ctl, &["stream", "read", "--consumer", "warehouse"]).await?;
    assert_eq!(rest, "");
    Ok(())
}

async fn expect_backfill(client: &Client) -> anyhow::Result<()> {
    publish(client, LOYAL).await?;
    wait_until("the backfill to finish", || async {
        let archive = client.describe_archive(Default::default()).await.ok()?;
        archive.filling.is_empty().then_some(())
    })
    .await?;
    for customer_id in (0..N_CUSTOMERS).map(id) {
        let request = wire::GetCustomerRequest {
            customer_id,
            ..Default::default()
        };
        let customer = client.get_customer(request).await?.customer.unwrap();
        let counts = Vec::from_iter(customer.history.iter().map(|it| it.count));
        assert_eq!(counts, [N_ROUNDS as u64], "{}", customer.customer_id);
    }
    Ok(())
}

/// Fills the workspace `shop`, whose customers all have this text in their IDs.
async fn fill_shop(client: &Client, text: &str) -> anyhow::Result<()> {
    let events = (0..30).map(|number| wire::CustomerEvent {
        workspace: "shop".to_owned(),
        ..event(&format!("{text}{number}"), "0", "purchase")
    });
    let accepted = events.map(|it| accept_in_time(client, it));
    futures::future::try_join_all(accepted).await.map(drop)
}

fn guest(number: usize) -> String {
    format!("email:guest{number}@split.example")
}

/// Leaves an event of each guest under a host, from which the guest is split again.
async fn merge_and_split(client: &Client, ctl: &Ctl) -> anyhow::Result<()> {
    let visit = |customer: &str, id: &str| wire::CustomerEvent {
        workspace: "hotel".to_owned(),
        ..event(customer, id, "visit")
    };
    for number in 0..N_GUESTS {
        let (guest, host) = (guest(number), format!("host{number}"));
        accept_in_time(client, visit(&host, "own")).await?;
        accept_in_time(client, visit(&guest, "before")).await?;
        said(
            ctl,
            &["customer", "merge", &guest, &host, "--workspace", "hotel"],
        )
        .await?;
        accept_in_time(client, visit(&guest, "merged")).await?;
        said(ctl, &["customer", "split", &guest, "--workspace", "hotel"]).await?;
    }
    Ok(())
}

/// The export gives the guests their events back. Then the guests are erased.
async fn erase_guests(ctl: &Ctl) -> anyhow::Result<()> {
    let exported = said(ctl, &["event", "export", "--workspace", "hotel"]).await?;
    let events = by_customer(&exported, "id")?;
    for guest in (0..N_GUESTS).map(guest) {
        assert_eq!(events[&guest], ["before", "merged"], "{exported}");
        said(
            ctl,
            &["customer", "erase", &guest, "--yes", "--workspace", "hotel"],
        )
        .await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_history_of_moved_customers_is_exported_streamed_counted_and_erased()
-> anyhow::Result<()> {
    let programs = programs().with_environment("JOURNEY__STREAM__RETENTION", "1d");
    let mut cluster = ClusterProcess::start(&programs, 3, 1).await?;
    let client = client_of(&cluster, 0).await?;
    let ctl = Ctl::new(&programs, cluster.nodes()[0].address());
    publish(&client, RECEIPT).await?;
    said(&ctl, &["stream", "consumer", "create", "warehouse"]).await?;
    let cursor = client.read_stream(Default::default()).await?.cursor;
    fill_shop(&client, "shopper").await?;
    merge_and_split(&client, &ctl).await?;
    let mut rounds = vec![buy(&client, 0).await?];
    for n_partitions in 2..=PARTITIONS_MAX {
        tests::resize(&cluster.addresses(), n_partitions).await?;
        rounds.push(buy(&client, rounds.len()).await?);
    }
    let has_moved_twice = |it: &usize| rounds.iter().map(|round| round[*it].partition).eq(0..3);
    let movers = Vec::from_iter((0..N_CUSTOMERS).filter(has_moved_twice));
    let (erased, kept) = (id(movers[0]), id(movers[1]));

    expect_complete_history(&client, &ctl, &cursor).await?;
    let export: Value = serde_json::from_str(&said(&ctl, &["customer", "export", &erased]).await?)?;
    let events = export["export"]["events"].as_array().unwrap();
    assert_eq!(
        Vec::from_iter(events.iter().map(|it| &it["id"])),
        ["0", "1", "2"]
    );
    expect_backfill(&client).await?;

    erase_guests(&ctl).await?;

    cluster.node(2).terminate()?;
    said(&ctl, &["customer", "erase", &erased, "--yes"]).await?;
    let records = read_stream(&client, cursor).await?;
    assert!(records.iter().all(|it| it.customer_id != erased));
    assert_eq!(records.len(), 2 * N_ROUNDS * (N_CUSTOMERS - 1));
    said(&ctl, &["workspace", "delete", "shop", "--yes"]).await?;
    let of_shop = said(&ctl, &["event", "export", "--workspace", "shop"]).await?;
    assert_eq!(of_shop, "");
    cluster.restart(&[2])?;
    said(&ctl, &["customer", "erasures", "--wait"]).await?;

    (0..3).try_for_each(|at| cluster.node(at).kill())?;
    for node in cluster.nodes() {
        let data = open(node.data_dir())?;
        for text in [erased.as_str(), "shopper", "split.example"] {
            assert_eq!(rows_with(&data, text)?, [], "{text}");
            assert!(!archive_has(&data, text)?, "{text}");
        }
        assert!(archive_has(&data, &kept)? && archive_has(&data, "host0")?);
        for result in rounds.iter().map(|round| &round[movers[0]]) {
            let partition = journey_types::PartitionId::new(result.partition);
            let group = journey_consensus::GroupId::of_partition(partition).get();
            assert!(
                data.keys().log_entry(group, result.index).is_none(),
                "{result:?}"
            );
        }
    }
    Ok(())
}
