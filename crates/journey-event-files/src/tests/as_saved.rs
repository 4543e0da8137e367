//! Encodings and layouts that editors, SDKs and spreadsheets produce.

use encoding_rs::{Encoding, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252};

use super::{event, gzip, json_lines, mapped, test_file};
use crate::{Listed, ReadError, decode_text, read_customers, read_events};

const ORDERS: &str = r#"
map: orders
format: { delimiter: ",", header: true }
customer_id: { column: Kundin }
occurred_at: { column: day }
name: ordered
id: "{row}"
properties: { city: { column: Stadt } }
"#;

/// Returns the customer and city of each event, or the line's problem.
fn orders(content: &[u8]) -> Vec<String> {
    let file = test_file(content);
    let mut seen = Vec::new();
    read_events::<ReadError>(&file.input, &mapped(ORDERS).unwrap(), |line, event| {
        seen.push(match event {
            Ok(event) => {
                let city = event.properties.get("city").and_then(|city| city.as_text());
                format!("{line} {} {}", event.customer.customer, city.unwrap_or("-"))
            }
            Err(bad) => format!("{line}: {}", bad.problem),
        });
        Ok(())
    })
    .unwrap();
    seen
}

fn utf_16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(to_bytes).collect()
}

fn encoded(text: &str, encoding: &'static Encoding) -> Vec<u8> {
    let (bytes, _, has_unmappable) = encoding.encode(text);
    assert!(!has_unmappable);
    bytes.into_owned()
}

#[test]
fn tables_are_read_in_any_usual_encoding() {
    let text =
        "Kundin;day;Stadt\nann;2026-01-05;Köln am Rhein, schöne Grüße\nben;2026-01-06;Düsseldorf\n";
    let expected = ["2 ann Köln am Rhein, schöne Grüße", "3 ben Düsseldorf"];
    for content in [
        text.as_bytes().to_vec(),
        format!("\u{feff}{text}").into_bytes(),
        utf_16(&format!("\u{feff}{text}"), u16::to_le_bytes),
        utf_16(&format!("\u{feff}{text}"), u16::to_be_bytes),
        encoded(text, WINDOWS_1252),
        gzip(encoded(text, WINDOWS_1252)),
        text.replace('\n', "\r\n").into_bytes(),
        text.replace('\n', "\r").into_bytes(),
    ] {
        assert_eq!(orders(&content), expected, "{content:02x?}");
    }
    for (encoding, city) in [
        (WINDOWS_1250, "Łódź i Gdańsk, śnieżna żółć, książka"),
        (WINDOWS_1251, "Москва и Санкт-Петербург, хорошая погода"),
        (SHIFT_JIS, "東京都千代田区、こんにちは、カタカナ"),
    ] {
        let text = format!("Kundin;day;Stadt\nann;2026-01-05;{city}\n");
        assert_eq!(orders(&encoded(&text, encoding)), [format!("2 ann {city}")]);
    }
}

#[test]
fn utf_16_without_a_byte_order_mark_is_rejected() {
    for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        let file = test_file(utf_16("customer_id\nann\n", to_bytes));
        let error = read_customers::<ReadError>(&file.input, |_, _| Ok(())).unwrap_err();
        let expected = "UTF-16 without a byte order mark; save it as UTF-8";
        assert!(error.to_string().ends_with(expected), "{error}");
    }
}

#[test]
fn a_damaged_byte_in_a_utf_8_table_affects_only_its_line() {
    let mut content = "Kundin;day;Stadt\nann;2026-01-05;Köln\n"
        .as_bytes()
        .to_vec();
    content.extend(b"ben;2026-01-05;M\xc3\n");
    let problem = "3: not_utf8: the line is not UTF-8 text; convert the file (iconv -t UTF-8)";
    assert_eq!(orders(&content), ["2 ann Köln", problem]);
}

#[test]
fn a_document_is_utf_8_or_has_a_byte_order_mark() {
    let marked = "\u{feff}title: café";
    for content in [
        "title: café".into(),
        marked.into(),
        utf_16(marked, u16::to_le_bytes),
        utf_16(marked, u16::to_be_bytes),
    ] {
        assert_eq!(decode_text(&content).unwrap(), "title: café");
    }
    let error = decode_text(&encoded("title: café", WINDOWS_1252)).unwrap_err();
    assert!(error.to_string().ends_with("save it as UTF-8"), "{error}");
}

#[test]
fn encoding_is_detected_late_in_a_long_table() {
    let mut text = "Kundin;day;Stadt\n".to_owned();
    for n in 0..60_000 {
        text += &format!("c{n};2026-01-05;Bonn\n");
    }
    assert!(text.len() > 1024 * 1024);
    text += "ann;2026-01-05;Köln und schöne Grüße\n";
    let seen = orders(&encoded(&text, WINDOWS_1252));
    assert_eq!(seen.len(), 60_001);
    assert_eq!(seen[60_000], "60002 ann Köln und schöne Grüße");
    // After earlier non-ASCII UTF-8 text, an invalid byte is an error in its line.
    let text = text.replacen("Bonn", "Köln", 1).into_bytes();
    let mut damaged = text.clone();
    damaged.truncate(text.len() - 1);
    damaged.extend(b"\xff\n");
    assert_eq!(
        orders(&damaged)[60_000],
        "60002: not_utf8: the line is not UTF-8 text; convert the file (iconv -t UTF-8)"
    );
}

