//! Exported files, and the escaping of user input in them.

use std::io::Read as _;

use flate2::read::DeflateDecoder;
use serde::Serialize;

use super::{Cell, Download, Row, Rows, disposition};
use crate::shell::limits::{DOWNLOAD_ROWS_MAX, SHEET_COLUMNS_MAX};

#[derive(Serialize)]
struct Typed(Vec<String>);

impl Row for Typed {
    fn cells(&self) -> Vec<(String, Cell)> {
        let cells = self.0.iter().enumerate();
        cells
            .map(|(idx, text)| (format!("h{idx}"), text.into()))
            .collect()
    }
}

/// The sheet inside a file, located by the archive's headers.
fn sheet(texts: &[&str]) -> String {
    let mut download = Download::new("xlsx");
    assert!(download.push(&Typed(
        texts.iter().map(|text| (*text).to_owned()).collect()
    )));
    let Rows::Sheet(sheet) = download.rows else {
        panic!("a spreadsheet is the default");
    };
    let bytes = sheet.into_bytes();
    let name = b"xl/worksheets/sheet1.xml";
    let found = bytes.windows(name.len()).position(|window| window == name);
    let mut xml = String::new();
    let packed = &bytes[found.unwrap() + name.len()..];
    DeflateDecoder::new(packed)
        .read_to_string(&mut xml)
        .unwrap();
    xml
}

#[test]
fn user_input_stays_text_in_a_spreadsheet() {
    for typed in [
        "=1+1",
        "007",
        "12345678901234567890",
        "+49 30 1",
        "@SUM(A1)",
        "-1",
        " a  b ",
    ] {
        let cell =
            format!(r#"<c s="2" t="inlineStr"><is><t xml:space="preserve">{typed}</t></is></c>"#);
        assert!(sheet(&[typed]).contains(&cell), "{typed}");
    }
    let xml = sheet(&["<script>&amp;", "a_x0041_b", "\u{7}\r\u{ffff}", "ä🦊\n"]);
    for written in [
        ">&lt;script&gt;&amp;amp;<",
        ">a_x005F_x0041_b<",
        ">_x0007__x000D__xFFFF_<",
        ">ä🦊\n<",
    ] {
        assert!(xml.contains(written), "{written} in {xml}");
    }
    assert!(!xml.contains("<f>"));
}

#[test]
fn columns_beyond_the_limit_share_one_column() {
    let texts: Vec<String> = (0..SHEET_COLUMNS_MAX + 2)
        .map(|n| format!("t{n}"))
        .collect();
    let xml = sheet(&texts.iter().map(String::as_str).collect::<Vec<_>>());
    assert!(xml.contains(">others<"));
    assert!(xml.contains(">h200: t200\nh201: t201\n<"));
}

#[test]
fn a_truncated_file_is_marked() {
    let mut download = Download::new("jsonl").named("vip");
    let row = Typed(vec!["=1+1".to_owned()]);
    for _ in 0..DOWNLOAD_ROWS_MAX {
        assert!(download.push(&row));
    }
    let whole = download.into_response();
    assert!(!format!("{:?}", whole.headers()).contains("first"));
    let mut download = Download::new("jsonl").named("vip");
    while download.push(&row) {}
    let cut = download.into_response();
    assert!(format!("{:?}", cut.headers()).contains("vip (first 50000).jsonl"));
}

#[test]
fn file_names_are_sanitized() {
    assert_eq!(
        disposition("timeline of Zoë\r\nX: \"1\"/..\\", "xlsx"),
        "attachment; filename=\"timeline of Zo___X_ _1__.._.xlsx\"; \
         filename*=UTF-8''timeline%20of%20Zo%C3%AB__X_%20_1__.._.xlsx"
    );
    assert_eq!(
        disposition("a%2Fb\u{202e}c", "csv"),
        "attachment; filename=\"a_2Fb_c.csv\"; filename*=UTF-8''a_2Fb_c.csv"
    );
    let long = disposition(&"🦊".repeat(500), "xlsx");
    assert!(long.len() < 800 && long.ends_with("%A6%8A.xlsx"));
}

#[test]
fn a_long_file_name_keeps_its_truncation_mark() {
    let name = "Customers at wait_for_purchase of abandoned_cart_reminder";
    let mut download = Download::new("jsonl").named(name);
    let row = Typed(Vec::new());
    while download.push(&row) {}
    let headers = format!("{:?}", download.into_response().headers());
    assert!(headers.contains(" (first 50000).jsonl"), "{headers}");
}

#[test]
fn csv_has_full_rows_and_no_formulas() {
    let mut download = Download::new("csv");
    for row in [&["=1+1"][..], &["a \"b\",\nc", "Zoë"]] {
        assert!(download.push(&Typed(row.iter().map(|it| (*it).to_owned()).collect())));
    }
    let Rows::Csv(sheet) = download.rows else {
        panic!("CSV was requested");
    };
    let expected = "\u{feff}\"h0\",\"h1\"\r\n\"'=1+1\",\r\n\"a \"\"b\"\",\nc\",\"Zoë\"\r\n";
    assert_eq!(sheet.csv(), expected);
}
