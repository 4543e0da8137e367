//! XES files as tools write them, and damaged ones.

use journey_types::{CustomerEvent, Timestamp, Value};
use rand::SeedableRng as _;
use rand::rngs::SmallRng;

use super::mutated_files::mutate;
use super::{CDNOW_MAP, gzip, json_lines, mapped, test_file};
use crate::texts::LINE_SIZE_BYTES_MAX;
use crate::{LineFormat, ReadError, read_events};

const LOG: &str = r#"<?xml version="1.0" encoding="UTF-8" ?>
<!-- A comment. -->
<log xes.version="1849-2016" xmlns="http://www.xes-standard.org/">
  <global scope="event"><string key="concept:name" value="__INVALID__"/></global>
  <string key="concept:name" value="The name of the log"/>
  <trace>
    <int key="concept:name" value="007"/>
    <event>
      <string key="concept:name" value="Prüfung &amp; Antwort"/>
      <date key="time:timestamp" value="2026-01-05T10:00:00.250+01:00"/>
      <int key="items" value="3"/><float key="cost" value="1.5E1"/><float key="gap" value="nan"/>
      <boolean key="paid" value="True"/><date key="due" value="2026/02/01"/>
      <int key="size" value="large"/>
      <list key="tags"><values><string key="tag" value="a"/><int key="tag" value="2"/></values></list>
      <container key="address"><string key="city" value='Köln'/></container>
    </event>
    <event>
      <string key="concept:name" value="pay"/><string key="time:timestamp" value="2026-01-05 09:30:00"/>
    </event>
    <event>
      <string key="concept:name" value="pay"/><date key="time:timestamp" value="2026-01-05T09:30:00Z"/>
    </event>
    <string key="region" value="west"/>
  </trace>
  <trace/>
</log>
"#;

const READ: [&str; 3] = [
    "8 007 Prüfung & Antwort 2026-01-05T09:00:00.25Z",
    "17 007 pay 2026-01-05T09:30:00Z",
    "20 007 pay 2026-01-05T09:30:00Z",
];

/// Each event, problem and remark as text, and the events.
fn read_as(format: &LineFormat, content: impl AsRef<[u8]>) -> (Vec<String>, Vec<CustomerEvent>) {
    let (mut seen, mut events) = (Vec::new(), Vec::new());
    let remarks = read_events::<ReadError>(&test_file(content).input, format, |line, event| {
        seen.push(match &event {
            Ok(it) => format!(
                "{line} {} {} {}",
                it.customer.customer, it.name, it.occurred_at
            ),
            Err(bad) => format!("{line} {}", bad.problem.summary()),
        });
        events.extend(event);
        Ok(())
    });
    seen.extend(remarks.unwrap().iter().map(ToString::to_string));
    (seen, events)
}

fn read(content: impl AsRef<[u8]>) -> Vec<String> {
    read_as(&json_lines(), content).0
}

#[test]
fn traces_become_customers_and_attributes_become_properties() {
    let (seen, events) = read_as(&json_lines(), LOG);
    assert_eq!(seen, READ);
    let due = Timestamp::parse("2026-02-01T00:00:00Z").unwrap();
    let address = [("city".to_owned(), Value::text("Köln"))];
    let expected = [
        ("address", Value::Map(address.into())),
        ("case:region", Value::text("west")),
        ("cost", Value::Double(15.0)),
        ("due", Value::Time(due)),
        ("items", Value::Int(3)),
        ("paid", Value::Bool(true)),
        ("size", Value::text("large")),
        ("tags", Value::List(vec![Value::text("a"), Value::Int(2)])),
    ];
    let expected = expected.map(|(name, value)| (name.to_owned(), value));
    assert_eq!(events[0].properties, expected.into());
    assert_ne!(events[1].id, events[2].id, "equal events are no duplicates");
    let (_, later) = read_as(&json_lines(), LOG.replace("2026-01-05", "2026-01-06"));
    assert_ne!(
        later[0].id, events[0].id,
        "another file continues the trace"
    );
}

