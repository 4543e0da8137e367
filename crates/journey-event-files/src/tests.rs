//! Reading event files, and the problems reported for their lines.

mod as_saved;
mod bad_files;
mod mutated_files;
mod xes;
mod zip_files;

use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use flate2::Compression;
use flate2::write::GzEncoder;
use journey_model::Source;
use journey_types::{Value, WorkspaceId};

use crate::texts::LINE_SIZE_BYTES_MAX;
use crate::{InputFile, LineFormat, MapError, ReadError, ensure_readable, read_events, size_bytes};

const CDNOW_MAP: &str = r#"
map: cdnow
format: { delimiter: whitespace, header: true }
customer_id: { column: 1 }
occurred_at: { column: 2, format: "%Y%m%d", zone: UTC }
name: purchase
id: "cdnow-{line}"
properties: { quantity: { column: 3, type: int }, value: { column: 4, type: double } }
"#;

/// A file of events.
struct TestFile {
    input: InputFile,
}

fn test_file(content: impl AsRef<[u8]>) -> TestFile {
    let content = content.as_ref().to_vec();
    TestFile {
        input: InputFile::in_memory("events.jsonl", content),
    }
}

fn shop() -> WorkspaceId {
    WorkspaceId::new("shop").unwrap()
}

/// JSON Lines of the workspace `shop`.
fn json_lines() -> LineFormat {
    LineFormat::json(shop())
}

fn mapped(map: &str) -> Result<LineFormat, MapError> {
    LineFormat::mapped(shop(), &Source::new("map.yaml", map)).map(|(format, _)| format)
}

fn gzip(content: impl AsRef<[u8]>) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::default());
    packed.write_all(content.as_ref()).unwrap();
    packed.finish().unwrap()
}

impl TestFile {
    /// Returns each line as `number id` or `number: reason`.
    fn read(&self, format: &LineFormat) -> Result<Vec<String>, ReadError> {
        let mut seen = Vec::new();
        read_events::<ReadError>(&self.input, format, |line, event| {
            seen.push(match event {
                Ok(event) => format!("{line} {}", event.id),
                Err(bad) => {
                    assert_eq!((&bad.file, bad.line), (self.input.name(), line));
                    let hint = if bad.needs_map { "; needs a map" } else { "" };
                    format!("{line}: {}{hint}", bad.problem)
                }
            });
            Ok(())
        })?;
        Ok(seen)
    }
}

fn event(id: &str) -> String {
    format!(
        r#"{{"customer_id":"ann","id":"{id}","name":"seen","occurred_at":"2026-01-05T09:00:00Z"}}"#
    )
}

#[test]
fn blank_lines_are_skipped_but_counted() {
    let (first, last) = (event("a"), event("b"));
    let file = test_file(format!("\u{feff}{first}\r\n\r\n   \n{last}"));
    let seen = file.read(&json_lines()).unwrap();
    assert_eq!(seen, ["1 a", "4 b"]);
    assert_eq!(test_file("").read(&json_lines()).unwrap(), [""; 0]);
}

#[test]
fn a_line_that_is_not_utf8_does_not_stop_the_rest() {
    let mut content = event("a").into_bytes();
    content.extend(b"\n\xff\xfe{}\n");
    content.extend(event("b").as_bytes());
    let seen = test_file(content).read(&json_lines()).unwrap();
    let reason = "2: not_utf8: the line is not UTF-8 text; convert the file (iconv -t UTF-8)";
    assert_eq!(seen, ["1 a", reason, "3 b"]);
}

#[test]
fn an_invalid_line_is_reported_with_its_number() {
    let content = [event("a"), "nonsense".to_owned(), event("b")].join("\n");
    let seen = test_file(content).read(&json_lines()).unwrap();
    assert_eq!(seen.len(), 3);
    assert!(seen[1].starts_with("2: not_json: "), "{seen:?}");
    assert_eq!(seen[2], "3 b");
}

#[test]
fn a_line_of_any_length_is_skipped_in_bounded_memory() {
    let size = LINE_SIZE_BYTES_MAX;
    for n_bytes in [size + 1, size * 2, size * 2 + 7] {
        let content = [event("a"), "x".repeat(n_bytes), event("b")].join("\n");
        let seen = test_file(content).read(&json_lines()).unwrap();
        let reason = "2: line_too_long: longer than 1048576 bytes; each event must be on one line and its properties take at most 128 KiB";
        assert_eq!(seen, ["1 a", reason, "3 b"]);
    }
    let at_the_end = event("a") + "\n" + &"x".repeat(size * 2);
    let seen = test_file(at_the_end).read(&json_lines()).unwrap();
    assert_eq!(seen.len(), 2);
}

