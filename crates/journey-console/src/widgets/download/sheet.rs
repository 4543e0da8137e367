//! A spreadsheet (`.xlsx`, ECMA-376) of one table. Text cells stay text in every program, and never
//! become a formula, a date or a rounded number.
//!
//! The file is five small XML parts in a ZIP archive. Libraries that write all of the format take longer to build
//! than the rest of the console.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::archive::Archive;
use crate::shell::limits::{CELL_CHARACTERS_MAX, SHEET_COLUMNS_MAX};

/// The value of a cell.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Cell {
    /// Shown unchanged.
    Text(String),
    /// A number to calculate with.
    Count(u64),
}

impl<T: Into<String>> From<T> for Cell {
    fn from(text: T) -> Self {
        Self::Text(text.into())
    }
}

impl Cell {
    fn size_bytes(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::Count(_) => size_of::<u64>(),
        }
    }
}

/// A table whose columns are added as rows introduce them.
#[derive(Debug, Default)]
pub(super) struct Sheet {
    heads: Vec<String>,
    columns: BTreeMap<String, usize>,
    rows: Vec<Vec<Option<Cell>>>,
}

/// The column that collects all cells beyond the column limit.
const OTHERS: &str = "others";

impl Sheet {
    /// Adds a row: cells with the headings of their columns. Returns its size in bytes.
    pub(super) fn push(&mut self, cells: Vec<(String, Cell)>) -> usize {
        let mut row = Vec::with_capacity(self.heads.len());
        let mut others = String::new();
        let mut size_bytes = 0;
        for (head, cell) in cells {
            size_bytes += cell.size_bytes();
            match (self.column(&head), cell) {
                (Some(column), cell) => put(&mut row, column, cell),
                (None, Cell::Text(text)) => others.push_str(&format!("{head}: {text}\n")),
                (None, Cell::Count(n)) => others.push_str(&format!("{head}: {n}\n")),
            }
        }
        if !others.is_empty() {
            put(&mut row, SHEET_COLUMNS_MAX, others.into());
        }
        self.rows.push(row);
        size_bytes
    }

    fn column(&mut self, head: &str) -> Option<usize> {
        let known = self.columns.get(head).copied();
        if known.is_some() || self.heads.len() == SHEET_COLUMNS_MAX {
            return known;
        }
        let column = self.heads.len();
        self.heads.push(head.to_owned());
        self.columns.insert(head.to_owned(), column);
        Some(column)
    }

    /// The `.xlsx` file.
    pub(super) fn into_bytes(self) -> Vec<u8> {
        let mut archive = Archive::default();
        for (name, text) in PARTS {
            archive.add(name, text);
        }
        archive.add("xl/worksheets/sheet1.xml", &self.xml());
        archive.into_bytes()
    }

    /// The table as CSV (RFC 4180). Excel needs the byte order mark to read it as UTF-8.
    pub(super) fn csv(&self) -> String {
        let heads = self.head_row();
        let mut text = String::from('\u{feff}');
        for row in [&heads].into_iter().chain(&self.rows) {
            let cells = (0..heads.len()).map(|idx| row.get(idx).and_then(Option::as_ref));
            let cells: Vec<_> = cells
                .map(|it| it.map(csv_field).unwrap_or_default())
                .collect();
            text.push_str(&cells.join(","));
            text.push_str("\r\n");
        }
        text
    }

    fn head_row(&self) -> Vec<Option<Cell>> {
        let mut heads: Vec<_> = self.heads.iter().map(|head| Some(head.into())).collect();
        if self.rows.iter().any(|row| row.len() > heads.len()) {
            heads.push(Some(OTHERS.into()));
        }
        heads
    }

    fn xml(&self) -> String {
        let mut xml = String::from(BEGINNING);
        write_row(&mut xml, HEAD_STYLE, &self.head_row());
        for row in &self.rows {
            write_row(&mut xml, TEXT_STYLE, row);
        }
        xml.push_str(END);
        xml
    }
}

/// Indexes of the cell styles.
const HEAD_STYLE: u8 = 1;
const TEXT_STYLE: u8 = 2;

/// The parts that are the same in every file. The format `@` keeps a cell as text after an edit.
const PARTS: [(&str, &str); 5] = [
    (
        "[Content_Types].xml",
        include_str!("sheet/content_types.xml"),
    ),
    ("_rels/.rels", include_str!("sheet/rels.xml")),
    ("xl/workbook.xml", include_str!("sheet/workbook.xml")),
    (
        "xl/_rels/workbook.xml.rels",
        include_str!("sheet/workbook_rels.xml"),
    ),
    ("xl/styles.xml", include_str!("sheet/styles.xml")),
];

/// Freezes the header row.
const BEGINNING: &str = r#"<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
<worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetViews><sheetView workbookViewId="0"><pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/></sheetView></sheetViews><sheetFormatPr defaultRowHeight="15"/><cols><col min="1" max="16384" width="24" customWidth="1"/></cols><sheetData>"#;
/// Disables the warning about numbers that are stored as text, such as `007`.
const END: &str = r#"</sheetData><ignoredErrors><ignoredError sqref="A1:XFD1048576" numberStoredAsText="1"/></ignoredErrors></worksheet>"#;

/// An apostrophe keeps a spreadsheet from running a customer's text as a formula.
fn csv_field(cell: &Cell) -> String {
    match cell {
        Cell::Count(n) => n.to_string(),
        Cell::Text(text) => {
            let is_formula = text.trim_start().starts_with(['=', '+', '-', '@']);
            let guard = if is_formula { "'" } else { "" };
            format!("\"{guard}{}\"", text.replace('"', "\"\""))
        }
    }
}

fn put(row: &mut Vec<Option<Cell>>, column: usize, cell: Cell) {
    row.resize(row.len().max(column + 1), None);
    row[column] = Some(cell);
}

fn write_row(xml: &mut String, style: u8, cells: &[Option<Cell>]) {
    xml.push_str("<row>");
    for cell in cells {
        match cell {
            None => xml.push_str("<c/>"),
            Some(Cell::Count(n)) => {
                write!(xml, "<c><v>{n}</v></c>").expect("a text takes all that is written to it");
            }
            Some(Cell::Text(text)) => {
                write!(
                    xml,
                    r#"<c s="{style}" t="inlineStr"><is><t xml:space="preserve">"#
                )
                .expect("a text takes all that is written to it");
                write_text(xml, text);
                xml.push_str("</t></is></c>");
            }
        }
    }
    xml.push_str("</row>");
}

/// Escapes a text. XML has no control characters: the format writes them
/// as `_x0007_`, and the `_` of a text in that form as `_x005F_`.
fn write_text(xml: &mut String, text: &str) {
    let end = text.char_indices().nth(CELL_CHARACTERS_MAX);
    let text = end.map_or(text, |(end, _)| &text[..end]);
    for (at, c) in text.char_indices() {
        match c {
            '&' => xml.push_str("&amp;"),
            '<' => xml.push_str("&lt;"),
            '>' => xml.push_str("&gt;"),
            '_' if is_escape(&text[at..]) => xml.push_str("_x005F_"),
            '\t' | '\n' => xml.push(c),
            '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => {
                write!(xml, "_x{:04X}_", u32::from(c))
                    .expect("a text takes all that is written to it");
            }
            _ => xml.push(c),
        }
    }
}

fn is_escape(text: &str) -> bool {
    let mut bytes = text.bytes();
    let mut next = || bytes.next().unwrap_or_default();
    next() == b'_'
        && next() == b'x'
        && [next(), next(), next(), next()]
            .iter()
            .all(u8::is_ascii_hexdigit)
        && next() == b'_'
}
