//! Anomaly detection on the shop data, which has about ten sessions a day: in a file, and on a
//! cluster whose partitions each have only a few of its events.

use std::io::read_to_string;

use flate2::read::GzDecoder;
use jiff::civil::DateTime;
use jiff::tz::Offset;
use journey_client::{Client, ClusterClient, timestamp_to_wire, wire};
use journey_types::{TimeSpan, Timestamp};
use serde_json::Value;
use tests::{ClusterProcess, Ctl, wait_until};

use super::SESSIONS;
use crate::world::{event, programs, write_file};

const SHOP: &str = "shop_sessions/sessions.csv.gz";

fn time(text: &str) -> anyhow::Result<Timestamp> {
    let at = Offset::UTC.to_timestamp(text.parse::<DateTime>()?)?;
    Ok(Timestamp::from_unix_ms(at.as_millisecond()))
}

#[test]
fn the_payment_incident_is_reported_once_within_a_week() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let Some(path) = tests::real_data(SHOP) else {
        return Ok(());
    };
    let (directory, events) = (tempfile::tempdir()?, path.display().to_string());
    let map = write_file(directory.path(), "map.yaml", SESSIONS)?;
    // Files need no node.
    let no_node = std::net::TcpListener::bind("127.0.0.1:0")?;
    let ctl = Ctl::new(&programs(), &format!("http://{}", no_node.local_addr()?));
    let found = ctl.json(&["discover", "changes", &events, "--map", &map])?;
    println!("{found:#}");
    let alerts = found["changes"].as_array().unwrap().iter();
    let (payment, others): (Vec<&Value>, Vec<&Value>) =
        alerts.partition(|it| it["next"] == "payment_error");
    // The incident lasts from 19 May to 8 June.
    assert_eq!(payment.len(), 1);
    let since = payment[0]["since"].as_str().unwrap();
    assert!(("2024-05-19".."2024-05-26").contains(&since));
    assert_eq!(payment[0]["isOver"], true);
    // Every other alert counts as a false alarm.
    let mut months: Vec<_> = (others.iter())
        .map(|it| &it["since"].as_str().unwrap()[..7])
        .collect();
    months.sort_unstable();
    assert!(months.windows(2).all(|pair| pair[0] != pair[1]));
    Ok(())
}

/// The start of the only alert, once the node sees all partitions.
async fn alert_start(address: &str) -> Option<(i64, i32)> {
    let client = Client::connect(address).await.ok()?;
    let listed = client.list_changes(wire::ListChangesRequest::default());
    let listed = listed.await.ok().filter(|it| it.partitions_missing == 0)?;
    let [alert] = &listed.changes[..] else {
        return None;
    };
    let is_expected = alert.next == "payment_error" && alert.window != "hour" && !alert.is_over;
    let since = alert.since.filter(|_| is_expected)?;
    Some((since.seconds, since.nanos))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_reports_it_once_across_failovers_and_restarts() -> anyhow::Result<()> {
    let Some(path) = tests::real_data(SHOP) else {
        return Ok(());
    };
    // The present is the sixth day of the incident.
    let (now, present) = (jiff::Timestamp::now(), time("2024-05-24 12:00:00")?);
    let shift = Timestamp::from_unix_ms(now.as_millisecond()).since(present);
    let text = read_to_string(GzDecoder::new(std::fs::File::open(path)?))?;
    let mut events = Vec::new();
    for (id, line) in text.lines().enumerate().skip(1) {
        let cells: Vec<&str> = line.split(',').collect();
        let at = time(cells[3])?;
        if (present.minus(TimeSpan::from_days(28))..present).contains(&at) {
            events.push(wire::CustomerEvent {
                occurred_at: Some(timestamp_to_wire(at.plus(shift))),
                ..event(cells[0], &id.to_string(), cells[2])
            });
        }
    }
    let programs = programs().with_environment("JOURNEY__ARCHIVE__WATCH_EVERY", "500ms");
    let mut cluster = ClusterProcess::start(&programs, 3, 12).await?;
    let client = ClusterClient::new(cluster.addresses())?;
    for batch in events.chunks(1_000) {
        (client.ingest(batch.to_vec(), wire::IngestMode::History)).await?;
    }
    let addresses = cluster.addresses();
    let agreed_start = async || {
        let mut starts = Vec::new();
        for address in &addresses {
            starts.push(alert_start(address).await?);
        }
        starts.dedup();
        (starts.len() == 1).then_some(starts[0])
    };
    let start = wait_until("one alert on all nodes", &agreed_start).await?;

    let file = cluster.nodes()[0].data_dir().join("anomalies");
    wait_until("the alert file", || async { file.exists().then_some(()) }).await?;

    // A node without its file receives the alert. After a restart of all, the files have it.
    cluster.node(0).kill()?;
    std::fs::remove_file(file)?;
    cluster.restart(&[0])?;
    assert_eq!(wait_until("a failover", &agreed_start).await?, start);
    for idx in 0..3 {
        cluster.node(idx).kill()?;
    }
    cluster.restart(&[0, 1, 2])?;
    assert_eq!(wait_until("a restart", &agreed_start).await?, start);
    Ok(())
}
