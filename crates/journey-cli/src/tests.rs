//! A large file takes no more memory than a small one: each is made and read in a process of its
//! own, which the system tells the peak of.

use std::ffi::OsString;
use std::fmt::Write as _;
use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::process::{Command, ExitCode};

use journey_event_files::{InputFile, ReadError, read_customers, read_events};

use crate::event_files::line_format;

/// Names the test that a process is to carry out itself.
const READER: &str = "JOURNEY_LARGE_FILE_READER";
/// How many MiB the files have, where it is not [`SIZE_MIB`].
const SIZE: &str = "JOURNEY_LARGE_FILE_MIB";
const SIZE_MIB: u64 = 200;
/// What the program itself, the reader's window and the sorter of equal rows take together.
const READING_MIB_MAX: u64 = 96;
/// `simulate` sorts 256 MiB of events at a time; all 200 MiB of the file at once would take more.
const SORTING_MIB_MAX: u64 = 400;

/// Some words of a page that a customer saw, as sites send them along.
const WORDS: &str = "winter boots for children with lining made of wool, waterproof, in four colours and eleven sizes; ";

/// Reads a file of that size in a process of its own, whose peak must stay below so many MiB.
#[track_caller]
fn reads_within(test: &str, n_mib_max: u64, read: impl FnOnce(u64)) {
    let size_mib = std::env::var_os(SIZE).map_or(SIZE_MIB, |size| {
        size.to_str().and_then(|size| size.parse().ok()).unwrap()
    });
    if std::env::var_os(READER).is_some_and(|reader| reader == test) {
        read(size_mib * 1024 * 1024);
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let peak = status.lines().find(|line| line.starts_with("VmHWM:"));
        println!("{}", peak.unwrap());
        return;
    }
    let own = std::env::current_exe().unwrap();
    let output = Command::new(own)
        .args([&format!("tests::{test}"), "--exact", "--nocapture"])
        .env(READER, test)
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{output:?}");
    let peak = said.lines().find_map(|line| line.split_once("VmHWM:"));
    let peak_kib = peak.and_then(|(_, kib)| kib.split_whitespace().next()?.parse::<u64>().ok());
    let peak_mib = peak_kib.unwrap() / 1024;
    println!("{test}: {peak_mib} MiB for a file of {size_mib} MiB");
    assert!(
        peak_mib <= n_mib_max,
        "{peak_mib} MiB, and {n_mib_max} at most"
    );
}

/// Writes rows until the file is as large, and says how many.
fn write_rows(path: &Path, size_bytes: u64, head: &str, row: impl Fn(&mut String, u64)) -> u64 {
    let mut file = BufWriter::new(File::create(path).unwrap());
    file.write_all(head.as_bytes()).unwrap();
    let (mut text, mut n_written, mut n_rows) = (String::new(), head.len() as u64, 0);
    while n_written < size_bytes {
        text.clear();
        row(&mut text, n_rows);
        file.write_all(text.as_bytes()).unwrap();
        n_written += text.len() as u64;
        n_rows += 1;
    }
    file.flush().unwrap();
    n_rows
}

fn write_events(path: &Path, size_bytes: u64) -> u64 {
    write_rows(path, size_bytes, "", |text, number| {
        let (customer, second) = (number % 1_000_003, number % 60);
        writeln!(
            text,
            r#"{{"customer_id":"c{customer}","id":"e{number}","name":"page_viewed","occurred_at":"2026-01-05T09:00:{second:02}Z","properties":{{"page":"{number}","price":29.99,"text":"{}"}}}}"#,
            WORDS.repeat(8),
        )
        .unwrap();
    })
}

#[test]
fn events_are_read_in_bounded_memory() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    reads_within(
        "events_are_read_in_bounded_memory",
        READING_MIB_MAX,
        |size_bytes| {
            let directory = tempfile::tempdir().unwrap();
            let path = directory.path().join("events.jsonl");
            let n_written = write_events(&path, size_bytes);
            assert_eq!(n_events(&path, None), n_written);
        },
    );
}

/// `{row}` needs a look at the whole file first, for rows that are equal.
#[test]
fn tables_are_read_in_bounded_memory() {
    const MAP: &str = "map: pages\nformat: { delimiter: \",\", header: true }\ncustomer_id: { column: customer }\noccurred_at: { column: at }\nname: page_viewed\nid: \"{row}\"\nproperties: { text: { column: text } }\n";
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    reads_within(
        "tables_are_read_in_bounded_memory",
        READING_MIB_MAX,
        |size_bytes| {
            let directory = tempfile::tempdir().unwrap();
            let (path, map) = (
                directory.path().join("a.csv"),
                directory.path().join("map.yaml"),
            );
            std::fs::write(&map, MAP).unwrap();
            let n_written = write_rows(&path, size_bytes, "customer,at,text\n", |text, number| {
                // Every other row appears twice.
                let number = number / 2;
                let words = WORDS.repeat(8);
                writeln!(text, "c{number},2026-01-05T09:00:00Z,\"{words}\"").unwrap();
            });
            assert_eq!(n_events(&path, Some(&map)), n_written);
        },
    );
}

fn n_events(path: &Path, map: Option<&Path>) -> u64 {
    let format = line_format(map, "shop").unwrap();
    let mut n_read = 0;
    read_events::<ReadError>(&InputFile::at(path), &format, |_, event| {
        event.unwrap();
        n_read += 1;
        Ok(())
    })
    .unwrap();
    n_read
}

#[test]
fn lists_of_customers_are_read_in_bounded_memory() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    reads_within(
        "lists_of_customers_are_read_in_bounded_memory",
        READING_MIB_MAX,
        |size_bytes| {
            let directory = tempfile::tempdir().unwrap();
            let path = directory.path().join("customers.csv");
            let n_written = write_rows(&path, size_bytes, "note,customer_id\n", |text, number| {
                writeln!(text, "\"{}\",c{number}", WORDS.repeat(4)).unwrap();
            });
            let mut n_read = 0;
            read_customers::<ReadError>(&InputFile::at(&path), |_, listed| {
                listed.unwrap();
                n_read += 1;
                Ok(())
            })
            .unwrap();
            assert_eq!(n_read, n_written);
        },
    );
}

/// All events are read and sorted, and left out then: what journeys keep of customers is no matter
/// of the file's size.
#[test]
fn simulations_sort_in_bounded_memory() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    const JOURNEY: &str =
        "journey: hello\nentry: [ { event: signed_up } ]\nsteps: { rest: { delay: 1d } }\n";
    reads_within(
        "simulations_sort_in_bounded_memory",
        SORTING_MIB_MAX,
        |size_bytes| {
            let directory = tempfile::tempdir().unwrap();
            let (path, journey) = (
                directory.path().join("a.jsonl"),
                directory.path().join("a.yaml"),
            );
            std::fs::write(&journey, JOURNEY).unwrap();
            write_events(&path, size_bytes);
            let mut words: Vec<OsString> =
                ["journeyctl", "simulate", "--until", "2025-01-01T00:00:00Z"]
                    .map(OsString::from)
                    .into();
            words.extend(["--journeys".into(), journey.into()]);
            words.extend(["--events".into(), path.into()]);
            assert_eq!(crate::run(words), ExitCode::SUCCESS);
        },
    );
}
