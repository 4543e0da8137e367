//! Tests one table in the export formats of many programs.

use journey_model::map::n_line_ends;

use super::{RowEnd, RowPlace, Value, compact, reader};
use crate::table::CustomerListReader;

const ORDERS: &str = r#"
map: orders
format: { delimiter: ",", header: true }
customer_id: { column: customer }
occurred_at: { column: day }
name: ordered
id: "{order}"
properties: { total: { column: total, type: double }, n: { column: n, type: int } }
"#;

/// The events and row errors of a file.
fn read_whole(map: &str, text: &str) -> Vec<String> {
    let mut reader = reader(map);
    reader.look_at(text, 1);
    let (mut rest, mut line, mut seen) = (text, 1, Vec::new());
    while !rest.is_empty() {
        let end = match reader.row_end(rest) {
            RowEnd::At(end) => end,
            RowEnd::Beyond => rest.len(),
        };
        let (row, after) = rest.split_at(end);
        let place = RowPlace {
            line,
            n_equal_before: 0,
        };
        match reader.read_row(place, row) {
            Ok(None) => {}
            Ok(Some(event)) => {
                let properties = Value::Map(event.properties.clone());
                let customer = &event.customer.customer;
                seen.push(format!(
                    "{customer} {} {} {properties}",
                    event.id, event.occurred_at
                ));
            }
            Err(problem) => seen.push(format!("{line}: {problem}")),
        }
        line += n_line_ends(row.as_bytes());
        rest = after;
    }
    seen
}

#[test]
fn one_table_in_many_spellings_gives_the_same_events() {
    let expected = [
        r#"ann o1 2026-01-05T00:00:00Z {"n":1,"total":1234.5}"#,
        r#"ben o2 2026-01-13T00:00:00Z {"n":2500,"total":1.234}"#,
    ];
    for text in [
        "order,customer,day,total,n\no1,ann,2026-01-05,1234.5,1\no2,ben,2026-01-13,1.234,2500\n",
        // Any line ending, with or without a final one.
        "order,customer,day,total,n\r\no1,ann,2026-01-05,1234.5,1\r\no2,ben,2026-01-13,1.234,2500",
        "order,customer,day,total,n\ro1,ann,2026-01-05,1234.5,1\ro2,ben,2026-01-13,1.234,2500\r",
        // Excel in Germany.
        "order;customer;day;total;n\no1;ann;05.01.2026;1234,5;1\no2;ben;13.01.2026;1,234;2.500\n",
        "sep=;\nOrder;CUSTOMER;Day;Total;N\no1;ann;05.01.2026;1.234,50 €;1\no2;ben;13.01.2026;1,234;2.500\n",
        // Excel in the United States, with a title above and a sum below.
        "Orders of January,,,,\n,,,,\norder,customer,day,total,n\no1,ann,1/5/2026,\"$1,234.50\",1\no2,ben,1/13/2026,$1.234,\"2,500\"\n,,,,\nTotal,,,\"$1,235.73\",\"2,501\"\n",
        // Great Britain, and a spreadsheet with unformatted dates.
        "order\tcustomer\tday\ttotal\tn\no1\tann\t05/01/2026\t£1,234.50\t1\no2\tben\t13/01/2026\t£1.234\t2,500\n",
        "order|customer|day|total|n\no1|ann|46027|1234.5|1\no2|ben|46035|1.234|2500\n",
        // Switzerland and France.
        "order;customer;day;total;n\no1;ann;05.01.2026;CHF 1'234.50;1\no2;ben;13.01.2026;1.234;2'500\n",
        "order;customer;day;total;n\no1;ann;2026-01-05;1\u{202f}234,50 €;1\no2;ben;2026-01-13;1,234 €;2\u{a0}500\n",
        // Reordered columns, padded values and an extra column.
        "n ; total;day;note;customer;order\n1;1234.5;2026-01-05;\"a\nb; \"\"c\"\"\";ann ;o1\n2500;1.234;2026-01-13;; ben;o2\n",
    ] {
        assert_eq!(read_whole(ORDERS, text), expected, "{text}");
    }
}

