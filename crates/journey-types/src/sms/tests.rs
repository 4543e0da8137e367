//! Segment counts at the boundaries of both encodings, and the text that is sent.

use super::{SmsLength, text_of};

#[test]
fn an_sms_is_counted_as_carriers_count_it() {
    for (character, count, expected) in [
        ("a", 1, "1 character, 1 SMS segment (GSM-7)."),
        ("é", 160, "160 characters, 1 SMS segment (GSM-7)."),
        ("a", 161, "161 characters, 2 SMS segments (GSM-7)."),
        ("a", 306, "306 characters, 2 SMS segments (GSM-7)."),
        ("a", 307, "307 characters, 3 SMS segments (GSM-7)."),
        ("€", 80, "160 characters, 1 SMS segment (GSM-7)."),
        ("€", 153, "306 characters, 3 SMS segments (GSM-7)."),
        ("ç", 70, "70 characters, 1 SMS segment (UCS-2)."),
        ("ç", 135, "135 characters, 3 SMS segments (UCS-2)."),
        ("🙂", 67, "134 characters, 3 SMS segments (UCS-2)."),
        ("\u{a0}", 1, "(U+00A0) limits a segment to 70 characters."),
        ("a", 1601, "Twilio rejects more than 1600 characters."),
    ] {
        let length = SmsLength::of(&character.repeat(count)).to_string();
        assert!(length.contains(expected), "{length}");
    }
}

#[test]
fn the_link_follows_the_body_once() {
    for (body, link, expected) in [
        ("Hi\n", "", "Hi"),
        ("Hi", "https://a.example", "Hi\nhttps://a.example"),
        (
            "https://a.example!",
            "https://a.example",
            "https://a.example!",
        ),
        ("", "https://a.example", "https://a.example"),
    ] {
        let fields = [("body", body), ("link", link)];
        let fields = fields.map(|(name, text)| (name.to_owned(), text.to_owned()));
        assert_eq!(text_of(&fields.into()), expected);
    }
}
