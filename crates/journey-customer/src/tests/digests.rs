//! Digests: instances continue, and one message contains all items when the cap has room.

use insta::assert_snapshot;

use super::script::{World, run};

const NEWS: &str = r#"
policy: house
purposes: { marketing: { default: granted } }
caps: { news: { max: 1, per: 1d, purposes: [marketing], then: digest, content: weekly } }
---
content: weekly
variants:
  - channel: email
    subject: "{{ messages | length }} news"
    body: "{% for message in messages %}{{ message.journey }}: {{ message.subject }} {{ message.link }}|{% endfor %}"
---
content: offer
variants:
  - { channel: email, subject: "{{ entry.properties.what }}", body: "Now" }
  - { channel: push, body: "Now" }
---
journey: promo
entry: [ { event: offered } ]
reentry: { concurrent: 99 }
policy: { purpose: marketing }
exit: [ { event: bought, reason: bought } ]
steps:
  tell: { message: { content: offer, channels: [email, push] }, next: rest }
  rest: { delay: 30d }
"#;

/// The journal lines about messages.
fn told(journal: &str) -> String {
    let is_told = |line: &&str| line.contains("message") || line.contains("digest");
    let lines = journal.lines().filter(is_told);
    lines.fold(String::new(), |text, line| text + line + "\n")
}

#[test]
fn capped_messages_are_sent_as_a_digest_when_the_cap_frees() {
    let script = "event offered what=shoes
        claim email
        ack
        advance 1h
        event offered what=socks
        event offered what=hats
        advance 23h
        claim email
        ack";
    assert_snapshot!(told(&run(NEWS, script)), @"
    01-05 09:00 #1 message offer granted on email: purpose marketing; channel email is first available
    01-05 10:00 #2 message of tell waits for a digest: cap news is reached until 2026-01-06T09:00:00Z
    01-05 10:00 #3 message of tell waits for a digest: cap news is reached until 2026-01-06T09:00:00Z
    01-06 09:00:00.001 digest of cap news is due
    01-06 09:00:00.001 #2 message weekly granted on email: purpose marketing; channel email is first available
    ");
}

#[test]
fn a_digest_omits_the_items_that_their_template_skips() {
    let skip = "{% if entry.properties.what == 'none' %}{% skip 'sold out' %}{% endif %}";
    let documents = NEWS.replacen("Now", skip, 1);
    for (last, expected) in [("hats", Some("promo: hats |")), ("none", None)] {
        let mut world = World::new(&documents);
        world.script("event offered what=shoes \n claim email \n ack \n event offered what=none");
        world.script(&format!("event offered what={last} \n advance 25h"));
        let texts = world.texts();
        assert_eq!(world.state.outbox.len(), texts.len());
        assert_eq!(texts.first().map(|text| text["body"].as_str()), expected);
    }
}

#[test]
fn a_digest_contains_the_text_of_each_item() {
    let mut world = World::new(NEWS);
    world.script("event offered what=shoes \n claim email \n ack \n event offered what=socks \n event offered what=hats \n advance 25h");
    let rendered = &world.texts()[0];
    assert_eq!(rendered["subject"], "2 news");
    assert_eq!(rendered["body"], "promo: socks |promo: hats |");
}

#[test]
fn a_markdown_digest_lists_markdown_items() {
    let list = r#"markdown: "{% for it in messages %}\n- {{ it.body }}\n{% endfor %}"
    body: "{% for it in messages %}{{ it.body }};{% endfor %}""#;
    let old_body = NEWS.lines().find(|line| line.contains("{% for")).unwrap();
    let documents = NEWS.replace(old_body.trim(), list).replacen(
        r#"body: "Now""#,
        r#"markdown: "**{{ entry.properties.what }}** & more""#,
        1,
    );
    let mut world = World::new(&documents);
    world.script("event offered what=shoes \n claim email \n ack \n event offered what=<i> \n event offered what=_hats_ \n advance 25h");
    let rendered = &world.texts()[0];
    assert_eq!(rendered["body"], "<i> & more;_hats_ & more;");
    assert_eq!(
        rendered["html"],
        "<ul>\n<li><strong>&lt;i&gt;</strong> &amp; more</li>\n<li><strong>_hats_</strong> &amp; more</li>\n</ul>"
    );
    assert_eq!(rendered["layout"], "default");
}

#[test]
fn a_single_one_is_sent_as_itself() {
    let script = "event offered what=shoes
        claim email
        ack
        advance 1h
        event offered what=socks
        advance 23h";
    assert_snapshot!(told(&run(NEWS, script)), @"
    01-05 09:00 #1 message offer granted on email: purpose marketing; channel email is first available
    01-05 10:00 #2 message of tell waits for a digest: cap news is reached until 2026-01-06T09:00:00Z
    01-06 09:00:00.001 digest of cap news is due
    01-06 09:00:00.001 #2 message offer granted on email: purpose marketing; channel email is first available
    ");
}

#[test]
fn an_exit_or_an_opt_out_withdraws_digest_items() {
    let script = "event offered what=shoes
        claim email
        ack
        event offered what=socks
        event offered what=hats";
    for (end, expected) in [
        ("event bought", 0),
        ("event unsubscribed", 0),
        ("event seen", 1),
    ] {
        let mut world = World::new(NEWS);
        world.script(script);
        world.script(end);
        world.script("advance 2d");
        let granted = world.state.outbox.len();
        assert_eq!(granted, expected, "{end}: {}", world.journal());
        assert!(world.state.contact.digests.is_empty());
    }
}

#[test]
fn quiet_hours_hold_a_digest_and_its_size_is_limited() {
    let quiet = "quiet_hours: { from: \"08:00\", to: \"12:00\" }\ncaps:";
    let mut world = World::new(&NEWS.replace("caps:", quiet));
    world.script("12:30 event offered what=shoes \n claim email \n ack \n advance 20h");
    for _ in 0..60 {
        world.script("event offered what=socks");
    }
    let journal = world.journal();
    assert_eq!(
        journal.matches("waits for a digest").count(),
        50,
        "{journal}"
    );
    world.script("advance 3h");
    assert!(world.state.outbox.is_empty());
    world.script("advance 1h");
    assert_eq!(world.state.outbox.len(), 1);
}
