//! Extras in the written email and in JSON, and the input that is rejected.

use journey_types::Timestamp;
use mailparse::{MailHeaderMap as _, parse_mail};

use super::*;
use crate::Delivery;
use crate::mail::{MailWriter, message};

fn file(filename: &str, content_id: &str) -> Attachment {
    Attachment {
        filename: filename.to_owned(),
        content_type: Attachment::media_type_of(filename).to_owned(),
        content_id: content_id.to_owned(),
        content: Bytes::from_static(b"one\n.\r\ntwo"),
    }
}

fn extras() -> EmailExtras {
    EmailExtras {
        cc: vec![
            "Ben <ben@mail.example>".to_owned(),
            "cat@mail.example".to_owned(),
        ],
        bcc: vec!["archive@shop.example".to_owned()],
        headers: [("X-Order".to_owned(), "Größe 7".to_owned())].into(),
        attachments: vec![file("März.PDF", ""), file("logo.png", "logo")],
        ..EmailExtras::default()
    }
}

#[test]
fn an_email_has_its_copies_headers_and_files() {
    let extras = extras();
    assert_eq!(extras.check(), Ok(()));
    let delivery = Delivery {
        extras,
        ..message()
    };
    let writer = MailWriter::new(NamedAddress::parse("hi@shop.example").unwrap(), None, None);
    let written = writer.write(&delivery, Timestamp::EPOCH).unwrap();
    let copies: Vec<_> = written.copies.iter().map(|it| it.as_str()).collect();
    assert_eq!(
        copies,
        [
            "ben@mail.example",
            "cat@mail.example",
            "archive@shop.example"
        ]
    );
    assert!(!String::from_utf8_lossy(&written.content).contains("archive@"));

    let mail = parse_mail(&written.content).unwrap();
    let header = |name| mail.headers.get_first_value(name).unwrap();
    assert_eq!(header("Cc"), "Ben <ben@mail.example>, cat@mail.example");
    assert_eq!(header("X-Order"), "Größe 7");
    let types: Vec<_> = mail.parts().map(|it| it.ctype.mimetype.as_str()).collect();
    let expected = "multipart/mixed multipart/related text/plain image/png application/pdf";
    assert_eq!(types.join(" "), expected);
    let pdf = &mail.subparts[1];
    assert_eq!(pdf.get_content_disposition().params["filename"], "März.PDF");
    assert_eq!(pdf.get_body_raw().unwrap(), b"one\n.\r\ntwo");

    let json = serde_json::to_value(&delivery).unwrap();
    assert_eq!(json["bcc"][0], "archive@shop.example");
    assert_eq!(json["attachments"][0]["content"], "b25lCi4NCnR3bw==");
}

#[test]
fn no_part_can_add_or_replace_a_header() {
    type Change = fn(&mut EmailExtras, String);
    let header: Change = |it, name| it.headers.extend([(name, "x".to_owned())]);
    let value: Change = |it, value| it.headers.extend([("X-A".to_owned(), value)]);
    let filename: Change = |it, name| it.attachments[0].filename = name;
    let content_type: Change = |it, text| it.attachments[0].content_type = text;
    let content_id: Change = |it, id| it.attachments[0].content_id = id;
    let bcc: Change = |it, address| it.bcc.push(address);
    for (change, text, field) in [
        (header, "bCc", "headers"),
        (header, "List-Unsubscribe-Post", "headers"),
        (header, "X-SMTPAPI", "headers"),
        (header, "X-A: b\r\nTo", "headers"),
        (header, "x-order", "headers"),
        (value, "a\r\nBcc: eve@mail.example", "headers"),
        (filename, "a\r\nBcc: eve@mail.example", "attachments"),
        (filename, "../a.pdf", "attachments"),
        (filename, "a\u{202e}fdp.exe", "attachments"),
        (filename, "", "attachments"),
        (filename, "=?utf-8?B?Li4vYS5leGU=?=", "attachments"),
        (filename, "a =?utf-8?Q?b=2Eexe?= c.pdf", "attachments"),
        (filename, "..%2Fa.pdf", "attachments"),
        (filename, "a.exe%00.pdf", "attachments"),
        (content_type, "text/plain; Name=\"a.exe\"", "attachments"),
        (content_type, "text/plain; name*0=a.exe", "attachments"),
        (content_type, "text/plain\r\nTo: a", "attachments"),
        (content_type, "Multipart/mixed; boundary=a", "attachments"),
        (content_id, "a>\r\nTo: <b", "attachments"),
        (bcc, "a@mail.example, b@mail.example", "bcc"),
        (bcc, "A\r\nTo: b <a@mail.example>", "bcc"),
    ] {
        let mut extras = extras();
        change(&mut extras, text.to_owned());
        assert_eq!(extras.check().map_err(|it| it.0), Err(field), "{text}");
    }
}

#[test]
fn a_name_that_no_client_decodes_is_accepted() {
    for name in ["20% off.pdf", "100%.pdf", "a=b?.pdf"] {
        let mut extras = extras();
        extras.attachments[0].filename = name.to_owned();
        extras.attachments[0].content_type = format!("application/pdf; name=\"{name}\"");
        assert_eq!(extras.check(), Ok(()), "{name}");
    }
}

#[test]
fn the_size_limit_covers_all_files() {
    let mut extras = extras();
    let room = ATTACHMENTS_SIZE_BYTES_MAX - extras.attachments[1].content.len();
    for (size_bytes, is_valid) in [(room, true), (room + 1, false), (0, false)] {
        extras.attachments[0].content = vec![0; size_bytes].into();
        assert_eq!(extras.check().is_ok(), is_valid, "{size_bytes}");
    }
}
