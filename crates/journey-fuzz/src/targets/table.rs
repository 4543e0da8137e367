//! Delimited text: tables of events by a map, and lists of customers.

use std::sync::Arc;

use journey_event_files::{CustomerListReader, MapReader, RowPlace};
use journey_model::{Catalog, LineDefaults, LineProblem, MapDocument, RowEnd, Source, check};
use journey_types::{CatalogRevision, Timestamp, WorkspaceId};

use crate::target::{Target, outcome_of, shape_of};

/// A table, read by each of a few maps.
#[derive(Debug)]
pub(crate) struct Table {
    maps: Vec<Arc<MapDocument>>,
}

const MAPS: [&str; 3] = [
    "map: named\nformat: { delimiter: \",\", header: true }\ncustomer_id: { column: customer }\noccurred_at: { column: at }\nname: { column: name }\nid: \"{row}\"\nproperties: { value: { column: value, type: double }, n: { column: n, type: int } }\n",
    "map: numbered\nformat: { delimiter: whitespace, header: false }\ncustomer_id: { column: 1 }\noccurred_at: { column: 2, format: \"%Y%m%d\", zone: UTC }\nname: purchase\nid: \"{1}-{line}\"\nproperties: { value: { column: 3, type: double } }\n",
    "map: semicolons\nformat: { delimiter: \";\", header: true }\ncustomer_id: { column: customer }\noccurred_at: { column: at, zone: Europe/Berlin }\nname: purchase\nid: \"{row}\"\nproperties: { value: { column: value, type: double }, paid: { column: paid, type: time } }\n",
];
const SEEDS: &[&str] = &[
    "customer,at,name,value,n\nann,2026-01-05T09:00:00Z,bought,1.5,2\n\"ben\",2026-01-05 10:00,\"a, \"\"b\"\"\nc\",3,\r\n",
    "00001 19970101 1 11.77\n00002 19970112 5 77.00\n",
    "sep=;\r\ncustomer;at;value;paid\r\nann;05.01.2026;1.234,50 €;46027\r\n;;;\r\nTotal;;1.234,50;\r\n",
    "customer_id\nann\nben\n",
    "Report of January\n\nname,customer_id\nx,ann\n",
];
const DICTIONARY: &[&str] = &[
    "\"",
    "\"\"",
    ",",
    ";",
    "\t",
    "|",
    "\n",
    "\r\n",
    "\r",
    " ",
    "customer",
    "customer_id",
    "at",
    "value",
    "sep=",
    "1.234,50",
    "1,234.50",
    "-0",
    "€",
    "%",
    "1e400",
    "(5)",
    "46027",
    "05.01.2026",
    "01/05/2026 9:00 PM",
    "2026-02-30",
    "9999-12-31T23:59:60Z",
    "\u{feff}",
    "\u{a0}",
    "Total",
];

impl Table {
    pub(crate) fn new() -> Self {
        let read = |text: &&str| {
            let report = check(&[Source::new("map.yaml", *text)], &Catalog::default());
            assert!(report.is_publishable(), "{}", report.render());
            let documents = report.documents.into_iter();
            let documents: Vec<_> = documents.map(|document| document.published(1)).collect();
            let catalog = Catalog::build(CatalogRevision::new(1), &documents);
            let catalog = catalog.expect("it was checked");
            let mut maps = catalog.maps.values().cloned();
            maps.next().expect("each has a map")
        };
        Self {
            maps: MAPS.iter().map(read).collect(),
        }
    }
}

impl Target for Table {
    fn name(&self) -> &'static str {
        "table"
    }

    fn about(&self) -> &'static str {
        "delimited text, through maps and as lists of customers"
    }

    fn seeds(&self) -> Vec<Vec<u8>> {
        SEEDS.iter().map(|text| text.as_bytes().to_vec()).collect()
    }

    fn dictionary(&self) -> &'static [&'static str] {
        DICTIONARY
    }

    fn run(&self, input: &[u8]) -> u64 {
        let text = String::from_utf8_lossy(input);
        let mut outcomes = vec![read_list(&text)];
        for map in &self.maps {
            let workspace = WorkspaceId::new("default").expect("a valid name");
            let mut reader = MapReader::new(Arc::clone(map), LineDefaults::of(workspace));
            reader.look_at(&text, 1);
            let rows = rows(&text, |text| reader.row_end(text));
            let read = rows.into_iter().map(|(line, row)| {
                let hash = reader.row_hash(line, row);
                assert_eq!(hash, reader.row_hash(line, row), "a row has two hashes");
                let place = RowPlace {
                    line,
                    n_equal_before: 0,
                };
                match reader.read_row(place, row) {
                    Ok(None) => 0,
                    Ok(Some(event)) => {
                        let received_at = Timestamp::from_unix_ms(1_772_359_200_000);
                        outcome_of(&(event.validate(received_at).is_ok(), event.properties.len()))
                    }
                    Err(problem) => refused(&problem),
                }
            });
            outcomes.push(outcome_of(&read.take(8).collect::<Vec<u64>>()));
        }
        outcome_of(&outcomes)
    }
}

fn read_list(text: &str) -> u64 {
    let mut reader = CustomerListReader::default();
    if let Err(problem) = reader.look_at(text, 1) {
        return refused(&problem);
    }
    let rows = rows(text, |text| reader.row_end(text));
    let read = rows
        .into_iter()
        .map(|(line, row)| match reader.read_row(line, row) {
            Ok(id) => outcome_of(&id.is_some()),
            Err(problem) => refused(&problem),
        });
    outcome_of(&read.take(8).collect::<Vec<u64>>())
}

/// The rows with the line at which each begins; one that never ends is the rest.
fn rows(text: &str, row_end: impl Fn(&str) -> RowEnd) -> Vec<(u64, &str)> {
    let (mut rows, mut rest, mut line) = (Vec::new(), text, 1);
    while !rest.is_empty() {
        let n_bytes = match row_end(rest) {
            RowEnd::At(n_bytes) => n_bytes,
            RowEnd::Beyond => rest.len(),
        };
        assert!(n_bytes > 0, "a row without an end");
        let (row, behind) = rest.split_at(n_bytes);
        rows.push((line, row));
        line += journey_model::n_line_ends(row.as_bytes());
        rest = behind;
    }
    rows
}

fn refused(problem: &LineProblem) -> u64 {
    assert!(!problem.message.is_empty(), "a refusal without a reason");
    outcome_of(&(problem.reason, shape_of(&problem.message)))
}
