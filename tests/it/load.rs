//! The load harness, tiny: its sums must hold; its speed is nobody's business here.

use std::path::Path;

use serde_json::Value;
use tests::Programs;

use crate::world::{programs, write_file};

/// What every tiny run is told.
const TINY: [&str; 10] = [
    "--warm-up",
    "1",
    "--customers",
    "150",
    "--events",
    "1000",
    "--rate-factor",
    "0.1",
    "-o",
    "json",
];

fn run(arguments: &[&str]) -> anyhow::Result<std::process::Output> {
    Ok(programs().command("loadtest").args(arguments).output()?)
}

/// Runs that measure nothing before a test fails: so many are no chance, however busy the machine.
const RUNS_MAX: usize = 20;

/// Runs a scenario and expects its sums to be proven.
fn proven(scenario: &str, more: &[&str]) -> anyhow::Result<Value> {
    proven_by(&programs(), scenario, more)
}

/// Runs a scenario with the given programs. On a busy machine, a debug build may not answer its first
/// batch within the measured time, or a storm's timers may be due before all are armed. The scenario
/// then runs again for one second longer.
fn proven_by(programs: &Programs, scenario: &str, more: &[&str]) -> anyhow::Result<Value> {
    for n_runs in 1..=RUNS_MAX {
        let seconds = n_runs.to_string();
        let arguments = [&["run", scenario, "--seconds", &seconds], more, &TINY[..]].concat();
        let output = programs.command("loadtest").args(&arguments).output()?;
        if String::from_utf8_lossy(&output.stderr).contains("before the last one was armed") {
            continue;
        }
        let report = report_of(scenario, &output)?;
        let one_node = &report["one_node"];
        let speeds = [&report, one_node].map(|of| of["events_per_second"].as_f64());
        if speeds[0] > Some(0.0) && (one_node.is_null() || speeds[1] > Some(0.0)) {
            return Ok(report);
        }
    }
    anyhow::bail!("{scenario} measured nothing in {RUNS_MAX} runs")
}

fn report_of(scenario: &str, output: &std::process::Output) -> anyhow::Result<Value> {
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "{scenario}: {stderr}");
    let report: Value = serde_json::from_slice(&output.stdout)?;
    assert_eq!(report["sums_proven"], true);
    Ok(report)
}

fn phase<'a>(report: &'a Value, name: &str) -> &'a Value {
    let phases = report["phases"].as_array().unwrap();
    let found = phases.iter().find(|phase| phase["name"] == name);
    found.unwrap_or_else(|| panic!("no phase {name} in {report}"))
}

const NO_BASELINE: [&str; 2] = ["--floor-seconds", "0"];
const BASELINE: [&str; 2] = ["--floor-seconds", "1"];

#[test]
fn advance_proves_its_sums_against_a_baseline() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let html = directory.path().join("report.html");
    let html_path = html.display().to_string();
    let report = proven(
        "advance",
        &[&BASELINE[..], &["--report", &html_path]].concat(),
    )?;
    assert!(report["share_of_floor"].as_f64().unwrap() > 0.0, "{report}");
    assert!(report["ack_latency_ms"]["p99"].as_f64().unwrap() > 0.0);
    let half = phase(&report, "half");
    assert!(half["offered_per_second"].as_f64().unwrap() > 0.0, "{half}");
    assert!(!report["samples"].as_array().unwrap().is_empty());
    let html = std::fs::read_to_string(html)?;
    for part in [
        "<svg",
        "Throughput",
        "Timer lateness",
        "All consistency checks passed",
    ] {
        assert!(html.contains(part), "no {part} in the report");
    }
    assert!(
        !html.contains("<script") && !html.contains("http"),
        "it fetches something"
    );
    // A run against itself has not changed.
    let json = write_file(directory.path(), "a.json", &report.to_string())?;
    let output = run(&["compare", &json, &json])?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success() && text.contains("+0.0 %"), "{text}");
    Ok(())
}

#[test]
fn events_that_touch_only_the_profile_are_all_in_history() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let report = proven("ingest", &NO_BASELINE)?;
    assert_eq!(report["share_of_floor"], Value::Null);
    Ok(())
}

#[test]
fn single_events_prove_their_sums_against_a_baseline_of_single_events() -> anyhow::Result<()> {
    let report = proven("unary", &[&BASELINE[..], &["--connections", "8"]].concat())?;
    assert_eq!(report["floor"]["form"], "calls");
    assert_eq!(report["floor"]["batch"], 1);
    Ok(())
}

