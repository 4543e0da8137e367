//! Simultaneous events keep their order in CSV and XES files, and in the archive.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::read_to_string;

use flate2::read::GzDecoder;
use serde_json::Value;

use super::{LOANS, counted_by_hand};
use crate::world::World;

/// Rows in the columns of BPIC 2012, as an XES log.
fn xes_of(rows: &[Vec<&str>]) -> anyhow::Result<String> {
    let mut log = String::from("<?xml version='1.0' encoding='UTF-8'?>\n<log>\n");
    for trace in rows.chunk_by(|one, next| one[0] == next[0]) {
        let case = trace[0][0];
        writeln!(log, "<trace><string key='concept:name' value='{case}'/>")?;
        for row in trace {
            let (name, time) = (row[2], row[4]);
            writeln!(log, "<event><string key='concept:name' value='{name}'/>")?;
            writeln!(log, "<date key='time:timestamp' value='{time}'/></event>")?;
        }
        log.push_str("</trace>\n");
    }
    Ok(log + "</log>\n")
}

/// The count and total wait of each transition in a report.
pub(super) fn transitions_of(report: &Value) -> BTreeMap<String, (u64, u64)> {
    let transitions = report["transitions"].as_array().unwrap().iter().map(|it| {
        let [from, to] = ["from", "to"].map(|end| it[end].as_str().unwrap());
        let [n, ms] = [&it["count"], &it["wait"]["total_ms"]].map(|it| it.as_u64().unwrap());
        (format!("{from} > {to}"), (n, ms))
    });
    transitions.collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn loan_applications_keep_their_order_with_hashed_ids() -> anyhow::Result<()> {
    let Some(path) = tests::bpic2012() else {
        return Ok(());
    };
    let text = read_to_string(GzDecoder::new(std::fs::File::open(path)?))?;
    let (header, lines) = text.split_once('\n').unwrap();
    let all: Vec<Vec<&str>> = lines.lines().map(|it| it.split(',').collect()).collect();
    // The whole file is slow in a debug build. These rows include simultaneous events whose `{row}`
    // hashes look like numbers.
    let rows = if tests::slow_tests_wanted() {
        &all[..]
    } else {
        &all[8_000..12_000]
    };
    let expected = counted_by_hand(rows)?;
    let world = World::start().await?;
    let csv: Vec<String> = rows.iter().map(|it| it.join(",")).collect();
    let csv = world.file("loans.csv", &format!("{header}\n{}", csv.join("\n")))?;
    let map = world.file("map.yaml", &LOANS.replace("{case_id}-{seq}", "{row}"))?;
    let xes = world.file("loans.xes", &xes_of(rows)?)?;
    for (workspace, input) in [
        ("csv", vec![csv.as_str(), "--map", &map]),
        ("xes", vec![&xes]),
    ] {
        let run = |command: &[&str], input: &[&str]| {
            world
                .ctl
                .json(&[&["--workspace", workspace], command, input].concat())
        };
        assert_eq!(
            transitions_of(&run(&["discover"], &input)?),
            expected,
            "{workspace}"
        );
        run(&["ingest", "--history"], &input)?;
        let again = run(&["ingest", "--history"], &input)?;
        assert_eq!(again["duplicate"], rows.len(), "{again}");
        assert_eq!(
            transitions_of(&run(&["discover"], &[])?),
            expected,
            "archive of {workspace}"
        );
    }
    Ok(())
}
