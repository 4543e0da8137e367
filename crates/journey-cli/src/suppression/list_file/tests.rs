//! Lists as providers and spreadsheets save them.

use journey_event_files::InputFile;

use super::{read, values};

/// One line for each entry, warning and error.
fn check(bytes: impl Into<Vec<u8>>) -> Vec<String> {
    check_file("suppressions.csv", bytes.into())
}

fn check_file(name: &str, bytes: Vec<u8>) -> Vec<String> {
    let list = read(&InputFile::in_memory(name, bytes), None).unwrap();
    let entries = list.entries.into_iter().map(|it| {
        let reason = it.reason_with(None).map(|it| format!("{it:?}"));
        let since = it.since.map(|it| it.to_string());
        let values = [Some(it.address), it.channel, reason, since];
        let values: Vec<String> = values.into_iter().flatten().collect();
        (it.line, values.join(" "))
    });
    let lines = entries.chain(list.warnings).chain(list.errors);
    lines
        .map(|(line, text)| format!("{line}: {text}"))
        .collect()
}

#[test]
fn a_plain_list_has_one_address_per_line() {
    let text =
        "# do not contact\r\na@x.example,,\r\n\r\n\"+1 415 555 0123\"\r\nLee, Ann <b@x.example>";
    let expected = [
        "2: a@x.example",
        "4: +1 415 555 0123",
        "5: Lee, Ann <b@x.example>",
    ];
    assert_eq!(check(text), expected);
    assert_eq!(check("E-Mail\na@x.example\n"), ["2: a@x.example"]);
}

#[test]
fn addresses_above_a_header_are_not_skipped() {
    let expected = ["1: a@x.example", "2: email", "3: b@x.example"];
    assert_eq!(check("a@x.example\nemail\nb@x.example\n"), expected);
}

#[test]
fn a_table_needs_no_header() {
    let warning = "warning: the file has no header, so only the addresses and reasons are imported";
    let text = "a@x.example,email,2026-01-05\n+14155550123,sms,\nb@x.example,c@x.example\n";
    let expected = [
        "1: a@x.example",
        "2: +14155550123",
        // The node rejects this line, so that no address is dropped unnoticed.
        "3: b@x.example,c@x.example",
        &format!("1: {warning}"),
    ];
    assert_eq!(check(text), expected);
    let text = "sep=;\n4711;\"Lee; Ann\";a@x.example\n4712;Ben;b@x.example\n";
    assert_eq!(
        check(text),
        ["2: a@x.example", "3: b@x.example", &format!("2: {warning}")]
    );
}

#[test]
fn an_address_in_a_title_is_not_imported() {
    let text = "Exported by,me@x.example\nname,email\nAnn,a@x.example\n";
    assert_eq!(check(text), ["3: a@x.example"]);
}

#[test]
fn a_list_of_tokens_is_not_split() {
    assert_eq!(
        check("dGhl:APA91|b\r\"x7\"\r"),
        ["1: dGhl:APA91|b", "2: x7"]
    );
}

#[test]
fn a_table_is_read_in_any_encoding_and_with_any_delimiter() {
    let text = "Export\n\nNote;Email Address;Reason;Channel\n\"two\nlines; \"\"ü\"\"\";a@bü.example;HardBounce;email\n;;;\n;b@x.example;Spam Complaint";
    let expected = ["4: a@bü.example email Bounced", "7: b@x.example Complained"];
    let utf_16 = format!("\u{feff}{}", text.replace(';', "\t"));
    let utf_16: Vec<u8> = utf_16.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(check(text), expected);
    assert_eq!(check(utf_16), expected);
    let latin_1: Vec<u8> = text
        .chars()
        .map(|letter| u8::try_from(letter).unwrap())
        .collect();
    assert_eq!(check(latin_1), expected);
}

#[test]
fn an_unreadable_reason_or_time_does_not_lose_the_address() {
    let lines =
        check("email,reason,created\na@x.example,\"550 no,01/02/2026\nb@x.example,gone\n,spam\n");
    assert_eq!(lines[..2], ["2: a@x.example", "3: b@x.example"]);
    assert!(
        lines[2].ends_with("--reason is used (2 lines in total)"),
        "{lines:?}"
    );
    assert!(
        lines[3].starts_with("2: warning: `01/02/2026` is not"),
        "{lines:?}"
    );
    assert_eq!(lines[4..], ["4: the address column is empty"]);
}

#[test]
fn an_unsubscribe_is_not_a_manual_suppression() {
    for reason in [
        "Unsubscribed",
        "UNSUBSCRIBE",
        "global unsubscribe",
        "non_transactional",
    ] {
        let text = format!("email,reason\na@x.example,{reason}\nb@x.example,USER_SUPPRESSED\n");
        assert_eq!(
            check(text),
            ["2: a@x.example Unsubscribed", "3: b@x.example Manual"]
        );
    }
    let without_header = check("a@x.example,unsubscribed\nspam@x.example,\n");
    assert_eq!(
        without_header[..2],
        ["1: a@x.example Unsubscribed", "2: spam@x.example"]
    );
}

#[test]
fn a_list_of_unsubscribes_needs_no_reason_column() {
    for (name, header, expected) in [
        ("export.csv", "address,tags", " Unsubscribed"),
        ("export.csv", "Email Address,UNSUB_TIME", " Unsubscribed"),
        ("in/Unsubscribes.csv", "email,name", " Unsubscribed"),
        ("unsubscribes/export.csv", "email,name", ""),
        ("unsubscribes-and-bounces.csv", "email,name", ""),
    ] {
        let lines = check_file(name, format!("{header}\na@x.example,*\n").into());
        assert_eq!(lines, [format!("2: a@x.example{expected}")], "{name}");
    }
}

#[test]
fn columns_in_another_language_are_found_by_their_content() {
    let text =
        "E-Mail-Adresse;Grund\na@x.example;Abgemeldet\nb@x.example;Unzustellbar\n*@y.example;\n";
    let expected = [
        "2: a@x.example Unsubscribed",
        "3: b@x.example Bounced",
        // The node rejects a whole domain.
        "4: *@y.example",
        "1: note: `E-Mail-Adresse, Grund` is read as the header",
    ];
    assert_eq!(check(text), expected);
    assert_eq!(check("Courriel\na@x.example\n")[0], "2: a@x.example");
    assert_eq!(
        check("Nom;Portable\nAnn;+14155550123\n")[0],
        "2: +14155550123"
    );
    assert_eq!(
        check("Mobile,Courriel\n+14155550123,a@x.example\n"),
        ["2: a@x.example"]
    );
}

#[test]
fn usual_time_formats_are_read() {
    for text in [
        "2026-01-25T09:30:00Z",
        "2026-01-25T10:30:00.000+01:00",
        "2026-01-25 09:30:00 UTC",
        "2026-01-25 09:30",
        "Sun, 25 Jan 2026 09:30:00 UTC",
        "1769333400",
        "1769333400000",
        "25.01.2026 09:30",
        "25/01/2026 09:30:00",
        "1/25/2026 9:30 AM",
    ] {
        let unix_ms = values::time(text).map(|it| it.unix_ms());
        assert_eq!(unix_ms, Some(1_769_333_400_000), "{text}");
    }
}