#[test]
fn http_batches_prove_their_sums() -> anyhow::Result<()> {
    let small_batches = [&NO_BASELINE[..], &["--batch", "16"]].concat();
    let report = proven("http", &small_batches)?;
    assert_eq!(report["form"], "http");
    let sums = report["sums"].as_array().unwrap();
    for sum in [
        "node.accepted = accepted",
        "counts.advance.left = accepted.advanced",
    ] {
        let is_proven = |it: &Value| it["sum"] == sum && it["left"].as_u64() > Some(0);
        assert!(sums.iter().any(is_proven), "{report}");
    }
    Ok(())
}

#[test]
fn the_shop_accounts_for_every_effect_duplicate_and_bad_event() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let report = proven("mixed", &[&NO_BASELINE[..], &["--batch", "32"]].concat())?;
    assert!(
        report["effects"]["distinct"].as_u64().unwrap() > 0,
        "{report}"
    );
    assert!(report["effect_latency_ms"]["p99"].as_f64().unwrap() > 0.0);
    Ok(())
}

#[test]
fn a_storm_fires_every_timer_once() -> anyhow::Result<()> {
    let report = proven("timers", &NO_BASELINE)?;
    assert!(report["timer_lateness_ms"]["p99"].as_f64().unwrap() > 0.0);
    let storm = phase(&report, "storm");
    assert_eq!(storm["events"], 150);
    assert!(storm["cpu_us_per_event"].is_number(), "{storm}");
    Ok(())
}

#[test]
fn postgres_does_the_same_work_beside_the_node() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let beside = ["--beside", "postgres"];
    let refused = run(&[&["run", "hot"], &beside[..]].concat())?;
    let said = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(said.contains("has no `peer-work`"), "{said}");
    if !Path::new("/usr/lib/postgresql").exists() {
        tests::missing_tool("postgresql");
        return Ok(());
    }
    for (scenario, method) in [
        ("unary", "one call an event, 2 clients"),
        ("advance", "256 events a commit, 8 clients"),
        ("timers", "4 pollers, 1000 timers a commit"),
    ] {
        let few = ["--connections", "2"];
        let report = proven(scenario, &[&NO_BASELINE[..], &beside, &few].concat())?;
        assert_eq!(report["peer"]["method"], method);
        let rates = [&report, &report["peer"]].map(|of| of["events_per_second"].as_f64().unwrap());
        let ratio = report["peer_ratio"].as_f64().unwrap();
        assert!((ratio * rates[1] / rates[0] - 1.0).abs() < 1e-9, "{report}");
    }
    Ok(())
}

#[test]
fn a_hot_customer_loses_nothing() -> anyhow::Result<()> {
    proven("hot", &NO_BASELINE).map(drop)
}

#[test]
fn a_burst_loses_nothing() -> anyhow::Result<()> {
    let report = proven("burst", &NO_BASELINE)?;
    let (calm, burst) = (phase(&report, "calm"), phase(&report, "burst"));
    let offered = |phase: &Value| phase["offered_per_second"].as_f64().unwrap();
    assert!(offered(burst) > 9.0 * offered(calm));
    Ok(())
}

#[test]
fn what_gets_through_an_overload_is_accounted_for() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let report = proven("overload", &NO_BASELINE)?;
    let offered = phase(&report, "five times")["offered_per_second"].as_f64();
    let capacity = phase(&report, "capacity")["events_per_second"].as_f64();
    assert!(
        (offered.unwrap() / capacity.unwrap() - 5.0).abs() < 0.01,
        "{report}"
    );
    Ok(())
}

#[test]
fn restarts_lose_nothing_and_tell_the_time_to_the_first_answer() -> anyhow::Result<()> {
    let report = proven("restart", &NO_BASELINE)?;
    for name in ["kill with a tenth", "stop with all"] {
        let first = phase(&report, name)["first_ack_ms"].as_f64();
        assert!(first.unwrap() > 0.0, "{report}");
    }
    Ok(())
}

#[test]
fn restarts_lose_nothing_of_customers_who_are_packed() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    // So little memory is crowded from 20 customers of a partition on.
    let programs = programs().with_environment("JOURNEY__STORAGE__CUSTOMER_CACHE", "8MiB");
    let mut command = programs.command("loadtest");
    command.args(["run", "restart", "--customers", "4000", "-o", "json"]);
    report_of("restart", &command.args(NO_BASELINE).output()?)?;
    Ok(())
}

#[test]
fn history_is_counted_in_events() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let report = proven("history", &NO_BASELINE)?;
    assert_eq!(phase(&report, "history")["events"], 1_000);
    Ok(())
}

