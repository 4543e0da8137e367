//! Whole SMTP sessions in memory.

use super::*;

/// Returns the reply codes of a session, and the emails that it delivered.
async fn session(input: &str) -> (String, Vec<InboxEmail>) {
    let (mut output, mut emails) = (Vec::new(), Vec::new());
    let stream = tokio::io::join(input.as_bytes(), &mut output);
    drop(serve(stream, |email| emails.push(email)).await);
    let output = String::from_utf8(output).unwrap();
    let codes = output.lines().filter_map(|line| line.split_once(' '));
    let codes: Vec<&str> = codes.map(|(code, _)| code).collect();
    (codes.join(" "), emails)
}

#[tokio::test]
async fn headers_and_parts_are_decoded() {
    let input = "ehlo [127.0.0.1]\nMAIL FROM:<a@example.org>\nRCPT TO:<b@example.org>\nDATA\n\
        To: b@example.org\nSubject: =?utf-8?b?R3LDtsOfZQ==?=\n\
        Content-Type: multipart/alternative; boundary=b\n\n\
        --b\nContent-Type: text/plain\n\none\n..\ntwo\n\
        --b\nContent-Type: text/html; charset=utf-8\nContent-Transfer-Encoding: quoted-printable\n\n\
        <p class=3D\"a\">=C3=A4</p>\n--b--\n.\nQUIT\n";
    let (codes, emails) = session(&input.replace('\n', "\r\n")).await;
    assert_eq!(codes, "220 250 250 250 354 250 221");
    let email = &emails[0];
    assert_eq!(email.recipient, "b@example.org");
    assert_eq!(email.subject, "Größe");
    assert_eq!(email.text.trim_end(), "one\n.\ntwo");
    assert_eq!(email.html.trim_end(), "<p class=\"a\">ä</p>");
}

#[tokio::test]
async fn an_oversized_email_is_rejected_and_the_session_continues() {
    let large = format!("{}\r\n", "x".repeat(1_022)).repeat(EMAIL_SIZE_BYTES_MAX / 1_024 + 1);
    let input = format!("DATA\r\n{large}.\r\nDATA\r\nSubject: next\r\n\r\n.\r\n");
    let (codes, emails) = session(&input).await;
    assert_eq!(codes, "220 354 552 354 250");
    assert_eq!((emails.len(), emails[0].subject.as_str()), (1, "next"));
}

#[tokio::test]
async fn other_protocols_and_unfinished_emails_deliver_nothing() {
    let (codes, emails) = session("POST / HTTP/1.1\r\nDATA\r\nSubject: a\r\n\r\n.\r\n").await;
    assert_eq!((codes.as_str(), emails.len()), ("220 421", 0));
    let (codes, emails) = session("DATA\r\nSubject: a\r\n\r\nunfinished\r\n").await;
    assert_eq!((codes.as_str(), emails.len()), ("220 354", 0));
}
