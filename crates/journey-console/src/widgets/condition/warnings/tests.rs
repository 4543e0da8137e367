//! Each condition that cannot become true has a warning, and a correct journey has none.

use journey_model::Source;

use super::find;

const TRACKING: &str = "policy: house\npurposes: { tracking: { default: granted } }\n\
                        tracking: { consent: tracking, domains: [shop.example] }\n---\n";
const JOURNEY: &str = r#"
journey: welcome
policy: { purpose: marketing }
entry: [ { event: signed_up } ]
steps:
  hello: { message: { content: hello, channels: [email] }, next: wait }
  wait: { wait_until: [ { event: message_clicked, next: end }, { after: 2d, next: end } ] }
---
content: hello
variants: [ { channel: email, subject: Hi, markdown: '[Look](https://shop.example/start)' } ]
---
content: text
variants: [ { channel: sms, body: Hi } ]
"#;

/// One line for each warning, with its path.
fn warnings(text: &str) -> String {
    let compiled = journey_dry_run::compile(&[Source::new("draft", text)]).unwrap();
    let documents = journey_edit::documents(text).unwrap();
    let found = find(
        &documents,
        &compiled.catalog,
        Some(&["signed_up".to_owned()].into()),
    );
    let lines = found.iter().map(|it| {
        format!(
            "{}: {}",
            it.location.path.join("."),
            it.callout().into_string()
        )
    });
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn a_click_branch_needs_tracking() {
    assert_eq!(warnings(&format!("{TRACKING}{JOURNEY}")), "");
    let off = warnings(JOURNEY);
    assert!(off.starts_with("steps.wait.wait_until.0.event"), "{off}");
    assert!(
        off.contains("Click tracking is off") && off.contains("/console/settings/rules"),
        "{off}"
    );
}

#[test]
fn each_mistake_has_one_warning() {
    let clicked = |id: &str| {
        format!(
            "event: message_clicked, where: \"event.properties.?content.orValue('') == '{id}'\","
        )
    };
    let (sms, typo) = (clicked("text"), clicked("helo"));
    for (right, wrong, expected) in [
        (
            "consent: tracking,",
            "consent: tracking, clicks: false,",
            "Click tracking is off",
        ),
        (
            "purpose: marketing",
            "purpose: service",
            "Tracking excludes",
        ),
        (
            "https://shop.example/",
            "https://other.example/",
            "no link to a tracked domain",
        ),
        ("event: message_clicked,", sms.as_str(), "“text” is neither"),
        (
            "event: message_clicked,",
            typo.as_str(),
            "“helo” does not exist",
        ),
        ("message_clicked", "email_clicked", "condition type Message"),
        (
            "event: signed_up",
            "event: signup",
            "<code>signup</code> has been seen",
        ),
        (
            "event: signed_up",
            "qualify: \"history.count('a') > 1 || history.count('a', '1d') > 0\"",
            "<code>a</code>",
        ),
    ] {
        let found = warnings(&format!("{TRACKING}{JOURNEY}").replace(right, wrong));
        assert!(
            found.contains(expected) && found.lines().count() == 1,
            "{wrong}: {found}"
        );
    }
}

#[test]
fn declared_emitted_and_built_in_events_need_not_have_happened() {
    let text = r#"
segment: s
when: history.count("rare") + history.count("emitted") + history.count("message_bounced") > 0
---
schema: shop
events: { rare: { total: int } }
---
journey: j
entry: [ { event: signed_up } ]
steps: { a: { emit: { event: emitted } } }
"#;
    assert_eq!(warnings(text), "");
}