#[test]
fn compression_encoding_line_ends_and_a_map_change_nothing() {
    let events = read_as(&json_lines(), LOG).1;
    let latin = |text: &str| encoding_rs::WINDOWS_1252.encode(text).0.into_owned();
    let declares_latin = LOG.replace("UTF-8", "ISO-8859-1");
    let utf_16 = format!("\u{feff}{}", LOG.replace("UTF-8", "UTF-16"));
    let row_map = mapped(&CDNOW_MAP.replace("{line}", "{row}")).unwrap();
    for content in [
        gzip(LOG),
        LOG.replace('\n', "\r\n").into_bytes(),
        utf_16.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        latin(&declares_latin),
        declares_latin.into_bytes(),
    ] {
        for format in [&json_lines(), &row_map] {
            let (seen, found) = read_as(format, &content);
            assert_eq!(seen, READ);
            assert_eq!(found, events);
        }
    }
    assert!(read(latin(LOG))[3].contains("is not UTF-8 and was read as"));
    let bare = &LOG[LOG.find("<log").unwrap()..];
    let one_line = format!("\n\n   {}", bare.replace('\n', ""));
    assert_eq!(read_as(&json_lines(), one_line).1, events);
}

#[test]
fn an_invalid_event_is_reported_and_the_others_are_read() {
    let large = format!(r#"<string key="k" value="{}"/>"#, "x".repeat(600_000)).repeat(2);
    for (old, new, problem) in [
        (
            "2026-01-05T10:00:00.250+01:00",
            "soon",
            "bad_time: occurred_at",
        ),
        (
            "<date key=\"time:",
            "<date key=\"",
            "missing_field: occurred_at",
        ),
        ("Prüfung &amp; Antwort", "", "bad_id: name"),
        ("&amp;", "&", "not_xml"),
        (
            "<event>",
            format!("<event>{large}").as_str(),
            "line_too_long",
        ),
    ] {
        let seen = read(LOG.replacen(old, new, 1));
        assert_eq!(seen, [format!("8 {problem}").as_str(), READ[1], READ[2]]);
    }
    let unnamed = read(LOG.replace("<int key=\"concept:", "<int key=\""));
    assert_eq!(unnamed[2], "20 missing_field: customer_id");
    let nested = read(LOG.replace(r#""3"/>"#, r#""3"><id key="unit" value="kg"/></int>"#));
    assert_eq!(nested[..3], READ);
    assert!(nested[3].ends_with("ignored: attributes of attributes"));
}

#[test]
fn malformed_xml_ends_the_read_after_the_preceding_events() {
    let (before, after) = LOG.split_at(LOG.rfind("<date").unwrap());
    let endless = format!("<string value=\"{}", "x".repeat(2 * LINE_SIZE_BYTES_MAX));
    for rest in [
        String::new(),
        format!("</trace>{after}"),
        "<list>".repeat(100_000),
        endless,
    ] {
        let seen = read(format!("{before}{rest}"));
        assert_eq!(seen, [READ[0], READ[1], "21 not_xml"]);
    }
    let packed = gzip(LOG);
    let seen = read(&packed[..packed.len() - 4]);
    assert_eq!(seen, [READ[0], READ[1], READ[2], "27 gzip_damaged"]);
    assert_eq!(read("<?xml version='1.0'?>\n<orders/>"), ["2 not_xes"]);
}

#[test]
fn an_xml_error_names_its_cause() {
    let file = test_file(LOG.replacen("</trace>", "</case>", 1));
    let mut problems = String::new();
    read_events::<ReadError>(&file.input, &json_lines(), |_, event| {
        problems.extend(event.err().map(|bad| format!("{:?}", bad.problem)));
        Ok(())
    })
    .unwrap();
    assert!(problems.contains("`</case>`"), "{problems}");
}

#[test]
fn a_long_trace_is_passed_on_before_it_ends() {
    let event = format!(
        r#"<event><id key="concept:name" value="a"/><date key="time:timestamp" value="2026-01-05"/>
           <string key="note" value="{}"/></event>"#,
        "x".repeat(10_000)
    );
    let log = format!(
        r#"<log><trace><id key="concept:name" value="ann"/>{}<id key="late" value="x"/></trace></log>"#,
        event.repeat(500)
    );
    let (_, events) = read_as(&json_lines(), log);
    let has_late = |idx: usize| events[idx].properties.contains_key("case:late");
    assert_eq!(
        (events.len(), has_late(0), has_late(499)),
        (500, false, true)
    );
}

#[test]
fn mutated_logs_cause_no_panic_and_lines_never_decrease() {
    for seed in 0..1_000 {
        let mut bytes = LOG.as_bytes().to_vec();
        mutate(&mut bytes, &mut SmallRng::seed_from_u64(seed));
        let mut lines = Vec::new();
        let read = read_events::<ReadError>(&test_file(bytes).input, &json_lines(), |line, _| {
            lines.push(line);
            Ok(())
        });
        assert!(read.is_ok() && lines.is_sorted(), "seed {seed}: {lines:?}");
    }
}