#[test]
fn multi_member_gzip_is_decompressed() {
    let mut content = gzip(event("a") + "\n" + &event("b")[..20]);
    content.extend(gzip(&event("b")[20..]));
    content.extend(gzip(b"\nnonsense\n"));
    let seen = test_file(content).read(&json_lines()).unwrap();
    assert_eq!(seen[..2], ["1 a", "2 b"]);
    assert!(seen[2].starts_with("3: not_json: "), "{seen:?}");
}

#[test]
fn damaged_gzip_yields_the_preceding_events_and_an_error() {
    let lines: Vec<String> = (0..2_000).map(|n| event(&format!("e{n}"))).collect();
    let whole = gzip(lines.join("\n"));
    for damaged in [
        whole[..whole.len() / 2].to_vec(),
        [&whole[..], &b"garbage"[..]].concat(),
    ] {
        let seen = test_file(damaged).read(&json_lines()).unwrap();
        let (last, before) = seen.split_last().unwrap();
        assert!(before.len() > 100, "{seen:?}");
        let end = before.len() + 1;
        let expected = format!("{end}: gzip_damaged: the gzip data is truncated or damaged here (");
        assert!(last.starts_with(&expected), "{last}");
        assert!(before.iter().all(|line| line.contains(" e")), "{before:?}");
    }
    let only_the_start = test_file([0x1f, 0x8b, 8, 0]).read(&json_lines()).unwrap();
    assert!(
        only_the_start[0].starts_with("1: gzip_damaged: "),
        "{only_the_start:?}"
    );
}

#[test]
fn binary_files_are_rejected_with_their_format() {
    for (content, expected) in [
        (
            gzip(gzip(event("a"))),
            "is gzip inside gzip; decompress it once (gunzip)",
        ),
        (
            b"PK\x03\x04....".to_vec(),
            "is a zip archive; extract it (unzip), or compress its files with gzip",
        ),
        (
            vec![0x28, 0xb5, 0x2f, 0xfd, 0],
            "is compressed with zstd; decompress it (zstd -d), or use gzip",
        ),
        (
            vec![0xd0, 0xcf, 0x11, 0xe0, 0xa1],
            "is an old Excel file; save it as CSV",
        ),
        (
            gzip(b"PAR1..."),
            "is a Parquet file; export it as JSON Lines",
        ),
    ] {
        let error = test_file(content)
            .read(&json_lines())
            .unwrap_err()
            .to_string();
        assert!(error.ends_with(expected), "{error}");
    }
}

#[test]
fn a_gzip_bomb_is_read_in_bounded_memory() {
    // 256 MiB of one line in 260 KB.
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    let zeros = vec![b'x'; 1024 * 1024];
    for _ in 0..256 {
        packed.write_all(&zeros).unwrap();
    }
    packed.write_all(b"\n").unwrap();
    packed.write_all(event("a").as_bytes()).unwrap();
    let seen = test_file(packed.finish().unwrap())
        .read(&json_lines())
        .unwrap();
    assert!(seen[0].starts_with("1: line_too_long: "), "{seen:?}");
    assert_eq!(seen[1], "2 a");
}

/// Formats an error with its chain of causes.
fn error_chain(error: &dyn std::error::Error) -> String {
    let causes = std::iter::successors(Some(error), |error| error.source());
    let causes: Vec<String> = causes.map(ToString::to_string).collect();
    causes.join(": ")
}

#[test]
fn directories_and_missing_files_are_found_before_anything_is_read() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("events.jsonl");
    std::fs::write(&path, event("a")).unwrap();
    let file = InputFile::at(&path);
    let missing = InputFile::at(&directory.path().join("none"));
    for (bad, expected) in [
        (
            InputFile::at(directory.path()),
            "is a directory; specify the files in it",
        ),
        (missing, "none: No such file"),
    ] {
        let error = ensure_readable(&[file.clone(), bad]).unwrap_err();
        let error = error_chain(&error);
        assert!(error.contains(expected), "{error}");
    }
    let standard_input = InputFile::at(Path::new("-"));
    let twice = ensure_readable(&[standard_input.clone(), standard_input.clone()]);
    assert_eq!(
        twice.unwrap_err().to_string(),
        "standard input (`-`) is named 2 times; it can be read once"
    );
    ensure_readable(&[file, standard_input]).unwrap();
}

