//! Submits the Settings forms as a browser would, and compares the YAML.

use std::sync::LazyLock;

use journey_model::{Catalog, Source, check};

use super::*;
use crate::editors::panel::tests::submitted;

const HOUSE: &str = include_str!("../../../../../../cluster/journeys/house.yaml");

static NEW_CLUSTER: LazyLock<Catalog> = LazyLock::new(Catalog::default);

/// The name and the new value of each changed control.
type Changes<'c> = &'c [(&'c str, &'c str)];

fn form<'d>(text: &'d str, kind: &'d str, id: &'d str) -> DocumentForm<'d> {
    DocumentForm {
        text,
        kind,
        id,
        configured_url: None,
        published: &NEW_CLUSTER,
        has_safe_defaults: true,
    }
}

/// The text after the user changes some controls. Names are without the common prefix.
fn edit(form: &DocumentForm<'_>, changes: Changes<'_>) -> String {
    let mut fields = submitted(&form.fields(true).unwrap().into_string());
    for (name, value) in changes {
        let key = format!("f.{name}");
        let is_known = *name == "action" || fields.iter().any(|it| it.0 == key);
        assert!(is_known, "{name}: {fields:?}");
        fields.retain(|it| it.0 != key);
        fields.push((key, (*value).to_owned()));
    }
    form.apply(&Sent::of(fields)).unwrap()
}

/// The value of a policy after one form for each change. The policy must be valid.
fn policy_after(start: &str, changes: Changes<'_>) -> journey_edit::Value {
    let mut text = format!("policy: p\n{start}\n");
    for change in changes {
        text = edit(&form(&text, "policy", "p"), &[*change]);
    }
    let report = check(&[Source::new("p", &text)], &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    journey_edit::document(&text, "policy", "p").unwrap().value
}

#[test]
fn a_form_changes_only_the_fields_that_the_user_changed() {
    let (policy, brand) = (form(HOUSE, "policy", "house"), form(HOUSE, "brand", "shop"));
    assert_eq!(edit(&policy, &[]), HOUSE);
    assert_eq!(edit(&brand, &[]), HOUSE);
    assert_eq!(edit(&form("brand: b\n", "brand", "b"), &[]), "brand: b\n");
    let changed = edit(&policy, &[("caps.0.value.max", "2")]);
    assert_eq!(changed, HOUSE.replace("max: 5", "max: 2"));
    let changed = edit(&brand, &[("color", "#112233")]);
    assert_eq!(changed, HOUSE.replace("#0f766e", "#112233"));
}

#[test]
fn each_control_writes_a_valid_rule() {
    const TRACKED: &str = "purposes: { tracking: { default: granted } }\n\
                           tracking: { consent: tracking, domains: [a.example, b.example] }";
    let on = ("tracking_mode", "granted");
    let domains = ("tracking.domains", "a.example, b.example");
    let opt_in = TRACKED.replace("granted", "denied");
    let cases: [(&str, Changes<'_>, &str); 9] = [
        ("", &[on, domains], TRACKED),
        (TRACKED, &[("tracking_mode", "denied")], &opt_in),
        (
            "caps: { a: { max: 1, per: 2d, purposes: [Marketing] } }",
            &[
                ("caps.0.value.purposes.marketing", "on"),
                ("caps.0.value.purposes.Marketing", ""),
            ],
            "caps: { a: { max: 1, per: 2d, purposes: [marketing] } }",
        ),
        (
            "",
            &[("action", "add f.caps"), ("caps.0.name", "Weekly news")],
            "caps: { weekly_news: { max: 3, per: 7d, purposes: [marketing] } }",
        ),
        (
            "caps: { a: { max: 1, per: 2d, for: 3d } }",
            &[("caps.0.value.then", "skip")],
            "caps: { a: { max: 1, per: 2d, then: skip } }",
        ),
        (
            "",
            &[("is_quiet", "on"), ("quiet_hours.to", "07:30")],
            "quiet_hours: { from: '21:00', to: '07:30', except: [service] }",
        ),
        (
            "",
            &[
                ("channels.email.suppress_on", "never"),
                ("brake_mode", "off"),
            ],
            "channels: { email: { suppress_on: [] } }\nsafety_brake: false",
        ),
        (
            "channels: { email: { suppress_on: [] } }\nsafety_brake: false",
            &[("channels.email.suppress_on", ""), ("brake_mode", "")],
            "",
        ),
        (
            "",
            &[("brake_mode", "custom"), ("safety_brake.bounce_rate", "2")],
            "safety_brake: { bounce_rate: 2%, complaint_rate: 0.08% }",
        ),
    ];
    for (start, changes, expected) in cases {
        assert_eq!(policy_after(start, changes), policy_after(expected, &[]));
    }
}

#[test]
fn only_the_first_name_of_a_topic_sets_its_id() {
    let changes = [
        ("action", "add f.purposes"),
        ("purposes.0.value.label", "Newsleter"),
        ("purposes.0.value.label", "Newsletter"),
        ("purposes.0.value.is_translated", "on"),
        ("action", "add f.purposes.0.value.label"),
        ("purposes.0.value.label.1.value", "Rundbrief"),
    ];
    let expected =
        "purposes: { newsleter: { default: denied, label: { en: Newsletter, de: Rundbrief } } }";
    assert_eq!(policy_after("", &changes), policy_after(expected, &[]));
}

#[test]
fn the_rows_of_the_topics_cannot_remove_the_consent_to_tracking() {
    const TRACKING: &str = "tracking: { consent: tracking, clicks: false }\n\
                            purposes: { tracking: { default: granted }";
    let start = format!("{TRACKING}, news: {{ default: denied }} }}");
    let removed = policy_after(&start, &[("action", "remove f.purposes.0"); 2]);
    assert_eq!(removed, policy_after(&format!("{TRACKING} }}"), &[]));
}

#[test]
fn only_the_shared_brand_of_a_node_without_a_public_url_offers_one() {
    let offers = |form: DocumentForm<'_>| {
        form.fields(true)
            .unwrap()
            .into_string()
            .contains("f.public_url")
    };
    assert!(offers(form("brand: b", "brand", "b")));
    assert!(!offers(form("brand: b\nworkspace: shop", "brand", "b")));
    assert!(!offers(DocumentForm {
        configured_url: Some("https://a.example"),
        ..form("brand: b", "brand", "b")
    }));
}