#[test]
fn quoted_line_breaks_are_kept_and_count_as_lines() {
    let text = "Kundin,day,Stadt\nann,2026-01-05,\"Bad\r\nNauheim\n\"\nben,2026-01-05,Ulm\n\"cleo,2026-01-05,Ulm\ndora,2026-01-05,Ulm\n";
    assert_eq!(
        orders(text.as_bytes()),
        [
            "2 ann Bad\r\nNauheim",
            "5 ben Ulm",
            "6: bad_columns: a quoted column is never closed on its line",
            "7 dora Ulm",
        ]
    );
}

#[test]
fn ids_in_braces_are_not_json() {
    let text = "Kundin;day;Stadt\n{62e2af55-6d92};2026-01-05;Ulm\n  {72e2};2026-01-05;Ulm\n{\"a\":1};2026-01-05;Ulm\n";
    assert_eq!(
        orders(text.as_bytes()),
        ["2 {62e2af55-6d92} Ulm", "3 {72e2} Ulm", "4 {\"a\":1} Ulm"]
    );
}

#[test]
fn row_ids_are_stable_when_rows_are_prepended() {
    let ids = |rows: &[&str]| {
        let file = test_file(format!("Kundin;day;Stadt\n{}", rows.join("\n")));
        file.read(&mapped(ORDERS).unwrap()).unwrap()
    };
    let id = |seen: &str| seen.split_once(' ').unwrap().1.to_owned();
    let (ann, ben) = ("ann;2026-01-05;Ulm", "ben;2026-01-05;Ulm");
    let before: Vec<String> = ids(&[ann, ben, ann, ann]).iter().map(|it| id(it)).collect();
    let after: Vec<String> = ids(&[ben, "new;2026-01-06;Ulm", ann, ben, ann, ann])
        .iter()
        .map(|it| id(it))
        .collect();
    assert_eq!(before[2], format!("{}-1", before[0]));
    assert_eq!(before[3], format!("{}-2", before[0]));
    assert!(
        before.iter().all(|id| after.contains(id)),
        "{before:?} {after:?}"
    );
    let distinct: std::collections::BTreeSet<&String> = after.iter().collect();
    assert_eq!(distinct.len(), after.len());
}

#[test]
fn json_can_be_single_line_multiline_or_an_array() {
    let (a, b) = (event("a"), event("b"));
    let pretty = a.replace(",\"", ",\n  \"");
    for (content, expected) in [
        (format!("{a}\n{b}\n"), ["1 a", "2 b"]),
        (format!("[{a},{b}]"), ["1 a", "1 b"]),
        (format!("[\n{a},\r\n{b}\n]\n"), ["2 a", "3 b"]),
        (format!("[{a}]\n\n[ {b} ]"), ["1 a", "3 b"]),
        (format!("[\n  {a}\n  ,{b}\n]"), ["2 a", "3 b"]),
        (format!("{pretty}\n{b}"), ["1 a", "5 b"]),
        (format!("[{pretty},{pretty}]"), ["1 a", "4 a"]),
        (
            format!(r#"{{"batch":[{a},{b}],"sentAt":"x"}}"#),
            ["1 a", "1 b"],
        ),
        (format!("{a}\r{b}\r"), ["1 a", "2 b"]),
    ] {
        for packed in [content.as_bytes().to_vec(), gzip(&content)] {
            assert_eq!(
                test_file(packed).read(&json_lines()).unwrap(),
                expected,
                "{content}"
            );
        }
        let marked = utf_16(&format!("\u{feff}{content}"), u16::to_le_bytes);
        assert_eq!(
            test_file(marked).read(&json_lines()).unwrap(),
            expected,
            "{content}"
        );
    }
}

#[test]
fn a_list_of_any_length_is_read_event_by_event() {
    let events: Vec<String> = (0..20_000).map(|n| event(&n.to_string())).collect();
    let text = format!("[{}]", events.join(","));
    assert!(text.len() > super::LINE_SIZE_BYTES_MAX);
    let seen = test_file(text).read(&json_lines()).unwrap();
    assert_eq!(seen.len(), 20_000);
    assert_eq!(seen[19_999], "1 19999");
}

#[test]
fn code_fences_around_a_customer_list_are_ignored() {
    for text in [
        "```\nann\nben\n```\n",
        "```text\r\nann\r\nben\r\n```",
        "```csv\nname,customer_id\nAnn,ann\nBen,ben\n```\n",
    ] {
        let mut seen = Vec::new();
        read_customers::<ReadError>(&test_file(text).input, |_, listed| {
            seen.push(format!("{:?}", listed.unwrap()));
            Ok(())
        })
        .unwrap();
        assert_eq!(seen, [r#"Id("ann")"#, r#"Id("ben")"#], "{text}");
    }
}

#[test]
fn lists_of_customers_are_read_like_tables() {
    let text = "Kunden,,\nname,customer_id,city\nÄnne,ann,Köln am schönen Rhein\nBen,{ben},\n,,\n";
    for content in [text.as_bytes().to_vec(), encoded(text, WINDOWS_1252)] {
        let file = test_file(content);
        let mut seen = Vec::new();
        read_customers::<ReadError>(&file.input, |line, listed| {
            if let Ok(Listed::Id(id)) = listed {
                seen.push(format!("{line} {id}"));
            }
            Ok(())
        })
        .unwrap();
        assert_eq!(seen, ["3 ann", "4 {ben}"]);
    }
    let file = test_file("id;name\n1;Ann\n2;Ben\n");
    let error = read_customers::<ReadError>(&file.input, |_, _| Ok(()))
        .unwrap_err()
        .to_string();
    assert!(error.contains("none is called `customer_id`"), "{error}");
}