#[test]
fn one_file_can_mix_all_line_formats() {
    let content = [
        "customer_id date n value".to_owned(),
        "00001 19970101 1 11.77".to_owned(),
        event("a"),
        r#"{"specversion":"1.0","id":"ce","source":"s","type":"t","time":"2026-01-05T09:00:00Z","subject":"ann"}"#.to_owned(),
        r#"{"type":"track","userId":"u","event":"e","messageId":"sg","timestamp":"2026-01-05T09:00:00Z"}"#.to_owned(),
        "00002 19970102 1 2".to_owned(),
    ];
    let file = test_file(content.join("\n"));
    let seen = file.read(&mapped(CDNOW_MAP).unwrap()).unwrap();
    assert_eq!(seen, ["2 cdnow-2", "3 a", "4 ce", "5 sg", "6 cdnow-6"]);
    // Without the map, delimited lines are reported as needing one.
    let seen = file.read(&json_lines()).unwrap();
    let expected =
        "2: not_json: `00001` is not a JSON number (put an id in quotes) at column 1; needs a map";
    assert_eq!(seen[1], expected);
    assert_eq!(seen[2..5], ["3 a", "4 ce", "5 sg"]);
}

#[test]
fn lines_without_a_workspace_use_the_default() {
    let named = event("b").replacen('{', r#"{"workspace":"default","#, 1);
    let file = test_file([event("a"), named].join("\n"));
    let mut customers = Vec::new();
    read_events::<ReadError>(&file.input, &json_lines(), |_, event| {
        customers.push(event.unwrap().customer.to_string());
        Ok(())
    })
    .unwrap();
    assert_eq!(customers, ["shop/ann", "default/ann"]);
}

#[test]
fn a_callback_error_stops_the_read() {
    #[derive(Debug, PartialEq)]
    struct Enough;
    impl From<ReadError> for Enough {
        fn from(error: ReadError) -> Self {
            panic!("{error}")
        }
    }
    let file = test_file([event("a"), event("b")].join("\n"));
    let mut n_seen = 0;
    let stopped = read_events(&file.input, &json_lines(), |_, _| {
        n_seen += 1;
        Err(Enough)
    });
    assert_eq!((stopped, n_seen), (Err(Enough), 1));
}

#[test]
fn cancellation_stops_the_read_within_a_line() {
    let n_asked = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&n_asked);
    let zeros = gzip(vec![b'x'; 64 * 1024 * 1024]);
    let file = InputFile::in_memory("bomb.gz", zeros).read_until(Arc::new(move || {
        counted.fetch_add(1, Ordering::Relaxed) > 2
    }));
    let ended = read_events::<ReadError>(&file, &json_lines(), |_, _| Ok(()));
    let ended = error_chain(&ended.unwrap_err());
    assert_eq!(ended, "reading bomb.gz: reading was interrupted");
}

#[test]
fn columns_become_an_event_of_the_workspace() {
    let file = test_file(
        " customer_id  date n value\r\n 00001 19970101  1   11.77\r\n\r\n 00002 1997 1 2\r\n",
    );
    let format = mapped(CDNOW_MAP).unwrap();
    let mut events = Vec::new();
    let mut problems = Vec::new();
    read_events::<ReadError>(&file.input, &format, |_, event| {
        match event {
            Ok(event) => events.push(event),
            Err(bad) => problems.push((bad.line, bad.problem.to_string())),
        }
        Ok(())
    })
    .unwrap();
    let [event] = events.as_slice() else {
        panic!("{events:?}");
    };
    assert_eq!(event.customer.to_string(), "shop/00001");
    assert_eq!(event.id.as_str(), "cdnow-2");
    assert_eq!(event.occurred_at.to_string(), "1997-01-01T00:00:00Z");
    assert_eq!(event.properties.get("quantity"), Some(&Value::Int(1)));
    assert_eq!(event.properties.get("value"), Some(&Value::Double(11.77)));
    let [(4, reason)] = problems.as_slice() else {
        panic!("{problems:?}");
    };
    assert!(reason.contains("1997"), "{reason}");
}

#[test]
fn an_invalid_map_is_rejected_with_error_locations() {
    let mistaken = CDNOW_MAP.replace("occurred_at:", "occured_at:");
    let error = mapped(&mistaken).unwrap_err().to_string();
    for part in ["the map has errors", "map.yaml:5", "occurred_at"] {
        assert!(error.contains(part), "{part:?} is missing in:\n{error}");
    }
}

#[test]
fn a_map_file_holds_exactly_one_map() {
    let second = CDNOW_MAP.replace("map: cdnow", "map: other");
    for text in [
        format!("{CDNOW_MAP}---{second}"),
        "schema: s\nevents: {}\n".to_owned(),
    ] {
        let error = mapped(&text).unwrap_err().to_string();
        assert_eq!(error, "map.yaml must contain exactly one `map` document");
    }
}

#[test]
fn file_sizes_are_summed() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("a");
    std::fs::write(&path, "12345").unwrap();
    let missing = InputFile::at(&directory.path().join("none"));
    let files = [InputFile::at(&path), test_file("678").input, missing];
    assert_eq!(size_bytes(&files), 8);
}