#[test]
fn an_ambiguous_number_or_date_is_rejected_with_a_remedy() {
    let head = "order,customer,day,total,n\n";
    let one = |day: &str, total: &str| {
        read_whole(ORDERS, &format!("{head}o1,ann,{day},\"{total}\",1\n")).remove(0)
    };
    assert_eq!(
        one("2026-01-05", "1,234"),
        "2: bad_property: property `total` `1,234`: it may be 1.234 or 1234; set the decimal separator in the map's `format`: `decimal: \",\"` or `decimal: \".\"`"
    );
    assert_eq!(
        one("01/02/2026", "1"),
        "2: bad_time: occurred_at `01/02/2026`: the order of day and month is ambiguous; give a `format` such as `%d/%m/%Y` or `%m/%d/%Y`"
    );
    // A date that is the same in both orders, and an unambiguous number.
    assert_eq!(
        one("02/02/2026", "12,5"),
        r#"ann o1 2026-02-02T00:00:00Z {"n":1,"total":12.5}"#
    );
    for (decimal, expected) in [(",", "1.234"), (".", "1234.0")] {
        let declared = format!("header: true, decimal: \"{decimal}\"");
        let map = ORDERS.replace("header: true", &declared);
        let text = format!("{head}o1,ann,2026-01-05,\"1,234\",1\n");
        let expected = format!(r#"ann o1 2026-01-05T00:00:00Z {{"n":1,"total":{expected}}}"#);
        assert_eq!(read_whole(&map, &text), [expected]);
    }
}

#[test]
fn a_point_that_may_separate_thousands_is_rejected_unless_the_map_decides() {
    let read = |map: &str, row: &str, delimiter: &str| {
        let text = format!("order;customer;day;total;n\no1;ann;2026-01-05;{row}\n");
        read_whole(map, &text.replace(';', delimiter)).remove(0)
    };
    for (row, delimiter) in [
        ("1.234;1", ";"),
        ("-12.500;1", ";"),
        ("1;1.000", ";"),
        ("1.234 €;1", "\t"),
        ("1.234;2.500", "\t"),
    ] {
        let problem = read(ORDERS, row, delimiter);
        assert!(problem.contains("`decimal: \",\"`"), "{row}: {problem}");
    }
    assert!(read(ORDERS, "1.234;1", ",").ends_with("\"total\":1.234}"));
    for (decimal, total) in [(",", "1234.0"), (".", "1.234")] {
        let declared = format!("header: true, decimal: \"{decimal}\"");
        let event = read(&ORDERS.replace("header: true", &declared), "1.234;1", ";");
        assert!(event.ends_with(&format!("\"total\":{total}}}")), "{event}");
    }
}

#[test]
fn numbers_are_read_as_their_column_writes_them() {
    for (column, expected) in [
        (&["0,5", "1.234"][..], &["0.5", "1234.0"][..]),
        (&["0.5", "1,234"], &["0.5", "1234.0"]),
        (&["0.5", "1.234"], &["0.5", "1.234"]),
        (&["0.123"], &["0.123"]),
        (&["1234.567"], &["1234.567"]),
        (&["1.234.567", "1.234"], &["1234567.0", "1234.0"]),
        (&["12,34,567.8"], &["1234567.8"]),
        (
            &["-5", "5-", "(5)", "\u{2212}5", "-€5", "€ -5"],
            &["-5.0"; 6],
        ),
        (&["1e3", "1,5E+03"], &["1000.0", "1500.0"]),
        (&["12 EUR", "12.5 zł", "R$ 3"], &["12.0", "12.5", "3.0"]),
    ] {
        let rows = (1..).zip(column);
        let rows = rows.map(|(n, text)| format!("o{n};ann;2026-01-05;{text};1\n"));
        let text = format!("order;customer;day;total;n\n{}", rows.collect::<String>());
        let seen = read_whole(ORDERS, &text);
        let totals = seen.iter().map(|line| {
            let total = line.split_once("\"total\":").map(|(_, rest)| rest);
            total.unwrap_or(line).trim_end_matches('}')
        });
        assert_eq!(totals.collect::<Vec<_>>(), expected, "{column:?}");
    }
    for wrong in ["much", "12 kg", "5%", "1 23", "1.2.3,4", "--5", "€"] {
        let text = format!("order;customer;day;total;n\no1;ann;2026-01-05;{wrong};1\n");
        assert!(
            read_whole(ORDERS, &text)[0].starts_with("2: bad_property"),
            "{wrong}"
        );
    }
}

#[test]
fn times_are_read_as_people_write_them() {
    for (text, expected) in [
        ("2026-01-05 14:30", "2026-01-05T13:30:00Z"),
        ("2026-01-05 14:30:15.250", "2026-01-05T13:30:15.25Z"),
        ("2026/01/05", "2026-01-04T23:00:00Z"),
        ("05.01.2026 14:30", "2026-01-05T13:30:00Z"),
        ("5.1.26 9:05", "2026-01-05T08:05:00Z"),
        ("1/15/2026 2:30 PM", "2026-01-15T13:30:00Z"),
        ("15/1/2026 2:30:10 p.m.", "2026-01-15T13:30:10Z"),
        ("46027.604166666664", "2026-01-05T13:30:00Z"),
        ("46027,604166666664", "2026-01-05T13:30:00Z"),
        ("2026-01-05 14:30:00 UTC", "2026-01-05T14:30:00Z"),
        ("2026-01-05 14:30:00+02", "2026-01-05T12:30:00Z"),
        ("2026-01-05T14:30:00Z", "2026-01-05T14:30:00Z"),
    ] {
        let map = ORDERS.replace("{ column: day }", "{ column: day, zone: Europe/Berlin }");
        let seen = read_whole(
            &map,
            &format!("order;customer;day;total;n\no1;ann;{text};;\n"),
        );
        assert_eq!(seen, [format!("ann o1 {expected} {{}}")], "{text}");
    }
    for wrong in [
        "soon",
        "32.01.2026",
        "2026-13-01",
        "12345",
        "1/2",
        "2026-01-05 25:00",
    ] {
        let seen = read_whole(
            ORDERS,
            &format!("order;customer;day;total;n\no1;ann;{wrong};;\n"),
        );
        assert!(seen[0].starts_with("2: bad_time"), "{wrong}: {seen:?}");
    }
}

#[test]
fn a_quote_that_never_closes_costs_one_row() {
    let text = "order,customer,day,total,n\n\"o1,ann,2026-01-05,1,1\no2,ben,2026-01-05,1,1\n";
    let seen = read_whole(ORDERS, text);
    // The text ends inside the quotes. A file reader then takes only the first line as the row.
    assert_eq!(seen.len(), 1, "{seen:?}");
    let text = text.replace("o2,ben", "\"o2\",ben");
    let seen = read_whole(ORDERS, &text);
    assert_eq!(
        seen,
        [
            "2: bad_columns: a quoted column is never closed on its line",
            r#"ben o2 2026-01-05T00:00:00Z {"n":1,"total":1.0}"#
        ]
    );
}

#[test]
fn ids_that_a_spreadsheet_rounded_are_rejected() {
    let text = "order,customer,day,total,n\no1,1.79529E+18,2026-01-05,1,1\n";
    assert_eq!(
        read_whole(ORDERS, text),
        [
            "2: rounded_id: customer_id `1.79529E+18` was a number that the spreadsheet has rounded: its last digits are lost; export the column as text"
        ]
    );
}

#[test]
fn a_row_id_is_derived_from_its_content() {
    let map = ORDERS.replace("\"{order}\"", "\"r-{row}\"");
    let id = |text: &str, n_equal_before: u64| {
        let mut reader = reader(&map);
        reader.look_at(text, 1);
        assert!(reader.counts_rows());
        let line = text.lines().count() as u64;
        let row = text.lines().last().unwrap();
        let place = RowPlace {
            line,
            n_equal_before,
        };
        assert_eq!(reader.row_hash(1, text.lines().next().unwrap()), None);
        assert!(reader.row_hash(line, row).is_some());
        let event = reader.read_row(place, row).unwrap().unwrap();
        compact(&event).split(' ').nth(1).unwrap().to_owned()
    };
    let head = "order,customer,day,total,n";
    let row = "o1,ann,2026-01-05,1,1";
    let first = id(&format!("{head}\n{row}"), 0);
    assert_eq!(first.len(), "r-".len() + 16);
    // The id does not depend on other rows or on formatting.
    assert_eq!(
        id(&format!("{head}\no0,ben,2026-01-04,1,1\n{row}"), 0),
        first
    );
    assert_eq!(
        id(&format!("{head}\n\"o1\", ann,2026-01-05,1,1,,"), 0),
        first
    );
    assert_eq!(
        id(
            &format!("{}\n{}", head.replace(',', ";"), row.replace(',', ";")),
            0
        ),
        first
    );
    assert_eq!(id(&format!("{head}\n{row}"), 2), format!("{first}-2"));
    assert_ne!(id(&format!("{head}\no1,ann,2026-01-05,11,"), 0), first);
    // A column named `row` takes precedence.
    let mut named = reader(&map);
    named.look_at("row,order,customer,day,total,n\n", 1);
    assert!(!named.counts_rows());
}

#[test]
fn lists_of_customers_are_ids_or_a_table() {
    let read = |text: &str| {
        let mut reader = CustomerListReader::default();
        if let Err(problem) = reader.look_at(text, 1) {
            return vec![problem.to_string()];
        }
        let rows = (1..).zip(text.lines());
        rows.filter_map(|(line, row)| match reader.read_row(line, row) {
            Ok(customer) => customer,
            Err(problem) => Some(format!("{line}: {problem}")),
        })
        .collect()
    };
    for text in [
        "ann\n\n  ben  \n",
        "customer_id\nann\nben\n",
        "\"customer_id\"\n\"ann\"\n\"ben\"",
        "\"ann\"\n\"ben\"",
        "name;Customer ID;city\nAnn;ann;Ulm\n;;\nBen;ben;\n",
        "Customers,,\nsince,customer_id,\n2025,ann,\n2026,ben,\n",
        "sep=\t\ncustomer_id\tx\nann\t1\nben\t2\n",
    ] {
        assert_eq!(read(text), ["ann", "ben"], "{text}");
    }
    assert_eq!(read("doe, ann\n"), ["doe, ann"]);
    assert_eq!(
        read("id;name\n1;ann\n"),
        [
            "bad_header: the list has several columns, and none is called `customer_id`; give that name to the column with the ids"
        ]
    );
    assert_eq!(
        read("customer_id,name\n,Ann\n"),
        ["2: no_customer: the row has no `customer_id`"]
    );
    assert!(read("1.79529E+18\n")[0].starts_with("1: rounded_id: "));
}
