//! The validation of forms and submissions, the link, the proof of work and the mailbox limit.

use axum::http::HeaderMap;
use axum::http::header::ACCEPT_LANGUAGE;
use journey_customer::messaging::{Address, SendClaim};
use journey_model::{Catalog, SignupForm, Source, check};
use journey_types::{CatalogRevision, ClusterKey, TimeSpan, Timestamp};

use super::mailbox::{mailbox_of, n_unconfirmed, stamp};
use super::proof_of_work::{challenge, has_zero_bits, is_solved};
use super::signup::Signup;
use super::{confirmation, read_inputs};

const KEY: ClusterKey = ClusterKey::new([7; 16]);
const NOW: Timestamp = Timestamp::from_unix_ms(1_800_000_000_000);
const VALID: &str = "email=Ann%40Mail.example&field.name=Ann+Lee&topic.tips=on&field.plan=gold";
const FORM: &str = "
policy: topics
purposes: { news: { default: denied }, tips: { default: granted } }
---
content: confirm
variants: [ { channel: email, subject: Confirm, body: '{{ confirm_url }}' } ]
---
form: news
title: News
button: Join
success: Thanks
consent_text: I agree.
confirmation: confirm
fields: [ { trait: name, label: Name, required: true } ]
topics: [ { purpose: news, label: News }, { purpose: tips, label: Tips } ]
";

fn catalog(source: &str) -> Catalog {
    let report = check(&[Source::new("form.yaml", source)], &Catalog::default());
    let documents = Vec::from_iter(report.documents.into_iter().map(|it| it.published(1)));
    Catalog::build(CatalogRevision::default(), &documents).unwrap()
}

fn form() -> SignupForm {
    catalog(FORM).forms["news"][0].clone()
}

#[test]
fn a_form_that_cannot_work_is_rejected() {
    let schema = "schema: s\ntraits: { name: text, email: text }\n---\nform:";
    for (old, new, error) in [
        ("trait: name", "trait: email", "has the field `email`"),
        ("purpose: tips", "purpose: news", "is listed twice"),
        ("purpose: tips", "purpose: service", "needs no sign-up"),
        ("confirmation: confirm", "confirmation: x", "no content `x`"),
        ("I agree.", "''", "must have 1 to 1000 bytes"),
        ("form:", schema, "`consent_proof_news`, which no schema"),
    ] {
        let source = Source::new("form.yaml", FORM.replace(old, new));
        let report = check(&[source], &Catalog::default());
        let text = report.render();
        assert!(!report.is_publishable() && text.contains(error), "{text}");
    }
}

#[test]
fn invalid_submissions_are_rejected() {
    let (form, long) = (form(), "a".repeat(250));
    let read = |body: &str| Signup::read(&form, &read_inputs(body.as_bytes()), NOW);
    assert!(read(VALID).is_some());
    for (old, new) in [
        ("Ann%40Mail.example", "Win+now+<ann@mail.example>"),
        ("Ann%40Mail.example", "ann@mail.example,bo@mail.example"),
        ("Ann%40Mail.example", "ann(1)@mail.example"),
        ("Ann%40Mail.example", "ann@192.0.2.1"),
        ("Ann%40", "ann%0D%0Ax@"),
        ("Ann%40", &format!("{long}@")),
        ("Ann+Lee", "+"),
        ("Ann+Lee", "a%0Ab"),
        ("Ann+Lee", &long),
        ("topic.tips", "topic.other"),
        ("field.plan", "revision"),
    ] {
        assert_eq!(read(&VALID.replace(old, new)), None, "{new}");
    }
}

#[test]
fn a_link_keeps_the_declared_input_and_cannot_be_changed() {
    let signup = Signup::read(&form(), &read_inputs(VALID.as_bytes()), NOW).unwrap();
    assert_eq!(signup.traits, [("name".into(), "Ann Lee".into())].into());
    assert_eq!(signup.purposes, ["tips"]);
    let token = signup.encrypt(&KEY).unwrap();
    assert_eq!(Signup::decrypt(&ClusterKey::new([8; 16]), &token), None);
    assert_eq!(Signup::decrypt(&KEY, &token[4..]), None);
    assert_eq!(Signup::decrypt(&KEY, &token), Some(signup));
}

