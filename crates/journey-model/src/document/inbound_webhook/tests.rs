//! Mapping, diagnostics and embedded tests of `inbound_webhook` documents.

use journey_types::{CatalogRevision, Timestamp, WorkspaceId, read_json};

use super::WebhookRequest;
use crate::catalog::Catalog;
use crate::check::{CheckReport, check};
use crate::diagnostic::Source;
use crate::json_event::LineDefaults;

const SHOP: &str = r#"
inbound_webhook: shop
events:
  - where: headers['X-Topic'] == 'order' && body.user != null
    name: "'ordered'"
    customer_id: body.user.id
    id: body.id
    occurred_at: body.?at.orValue(null)
    properties: { total: double(body.total), note: body.?note.orValue(''), paid: true }
  - where: body.visitor != ''
    name: "'identify'"
    anonymous_id: body.visitor
    id: body.id
    occurred_at: timestamp(body.created)
  - { where: body.twice, name: "'again'", customer_id: body.user.id, id: body.id }
"#;

fn checked(text: &str) -> CheckReport {
    check(&[Source::new("shop.yaml", text)], &Catalog::default())
}

/// The events of a request, one per line, or the error with its customer.
fn mapped(body: &str) -> String {
    let report = checked(SHOP);
    assert_eq!(report.render(), "");
    let published = [report.documents[0].clone().published(1)];
    let catalog = Catalog::build(CatalogRevision::new(1), &published).unwrap();
    let now = Timestamp::parse("2026-03-01T00:00:00Z").unwrap();
    let request = WebhookRequest::new(&[("x-TOPIC", "order")], read_json(body).unwrap(), now);
    let defaults = LineDefaults::of(WorkspaceId::default_workspace());
    let events = match catalog.inbound_webhooks["shop"].events(&request, &defaults) {
        Ok(events) => events,
        Err(error) => return format!("{:?} {}", error.customer, error.problem),
    };
    let lines = events.iter().map(|it| {
        let (customer, properties) = (
            &it.customer.customer,
            journey_types::json_of_map(&it.properties),
        );
        format!(
            "{customer} {} {} {} {properties}\n",
            it.name, it.id, it.occurred_at
        )
    });
    lines.collect()
}

#[test]
fn every_matching_rule_produces_an_event() {
    let body = r#"{"id":820982911946154508,"user":{"id":7},"total":"12.50","visitor":"v","created":1767225600}"#;
    let expected = r#"7 ordered 820982911946154508 2026-03-01T00:00:00Z {"note":"","paid":true,"total":12.5}
anonymous:v identify 820982911946154508 2026-01-01T00:00:00Z {}
"#;
    assert_eq!(mapped(body), expected);
}

#[test]
fn a_condition_that_is_false_or_fails_does_not_match() {
    for body in [r#"{"user":null}"#, "{}", "[1]", "null"] {
        assert_eq!(mapped(body), "", "{body}");
    }
}

#[test]
fn only_the_event_is_limited_in_size() {
    let large = "x".repeat(200_000);
    let body =
        |field: &str| format!(r#"{{"id":"1","user":{{"id":7}},"total":1,"{field}":"{large}"}}"#);
    assert!(mapped(&body("unused")).starts_with("7 ordered 1 "));
    let error = mapped(&body("note"));
    assert!(
        error.contains("`properties.note`: the result is larger"),
        "{error}"
    );
}

#[test]
fn an_error_names_the_rule_the_field_and_the_customer() {
    for (body, expected) in [
        (
            r#"{"id":"1","user":{"id":7}}"#,
            r#"Some(CustomerId("7")) mapping_failed: events[0]: `properties.total`: no field `total` in `body`"#,
        ),
        (
            r#"{"id":"1","user":{"id":null},"total":1}"#,
            "None missing_field: events[0]: the event lacks `customer_id`",
        ),
        (
            r#"{"id":"1","user":{"id":7},"total":1,"at":1767225600}"#,
            "wrong_type: events[0]: `occurred_at` is RFC 3339 text",
        ),
        (
            r#"{"id":"1","user":{"id":7},"total":1,"twice":true}"#,
            "duplicate_id: events[2]: an earlier rule",
        ),
    ] {
        let error = mapped(body);
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn mistakes_in_the_document_are_reported() {
    for (old, new, expected) in [
        ("\"'ordered'\"", "ordered", "put literal text in quotes"),
        (
            "body.visitor != ''",
            "customer.id != ''",
            "can only read `headers`, `body` and `now`",
        ),
        (
            "body.visitor != ''",
            "history.count('a') > 0",
            "can only read `headers`",
        ),
        (
            "    anonymous_id: body.visitor\n",
            "",
            "needs one of `customer_id`",
        ),
        ("events:", "secret: abc\nevents:", "unknown field `secret`"),
    ] {
        let report = checked(&SHOP.replace(old, new));
        let rendered = report.render();
        assert!(
            !report.is_publishable() && rendered.contains(expected),
            "{rendered}"
        );
    }
    let journey =
        "journey: a\nentry: [{ event: e, where: body.paid }]\nsteps: { s: { delay: 1d } }";
    assert!(checked(journey).render().contains("unknown name `body`"));
}

#[test]
fn a_check_runs_the_tests_against_the_schemas() {
    let tested = |expect: &str, schema: &str| {
        let request = "headers: { X-Topic: order }, body: { id: a, user: { id: 7 }, total: 2 }";
        checked(&format!(
            "{SHOP}tests: [{{ name: t, {request}, expect: {expect} }}]\n{schema}"
        ))
        .render()
    };
    assert_eq!(
        tested("[{ customer_id: '7', properties: { total: 2 } }]", ""),
        ""
    );
    let schema = "---\nschema: s\nevents: { ordered: { total: double } }";
    for (expect, schema, expected) in [
        ("[]", "", "events: expected 0, found 1"),
        (
            "[{ id: b }]",
            "",
            r#"expect[0].id: expected "b", found "a""#,
        ),
        (
            "[{ properties: { sum: 2 } }]",
            "",
            "properties.sum: expected 2, found nothing",
        ),
        ("[{ id: a }]", schema, "has no property `note`"),
    ] {
        let rendered = tested(expect, schema);
        assert!(
            rendered.starts_with("warning: the test `t` fails: "),
            "{rendered}"
        );
        assert!(rendered.contains(expected), "{rendered}");
    }
}

#[test]
fn rules_change_the_hash_and_tests_do_not() {
    let document = |text: &str| checked(text).documents.remove(0);
    let first = document(SHOP);
    let with_test = format!("{SHOP}tests: [{{ name: t, body: 1, expect: [] }}]");
    assert_eq!(document(&with_test).hash, first.hash);
    for (old, new) in [
        ("'order'", "'cart'"),
        ("body.id", "body.key"),
        ("true", "false"),
    ] {
        assert_ne!(document(&SHOP.replace(old, new)).hash, first.hash, "{old}");
    }
}
