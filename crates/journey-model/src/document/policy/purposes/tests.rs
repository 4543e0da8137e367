//! Tests the list of topics, and the references to it.

use journey_types::{CatalogRevision, StoredFormat};

use crate::{Catalog, CheckReport, Source, check};

const POLICY: &str = "policy: house\npurposes: { newsletter: { default: granted } }\n";
const CONTENT: &str = "---\ncontent: hi\nvariants: [ { channel: email, subject: Hi, body: Hi } ]\n";
const JOURNEY: &str = "journey: j\nentry: [ { event: e } ]\n\
                       steps: { s: { message: { content: hi, channels: [email] } } }\n";
const FORM: &str = "form: f\ntitle: T\nbutton: B\nsuccess: S\nconsent_text: C\nconfirmation: hi\n";

fn report(text: &str, published: &Catalog) -> CheckReport {
    check(
        &[Source::new("a.yaml", format!("{text}\n{CONTENT}"))],
        published,
    )
}

fn catalog(text: &str) -> Catalog {
    let report = report(text, &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    let documents = report
        .documents
        .into_iter()
        .map(|document| document.published(1));
    Catalog::build(CatalogRevision::new(1), &Vec::from_iter(documents)).unwrap()
}

fn assert_rejected(text: &str, published: &Catalog, error: &str) {
    let report = report(text, published);
    let rendered = report.render();
    assert!(
        !report.is_publishable() && rendered.contains(error),
        "{text}\n{rendered}"
    );
}

#[test]
fn every_reference_needs_a_declared_or_built_in_topic() {
    let published = catalog(POLICY);
    for text in [
        &format!("{JOURNEY}policy: {{ purpose: TOPIC }}"),
        &format!("{JOURNEY}policy: {{ purpose: service, confirms: TOPIC }}"),
        &format!("{FORM}topics: [ {{ purpose: TOPIC }} ]"),
        "policy: p\ndefault_purpose: TOPIC",
        "policy: p\ncaps: { a: { max: 1, per: 7d, purposes: [TOPIC] } }",
        "policy: p\nquiet_hours: { from: '21:00', to: '08:00', except: [TOPIC] }",
        "policy: p\ntracking: { consent: TOPIC, clicks: false }",
        "policy: p\nmessage_log: { purposes: [TOPIC] }",
    ] {
        for known in ["newsletter", "marketing"] {
            assert_eq!(
                report(&text.replace("TOPIC", known), &published).render(),
                ""
            );
        }
        assert_rejected(
            &text.replace("TOPIC", "Newsletter"),
            &published,
            "did you mean `newsletter`?",
        );
        assert_rejected(
            &text.replace("TOPIC", "recipes"),
            &published,
            "declares the purpose `recipes`",
        );
    }
}

#[test]
fn a_published_journey_keeps_its_undeclared_topic() {
    let journey = format!("{JOURNEY}policy: {{ purpose: recipes }}");
    let published = catalog(&journey);
    assert!(published.topics.sendable().contains_key("recipes"));
    let report = report(&format!("{journey}\n---\n{POLICY}"), &published);
    assert!(report.is_publishable() && report.render().contains("so it needs an opt-in"));
}

#[test]
fn an_id_cannot_be_ambiguous_or_change() {
    let published = catalog(POLICY);
    for (text, error) in [
        (
            "policy: p\npurposes: { Newsletter: { default: denied } }",
            "only in letter case",
        ),
        (
            "policy: p\npurposes: { Service: { default: denied } }",
            "only in letter case",
        ),
        (
            "policy: p\npurposes: { 'tips ': { default: denied } }",
            "ends with a space",
        ),
        (
            &POLICY.replace("newsletter", "letter"),
            "keep the id `newsletter`",
        ),
        (
            &POLICY.replace("newsletter", "marketing"),
            "keep the id `newsletter`",
        ),
    ] {
        assert_rejected(text, &published, error);
    }
    let renamed = report(
        &POLICY.replace("default", "label: Letter, default"),
        &published,
    );
    assert!(renamed.is_publishable() && renamed.risks.is_empty());
    assert_ne!(
        renamed.documents[0].hash,
        report(POLICY, &published).documents[0].hash
    );
}

#[test]
fn tracking_is_no_topic_to_send_to() {
    let published = catalog(&POLICY.replace("newsletter", "tracking"));
    assert_eq!(
        published.topics.sendable(),
        [("marketing", "marketing")].into()
    );
    assert_eq!(
        published.policies.message_purposes(),
        ["marketing", "service"].into()
    );
    assert!(published.transactional_plan("hi", "marketing").is_some());
    let journey = format!("{JOURNEY}policy: {{ purpose: tracking }}");
    assert_rejected(&journey, &published, "has no messages");
}

#[test]
fn a_label_comes_from_the_policy_or_else_from_a_form() {
    let policy = POLICY.replace("default", "label: { en: Letter, de: Brief }, default");
    let rows = "[ { purpose: newsletter, label: Other }, { purpose: marketing, label: Offers } ]";
    let topics = catalog(&format!("{policy}---\n{FORM}topics: {rows}")).topics;
    assert_eq!(topics.label("newsletter", ["ja", "de-AT"]), Some("Brief"));
    assert_eq!(topics.label("newsletter", ["ja"]), Some("Letter"));
    assert_eq!(topics.label("marketing", ["de"]), Some("Offers"));

    let upgrading = Catalog {
        stored_format: StoredFormat::BASE,
        ..Catalog::default()
    };
    assert_rejected(&policy, &upgrading, "upgrade finalize");
    assert!(report(POLICY, &upgrading).is_publishable());
}