#[test]
fn a_suite_writes_reports_and_a_table() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let out = directory.path().join("results");
    let out_path = out.display().to_string();
    let output = run(&["suite", "--tiny", "--only", "soak", "--out", &out_path])?;
    assert!(output.status.success(), "{output:?}");
    let table = std::fs::read_to_string(out.join("table.md"))?;
    assert!(table.contains("| `soak`, 300 customers |"), "{table}");
    assert!(Path::new(&out).join("soak.html").is_file());
    let report: Value = serde_json::from_str(&std::fs::read_to_string(out.join("soak.json"))?)?;
    assert_eq!(report["sums_proven"], true);
    Ok(())
}

#[test]
fn a_run_that_cannot_prove_its_sums_fails_with_what_is_missing() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let shown = run(&["show", "ingest"])?;
    let text = String::from_utf8(shown.stdout)?;
    // Somebody expects as many entries as events, and nobody enters; the node gets a configuration
    // of its own.
    let text = text.replace(
        "[customers]\n",
        "sums = [\"counts.counted.entered = accepted.identify\"]\nsettle = \"1s\"\n[node.config]\npartitions = 2\n[customers]\n",
    );
    let file = write_file(directory.path(), "wrong.toml", &text)?;
    let output = run(&[
        &["run", &file, "--seconds", "1"],
        &NO_BASELINE[..],
        &TINY[..],
    ]
    .concat())?;
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(1), "{stderr}");
    let missing = "counts.counted.entered = accepted.identify: 0 on the left, ";
    assert!(stderr.contains(missing), "{stderr}");
    let report: Value = serde_json::from_slice(&output.stdout)?;
    assert_eq!(report["sums_proven"], false);
    Ok(())
}

#[test]
fn scenarios_are_listed_and_what_is_wrong_with_one_is_said() -> anyhow::Result<()> {
    let listed = String::from_utf8(run(&["list"])?.stdout)?;
    assert!(listed.lines().count() >= 10, "{listed}");
    let output = run(&["run", "advanec"])?;
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(
        stderr.contains("there is no scenario `advanec`; use one of ingest, advance"),
        "{stderr}"
    );
    Ok(())
}

#[test]
fn the_baseline_alone_can_be_measured() -> anyhow::Result<()> {
    let output = run(&[
        "floor",
        "--seconds",
        "1",
        "--connections",
        "4",
        "-o",
        "json",
    ])?;
    let baselines: Value = serde_json::from_slice(&output.stdout)?;
    for (scenario, form) in [("advance", "stream"), ("unary", "calls")] {
        let baseline = &baselines[scenario];
        assert_eq!(baseline["form"], form);
        assert!(
            baseline["events_per_second"].as_f64().unwrap() > 0.0,
            "{baseline}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_node_that_runs_already_is_measured_and_left_running() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let world = crate::world::World::start().await?;
    let at = [
        "--address",
        world.node.address(),
        "--http",
        world.node.http(),
    ];
    for _ in 0..2 {
        // The second run finds what the first one counted, and proves its own sums all the same.
        let report = proven("advance", &[&NO_BASELINE[..], &at[..]].concat())?;
        let sums = report["sums"].as_array().unwrap();
        assert!(
            sums.iter()
                .any(|sum| sum["sum"] == "node.accepted = accepted"),
            "{report}"
        );
    }
    assert!(world.client.is_serving().await?);
    Ok(())
}

#[test]
fn replication_is_measured_against_one_node_in_the_same_run() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    // Few partitions and patient elections: other tests keep the cores busy.
    let calm = [
        ("JOURNEY__PARTITIONS", "3"),
        ("JOURNEY__RAFT__HEARTBEAT_INTERVAL", "100ms"),
        ("JOURNEY__RAFT__ELECTION_TIMEOUT_MIN", "1s"),
        ("JOURNEY__RAFT__ELECTION_TIMEOUT_MAX", "2s"),
    ];
    let programs = calm.iter().fold(programs(), |programs, (name, value)| {
        programs.with_environment(name, value)
    });
    let small_batches = [&NO_BASELINE[..], &["--batch", "32"]].concat();
    let report = proven_by(&programs, "replication", &small_batches)?;
    assert_eq!(report["nodes"], 3);
    let (alone, ratio) = (
        &report["one_node"]["events_per_second"],
        &report["replication_ratio"],
    );
    let together = report["events_per_second"].as_f64().unwrap();
    let product = alone.as_f64().unwrap() * ratio.as_f64().unwrap();
    assert!((product / together - 1.0).abs() < 1e-6, "{report}");
    let sums = report["sums"].as_array().unwrap();
    for sum in [
        "node.accepted = accepted",
        "one node: node.accepted = accepted",
    ] {
        assert!(sums.iter().any(|proof| proof["sum"] == sum), "{report}");
    }
    Ok(())
}

#[tokio::test]
async fn effects_of_a_cluster_that_runs_already_are_counted_over_all_its_nodes()
-> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let cluster = tests::ClusterProcess::start(&programs(), 3, 3).await?;
    let mut at = Vec::new();
    for node in cluster.nodes() {
        at.extend(["--address", node.address(), "--http", node.http()]);
    }
    let report = proven(
        "mixed",
        &[&NO_BASELINE[..], &["--batch", "32"], &at[..]].concat(),
    )?;
    assert_eq!(report["nodes"], 3);
    assert!(
        report["effects"]["distinct"].as_u64().unwrap() > 0,
        "{report}"
    );
    Ok(())
}

