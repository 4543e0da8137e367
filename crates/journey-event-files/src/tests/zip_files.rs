//! Customer lists in ZIP archives.

use std::io::{Cursor, Write as _};

use journey_types::{IDENTIFY, Timestamp, WorkspaceId};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::{ImportOptions, InputFile, read_import_list};

const EXPORT: [(&str, &str); 5] = [
    (
        "subscribed_members_export_1.csv",
        "Email Address,OPTIN_TIME\nann@x.example,2025-03-01\nBEN@x.example,2025-09-01\n",
    ),
    (
        "export/unsubscribed_members_export_1.csv",
        "Email Address,OPTIN_TIME,UNSUB_TIME\nben@x.example,2025-03-01,2025-06-02\n\
         cem@x.example,2025-03-01,\ndee@x.example,Lee, Dee,2025-03-01,2025-06-02\n",
    ),
    (
        "cleaned_members_export_1.csv",
        "CLEAN_TIME, EMAIL_ADDRESS\n2025-06-02,eve@x.example\n",
    ),
    (
        "nonsubscribed_members_export_1.csv",
        "Email Address,OPTIN_TIME\nfay@x.example,2025-03-01\n",
    ),
    ("__MACOSX/._cleaned_members_export_1.csv", "\0\u{5}"),
];

fn zip(files: &[(&str, &str)]) -> Vec<u8> {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, text) in files {
        let options = SimpleFileOptions::default();
        writer.start_file(*name, options).unwrap();
        writer.write_all(text.as_bytes()).unwrap();
    }
    writer.finish().unwrap().into_inner()
}

fn options() -> ImportOptions {
    let as_of = Timestamp::from_unix_ms(1_800_000_000_000);
    ImportOptions {
        size_bytes_max: 1 << 20,
        ..ImportOptions::new(WorkspaceId::default_workspace(), as_of)
    }
}

/// The consent events and the errors of the rows, or the error of the archive.
fn answers(bytes: Vec<u8>, options: ImportOptions) -> Result<Vec<String>, String> {
    let read = read_import_list(&InputFile::in_memory("export.zip", bytes), options);
    let (plan, _) = read.map_err(|error| error.to_string())?;
    let answers = plan.events().filter_map(|(line, outcome)| match outcome {
        Ok(event) if event.name.as_str() == IDENTIFY => None,
        Ok(event) => Some(format!("{} {}", event.customer.customer, event.name)),
        Err(_) => Some(format!("{:?}", plan.files().locate(line))),
    });
    Ok(answers.collect())
}

#[test]
fn only_subscribers_opt_in_even_if_everyone_is_said_to() {
    let mut everyone = options();
    everyone.add_answer("consent.news.email").unwrap();
    for options in [options(), everyone] {
        let expected = [
            "email:ben@x.example unsubscribed",
            "email:cem@x.example unsubscribed",
            r#"(Some("unsubscribed_members_export_1.csv"), 4)"#,
            "email:dee@x.example unsubscribed",
            "email:eve@x.example unsubscribed",
            "email:eve@x.example message_bounced",
            "email:ann@x.example consent",
        ];
        assert_eq!(answers(zip(&EXPORT), options).unwrap(), expected);
    }
}

#[test]
fn an_archive_can_hold_any_single_list() {
    let bytes = zip(&[("list.csv", "id,consent.news\nann,yes"), ("README", "Hi")]);
    assert_eq!(answers(bytes, options()).unwrap(), ["ann consent"]);
}

#[test]
fn an_archive_that_cannot_be_read_completely_is_rejected() {
    let half = format!("Email Address\n{}", "ann@x.example\n".repeat(40_000));
    let large = [("subscribed.csv", &*half), ("cleaned.csv", &*half)];
    for (bytes, expected) in [
        (zip(&large), "larger than 1 MiB"),
        (zip(&EXPORT)[..200].to_vec(), "incomplete or damaged"),
        (zip(&[("xl/workbook.xml", "")]), "save the list as CSV"),
        (zip(&[EXPORT[0], ("unsubscribed.xlsx", "")]), "not a CSV"),
        (zip(&[EXPORT[0], ("orders.csv", "id\n1")]), "orders.csv is"),
    ] {
        let error = answers(bytes, options()).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}