#[test]
fn a_proof_of_work_is_bound_to_its_address_form_and_hour() {
    let challenge = challenge(&KEY, "v1", NOW);
    let solves = |it: &u32| has_zero_bits(&format!("{challenge} ann@mail.example {it}"));
    let nonce = (0..u32::MAX).find(solves).unwrap();
    let body = format!("challenge={challenge}&email=ann@mail.example&nonce={nonce}");
    let solved =
        |body: &str, revision, at| is_solved(&KEY, revision, &read_inputs(body.as_bytes()), at);
    assert!(solved(&body, "v1", NOW));
    assert!(!solved(&body.replace("ann@", "bo@"), "v1", NOW));
    assert!(!solved(&body, "v2", NOW));
    assert!(!solved(&body, "v1", NOW.plus(TimeSpan::from_hours(1))));
}

#[test]
fn aliases_share_a_limit_that_ends_with_time_or_a_confirmation() {
    let mailbox = |it| mailbox_of(&Address::new(it).unwrap());
    assert_eq!(mailbox("A.nn+1@googlemail.com"), mailbox("ann@gmail.com"));
    assert_ne!(mailbox("ann@mail.example"), mailbox("anne@mail.example"));
    let claims = claims(&[stamp(NOW) + 1, 0, stamp(NOW) + 2, stamp(NOW) + 3]);
    let after = |n_days| n_unconfirmed(&claims, NOW.plus(TimeSpan::from_days(n_days)), |_| false);
    assert_eq!((after(6), after(8)), (2, 0));
}

fn claims(senders: &[u64]) -> Vec<SendClaim> {
    let claim = |sender: &u64| SendClaim {
        send: 1,
        sender: *sender,
    };
    senders.iter().map(claim).collect()
}

#[test]
fn refunded_and_failed_attempts_do_not_count() {
    let [sent, refunded, failed] = [1, 2, 3].map(|number| stamp(NOW) + number);
    let claims = claims(&[sent, refunded, failed, refunded]);
    assert_eq!(n_unconfirmed(&claims, NOW, |attempt| attempt == failed), 1);
}

#[test]
fn a_confirmation_is_rejected_only_if_it_fails_for_everybody() {
    let problem = |text: &str| {
        let catalog = catalog(&FORM.replace("body: '", &format!("body: '{text} ")));
        assert!(catalog.contents.contains_key("confirm"), "{text}");
        confirmation::problem(&catalog, &catalog.forms["news"][0], NOW)
    };
    for text in [
        "Hi",
        "{{ customer.traits.name }}",
        "{{ customer.traits.plan }}",
        "{{ customer.traits.name | default(\"you\") }}",
    ] {
        assert_eq!(problem(text), None, "{text}");
    }
    assert!(problem("{{ local.hour // 0 }}").is_some());
}

#[test]
fn a_confirmation_that_needs_a_trait_gets_a_warning_at_the_form() {
    let warns = |text: &str| {
        let source = FORM.replace("body: '", &format!("body: '{text} "));
        let report = check(&[Source::new("form.yaml", source)], &Catalog::default());
        assert!(report.is_publishable(), "{}", report.render());
        report
            .render()
            .contains("form `news` leaves `customer.traits.name` empty")
    };
    assert!(warns("{{ customer.traits.name }}"));
    assert!(!warns("{{ customer.traits.name | default(\"you\") }}"));
}

#[test]
fn the_browser_gives_a_valid_language_and_time_zone() {
    for (inputs, accepted, expected) in [
        (
            "timezone=Europe/Vienna",
            "en;q=0.5, de-at",
            &["de-AT", "Ann Lee", "Europe/Vienna"][..],
        ),
        ("locale=pt_br&timezone=Mars", "de", &["pt-BR", "Ann Lee"]),
        ("locale=Buy+now", "*, fr;q=0", &["Ann Lee"]),
    ] {
        let headers = HeaderMap::from_iter([(ACCEPT_LANGUAGE, accepted.parse().unwrap())]);
        let inputs = read_inputs(format!("{VALID}&{inputs}").as_bytes());
        let signup = Signup::read(&form(), &inputs, NOW).unwrap();
        let traits = signup.with_browser(&inputs, &headers).traits;
        assert_eq!(Vec::from_iter(traits.into_values()), expected);
    }
}
