//! `journeyctl discover` on files: real logs against an independent count, and made-up events.

mod anomalies;
mod cluster;
mod event_order;
mod on_nodes;
mod replay;

use std::collections::BTreeMap;
use std::io::read_to_string;

use flate2::read::GzDecoder;
use parquet::file::reader::{FileReader as _, SerializedFileReader};
use rand::SeedableRng as _;
use rand::rngs::SmallRng;
use rand::seq::SliceRandom as _;
use serde_json::{Value, json};
use tests::Ctl;

use crate::world::{programs, write_file};

const LOANS: &str = r#"
map: loans
format: { delimiter: ",", header: true }
customer_id: { column: case_id }
occurred_at: { column: timestamp }
name: { column: activity }
id: "{case_id}-{seq}"
properties: { lifecycle: { column: lifecycle } }
"#;

const SESSIONS: &str = r#"
map: sessions
format: { delimiter: ",", header: true }
customer_id: { column: user_id }
occurred_at: { column: timestamp }
name: { column: event }
id: "{line}"
properties: { session_id: { column: session_id } }
"#;

/// No node listens there, and none is needed.
fn offline() -> Ctl {
    Ctl::new(&programs(), "http://127.0.0.1:1")
}

/// What a command that succeeds prints, with single blanks.
fn words(ctl: &Ctl, arguments: &[&str]) -> anyhow::Result<String> {
    let output = ctl.run(arguments)?;
    anyhow::ensure!(output.code == 0, "{output:?}");
    let words: Vec<&str> = output.stdout.split_whitespace().collect();
    Ok(words.join(" "))
}

fn expect_all(shown: &str, told: &[&str]) {
    for told in told {
        assert!(shown.contains(told), "{told}\n{shown}");
    }
}

/// How often and for how many milliseconds one activity followed another, by the order of the file.
fn counted_by_hand(rows: &[Vec<&str>]) -> anyhow::Result<BTreeMap<String, (u64, u64)>> {
    let mut counts: BTreeMap<String, (u64, u64)> = BTreeMap::new();
    for pair in rows.windows(2).filter(|pair| pair[0][0] == pair[1][0]) {
        let [from, to] = [0, 1].map(|idx| pair[idx][4].parse::<jiff::Timestamp>());
        let sums = counts.entry(format!("{} > {}", pair[0][2], pair[1][2]));
        let (n, total_ms) = sums.or_default();
        *n += 1;
        *total_ms += u64::try_from(to?.as_millisecond() - from?.as_millisecond())?;
    }
    Ok(counts)
}

#[test]
fn loan_applications_follow_one_another_as_counted_by_hand() -> anyhow::Result<()> {
    let Some(path) = tests::bpic2012() else {
        return Ok(());
    };
    let text = read_to_string(GzDecoder::new(std::fs::File::open(path)?))?;
    let (header, lines) = text.split_once('\n').unwrap();
    // The whole file takes long without optimisation.
    let is_whole = tests::slow_tests_wanted();
    let is_taken = |line: &&str| is_whole || line[4..].starts_with("00,");
    let lines: Vec<&str> = lines.lines().filter(is_taken).collect();
    let rows: Vec<Vec<&str>> = lines.iter().map(|it| it.split(',').collect()).collect();
    let completed: Vec<_> = rows
        .iter()
        .filter(|it| it[3] == "COMPLETE")
        .cloned()
        .collect();
    assert!(completed.len() > 1_000);
    let mut twice = lines.repeat(2);
    twice.shuffle(&mut SmallRng::seed_from_u64(tests::test_seed()));
    let directory = tempfile::tempdir()?;
    let map = write_file(directory.path(), "map.yaml", LOANS)?;
    for lines in [lines, twice] {
        let file = format!("{header}\n{}\n", lines.join("\n"));
        let file = write_file(directory.path(), "loans.csv", &file)?;
        for (rows, only) in [(&rows, "name!="), (&completed, "lifecycle=COMPLETE")] {
            let found = offline().json(&["discover", &file, "--map", &map, "--where", only])?;
            assert_eq!(found["events"], rows.len());
            assert_eq!(event_order::transitions_of(&found), counted_by_hand(rows)?);
        }
    }
    Ok(())
}

#[test]
fn the_draft_of_a_shop_is_short_and_covers_most_who_bought() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let Some(path) = tests::real_data("shop_sessions/sessions.csv.gz") else {
        return Ok(());
    };
    let (ctl, directory, events) = (offline(), tempfile::tempdir()?, path.display().to_string());
    let map = write_file(directory.path(), "map.yaml", SESSIONS)?;
    let asked = ["--goal", "purchase", "--case", "session_id", "--draft"];
    let draft = ctl.run(&[&["discover", &events, "--map", &map], &asked[..]].concat())?;
    let draft = draft.stdout;
    assert!(
        draft.contains("1815 cases, of which 227 reached"),
        "{draft}"
    );
    assert!(draft.lines().count() <= 35, "{draft}");
    let draft = write_file(directory.path(), "draft.yaml", &draft)?;
    let checked = ctl.run(&["journey", "check", &draft])?;
    assert!(
        checked.code == 0 && !checked.stdout.contains("warning:"),
        "{checked:?}"
    );
    let played = ctl.json(&[
        "simulate",
        "--journeys",
        &draft,
        "--events",
        &events,
        "--map",
        &map,
    ])?;
    let journey = &played["journeys"]["to_purchase"];
    assert!(
        journey["goals"]["purchase"].as_u64() >= Some(227_u64.div_ceil(2)),
        "{journey}"
    );
    assert!(
        journey["messages"]["to_purchase_help"].as_u64() > Some(0),
        "{journey}"
    );
    Ok(())
}

/// An event at a minute of one morning.
fn line(customer: &str, minute: usize, name: &str, properties: &Value) -> String {
    let event = json!({
        "customer_id": customer, "id": minute.to_string(), "name": name, "device": "phone",
        "occurred_at": format!("2025-01-06T09:{minute:02}:00Z"), "properties": properties,
    });
    format!("{event}\n")
}

/// All 25 see a banner and are asked; 12 click it, and buy.
fn shoppers() -> String {
    let banner = json!({ "page": "/", "zone": "<b>hero", "content": "sale" });
    let mut lines = String::new();
    for n in 0..25 {
        let who = format!("c{n}");
        let colour = if n == 0 { "teal" } else { "blue" };
        let said = json!({ "topic": "price", "sentiment": -0.5, "colour": colour });
        lines += &(line(&who, 0, "zone_shown", &banner) + &line(&who, 1, "mention", &said));
        if n < 12 {
            lines += &line(&who, 2, "zone_clicked", &banner);
            lines += &line(&who, 3, "purchase", &json!({ "total": 10 }));
        }
    }
    lines
}

#[test]
fn preferences_are_exported_as_parquet() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let file = write_file(directory.path(), "events.jsonl", &shoppers())?;
    let to = format!("{file}.parquet");
    let flags = ["--of=colour", "--by=device", "--min-people=7", "--to", &to];
    words(
        &offline(),
        &[&["discover", "preferences", &file], &flags[..]].concat(),
    )?;
    let parquet = SerializedFileReader::new(std::fs::File::open(to)?)?;
    let rows = parquet
        .get_row_iter(None)?
        .map(|it| it.unwrap().to_string());
    let row = r#"{cohort: "phone", attribute: "colour", value: "blue", people: 21, min_people: 7}"#;
    assert_eq!(rows.collect::<Vec<_>>(), [row]);
    Ok(())
}
