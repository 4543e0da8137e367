//! The opt-out of a merged identifier reaches the addresses of that identifier.

use super::people::People;

const NEWS: &str = "
policy: house
purposes: { news: { default: granted } }
---
journey: news
entry: [ { event: news } ]
policy: { purpose: news }
steps: { tell: { message: { content: news, channels: [email] } } }
---
content: news
variants: [ { channel: email, subject: News, body: News } ]
";

/// After the script, `c` has a queued message to `old@example.org`.
fn with_queued_message(script: &str) -> People {
    let script = format!("{script}; c identify email=old@example.org; c news");
    let people = People::after(NEWS, &script);
    assert_eq!(people.states["c"].outbox.len(), 1);
    people
}

#[test]
fn a_link_from_before_a_merge_opts_out_the_address_of_its_message() {
    let mut people = with_queued_message(
        "a identify email=old@example.org; b identify email=new@example.org; a merge b",
    );
    let id = people.states["a"].addresses.book.former[0];
    people.script(&format!("a unsubscribed channel=email address_id='{id}'"));
    assert!(people.states["c"].outbox.is_empty());
}

#[test]
fn an_email_identifier_opts_out_its_address_long_after_a_merge() {
    let mut people = with_queued_message("email:old@example.org merge b; b after 32d; b seen");
    people.script("email:old@example.org unsubscribed");
    assert!(people.states["c"].outbox.is_empty());
}
