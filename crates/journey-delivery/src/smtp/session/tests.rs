//! The content of a mail between `DATA` and the dot that ends it.

use proptest::prelude::*;

use super::with_stuffed_dots;

/// Reverses dot-stuffing, as a server does.
fn unstuffed(sent: &str) -> String {
    let lines = sent.split_inclusive("\r\n");
    let lines = lines.map(|line| line.strip_prefix('.').unwrap_or(line));
    lines.collect()
}

#[test]
fn a_dot_at_the_beginning_of_a_line_is_doubled() {
    let stuffed = with_stuffed_dots(b"a\r\n.\r\n..b\r\nc.");
    assert_eq!(stuffed, b"a\r\n..\r\n...b\r\nc.\r\n");
}

proptest! {
    #[test]
    fn no_content_ends_the_mail_early(content in "[a\\.\r\n]{0,30}") {
        let sent = String::from_utf8(with_stuffed_dots(content.as_bytes())).unwrap();
        let ends_early = ["\r\n", &sent].concat().contains("\r\n.\r\n");
        prop_assert!(!ends_early);
        prop_assert!(!sent.replace("\r\n", "").contains(['\r', '\n']));
        let letters = |text: &str| text.replace(['\r', '\n'], "");
        prop_assert_eq!(letters(&unstuffed(&sent)), letters(&content));
    }
}