#[test]
fn a_launch_proves_its_sums_though_the_node_is_killed() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let words =
        "launch --customers 600 --appointments 50 --events-per-second 50 --seconds 1 --kill";
    let output = run(&words.split(' ').collect::<Vec<_>>())?;
    assert!(
        output.stdout.ends_with(b"all consistency checks passed\n"),
        "{output:?}"
    );
    Ok(())
}

#[test]
fn a_forecast_is_measured_and_verified() -> anyhow::Result<()> {
    let output = run(&[
        "forecast",
        "--customers",
        "30",
        "--events-per-second=50",
        "--rounds=1",
    ])?;
    let text = String::from_utf8_lossy(&output.stdout);
    for part in ["customers sampled, ", "times as long", "checks passed\n"] {
        assert!(text.contains(part), "{output:?}");
    }
    Ok(())
}

#[test]
fn proofreading_has_the_counts_of_the_send() -> anyhow::Result<()> {
    let output = run(&["proofread", "--recipients", "53"])?;
    let text = String::from_utf8_lossy(&output.stdout);
    for part in [
        "render_failed: 6\nblank_value: 6\nempty_link: 5\n",
        "checks passed\n",
    ] {
        assert!(text.contains(part), "{output:?}");
    }
    Ok(())
}

#[test]
fn the_work_of_a_shop_is_measured_and_verified() -> anyhow::Result<()> {
    let output = run(&["shop", "--customers", "60", "--live-events", "100"])?;
    let text = String::from_utf8_lossy(&output.stdout);
    for part in ["new segment on past events ", "checks passed\n"] {
        assert!(text.contains(part), "{output:?}");
    }
    Ok(())
}

#[test]
fn reports_and_searches_are_measured_and_verified() -> anyhow::Result<()> {
    let output = run(&["reports", "--customers", "200", "--calls", "3"])?;
    let text = String::from_utf8_lossy(&output.stdout);
    for part in [
        "90-day daily report: first ",
        "addresses indexed: ",
        "search by email: first ",
        "checks passed\n",
    ] {
        assert!(text.contains(part), "{output:?}");
    }
    Ok(())
}

#[test]
fn erasures_are_measured_without_and_with_a_backup() -> anyhow::Result<()> {
    let output = run(&["erasure", "--customers", "200", "--erasures", "1"])?;
    let text = String::from_utf8_lossy(&output.stdout);
    for part in [
        "erasure without a backup: complete after ",
        "erasure with a backup: complete after ",
        "checks passed\n",
    ] {
        assert!(text.contains(part), "{output:?}");
    }
    Ok(())
}

#[test]
fn a_mail_campaign_proves_its_sums() -> anyhow::Result<()> {
    // With 2,000 emails, the launch has several pages in each partition.
    for more in [
        "--emails=2000 --backup --attachments=2",
        "--emails=200 --nodes=3 --designed",
    ] {
        let arguments = ["mail", "--connections", "8"]
            .into_iter()
            .chain(more.split(' '));
        let output = run(&Vec::from_iter(arguments))?;
        let text = String::from_utf8_lossy(&output.stdout);
        for part in ["per email: ", "journeyd: 200", "sink alone: "] {
            assert!(text.contains(part), "{output:?}");
        }
        assert!(
            text.ends_with("all consistency checks passed\n"),
            "{output:?}"
        );
    }
    Ok(())
}

#[test]
fn transactional_messages_arrive_while_a_campaign_is_queued() -> anyhow::Result<()> {
    let sizes = ["--queued", "100", "--seconds", "1", "--rate", "10"];
    let output = run(&[&["transactional"], &sizes[..]].concat())?;
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("during the launch: p50 "), "{output:?}");
    assert!(text.contains("to known customers: p50 "), "{output:?}");
    assert!(text.contains("to new customers: p50 "), "{output:?}");
    assert!(
        text.ends_with("all consistency checks passed\n"),
        "{output:?}"
    );
    Ok(())
}
