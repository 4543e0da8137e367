//! The pages of customers, including the escaping of their data.

use std::collections::BTreeMap;

use journey_client::wire::{
    CapUse, ConsentStatus, Customer, CustomerMessage, ExplainCustomerResponse, GetTimelineResponse,
    HistoryAggregate, Instance, JourneyExplanation, ListCustomersResponse, MessageStatus,
    ParkedCustomer, Suppression, TimelineEntry,
};
use journey_client::{struct_from_map, timestamp_to_wire};
use journey_types::{Timestamp, Value};

use super::one::PageData;
use super::{changes, edit, explained, list, one, search, subscriptions, timeline_table, waiting};
use crate::operations::bulk::Names;
use crate::shell::rights::Rights;
use crate::shell::visit::Sent;
use crate::widgets::download::Row;

/// A value for every text field that needs escaping in HTML, URLs and spreadsheets.
const TYPED: &str = "<script>=1+1</script>\"'";

fn at(text: &str) -> Option<pbjson_types::Timestamp> {
    Timestamp::parse(text).map(timestamp_to_wire)
}

fn entry(sequence: u64, kind: &str, fields: &[(&str, &str)]) -> TimelineEntry {
    let fields = fields.iter();
    TimelineEntry {
        at: at("2026-12-20T12:00:00Z"),
        sequence,
        instance: 2,
        text: format!("#2 {kind}: {TYPED}"),
        kind: kind.to_owned(),
        journey: "offer".to_owned(),
        fields: fields
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect(),
    }
}

fn message(status: MessageStatus, text: &str) -> CustomerMessage {
    CustomerMessage {
        content: text.to_owned(),
        channel: text.to_owned(),
        status: status.into(),
        detail: text.to_owned(),
        ..Default::default()
    }
}

fn customer() -> Customer {
    let traits = BTreeMap::from([(TYPED.to_owned(), Value::text(TYPED))]);
    Customer {
        workspace: TYPED.to_owned(),
        customer_id: TYPED.to_owned(),
        traits: Some(struct_from_map(&traits)),
        lifecycle: TYPED.to_owned(),
        history: vec![HistoryAggregate {
            label: TYPED.to_owned(),
            ..Default::default()
        }],
        updated_at: at("2026-12-20T12:00:00Z"),
        consent_statuses: vec![ConsentStatus {
            purpose: TYPED.to_owned(),
            channel: TYPED.to_owned(),
            granted: true,
            source: "explicit".to_owned(),
            since: None,
        }],
        devices: vec![journey_client::wire::CustomerDevice {
            id: TYPED.to_owned(),
            channel: TYPED.to_owned(),
            platform: TYPED.to_owned(),
            registered_at: None,
        }],
        suppressed: vec![Suppression {
            channel: TYPED.to_owned(),
            address: TYPED.to_owned(),
            cause: TYPED.to_owned(),
            since: None,
        }],
        caps: vec![CapUse {
            cap: "news".to_owned(),
            scope: TYPED.to_owned(),
            used: 2,
            reserved: 1,
            max: 2,
            per_ms: 604_800_000,
            free_at: at("2026-12-23T12:00:00Z"),
        }],
        ..Default::default()
    }
}

fn data() -> PageData {
    use journey_client::wire::InstanceWait;
    use journey_client::wire::instance_wait::Kind;
    let wait = |kind: Kind, text: &str| InstanceWait {
        kind: kind.into(),
        text: text.to_owned(),
    };
    let instance = Instance {
        number: 2,
        journey: "promo/spring".to_owned(),
        key: TYPED.to_owned(),
        state: "active".to_owned(),
        step: "rest".to_owned(),
        waits_for: format!("event {TYPED} or timer at 2026-12-21T12:00:00Z"),
        waits: vec![
            wait(Kind::Event, &format!("event {TYPED}")),
            wait(Kind::Timer, "timer at 2026-12-21T12:00:00Z"),
        ],
        next_timer_at: at("2026-12-21T12:00:00Z"),
        ..Default::default()
    };
    let explanation = JourneyExplanation {
        journey: "offer".to_owned(),
        title: TYPED.to_owned(),
        state: "inside".to_owned(),
        sentences: (0..12).map(|n| format!("Sentence {n} {TYPED}")).collect(),
        entries: vec![entry(7, "sent", &[("content", TYPED), ("channel", TYPED)])],
        messages: vec![message(MessageStatus::Failed, TYPED)],
    };
    PageData {
        emotion: None,
        inbox: None,
        customer: customer(),
        instances: journey_client::wire::GetCustomerJourneyMapResponse {
            instances: vec![journey_client::wire::InstanceProgress {
                instance: Some(instance),
                ..Default::default()
            }],
            ..Default::default()
        },
        latest: GetTimelineResponse {
            entries: vec![
                entry(7, "event", &[]),
                entry(8, "refused", &[("reason", TYPED)]),
            ],
            ..Default::default()
        },
        explained: ExplainCustomerResponse {
            journeys: vec![explanation],
            contacts: vec![TYPED.to_owned()],
            global_holdout: None,
            complete_since: None,
        },
        why: None,
        parked: Some(ParkedCustomer {
            workspace: TYPED.to_owned(),
            customer_id: TYPED.to_owned(),
            reason: TYPED.to_owned(),
            since: None,
        }),
        policies: None,
        journeys: Some(vec!["offer".to_owned()]),
        names: Names::default(),
    }
}

fn render() -> String {
    one::render(&data(), &Sent::of(Vec::new()).visit).into_string()
}

#[test]
fn customer_data_is_escaped_in_every_part_of_the_page() {
    let html = render();
    assert!(!html.contains("<script"), "{html}");
    let n_shown = html
        .matches("&lt;script&gt;=1+1&lt;/script&gt;&quot;'")
        .count();
    assert!(n_shown > 30, "{n_shown} times in {html}");
    // In a URL, each value is one path segment.
    let typed = "%3Cscript%3E%3D1%2B1%3C%2Fscript%3E%22%27";
    let consent = format!("action=\"/console/customers/{typed}/{typed}/consent\"");
    assert!(html.contains(&consent), "{html}");
}

#[test]
fn a_visitor_without_a_session_gets_no_forms_that_change_data() {
    assert_eq!(render().matches("method=\"post\"").count(), 4);
    let restricted = Rights::without_sign_in(false).restrict("", render());
    assert!(!restricted.contains("method=\"post\""), "{restricted}");
}

#[test]
fn the_page_shows_the_wait_of_an_instance_and_its_end() {
    let html = render();
    let until = "data-label=\"Until\"><time datetime=\"2026-12-21T12:00:00Z\">";
    assert!(html.contains(until), "{html}");
    assert!(!html.contains("timer at"), "{html}");
    assert!(
        html.contains("2 of 2 messages</span> in 1w (1 reserved by other tools); next message"),
        "{html}"
    );
}

#[test]
fn a_consent_change_needs_a_valid_purpose_and_channel() {
    let answer = changes::read_answer([" marketing ", "", "no"]).unwrap();
    assert_eq!(
        (&*answer.purpose, answer.channel, answer.is_granted),
        ("marketing", None, false)
    );
    let long = "x".repeat(300);
    for typed in [
        ["", "", "yes"],
        [&long, "", "yes"],
        ["a", "E mail", "yes"],
        ["a", "", "maybe"],
    ] {
        assert!(changes::read_answer(typed).is_err(), "{typed:?}");
    }
}

#[test]
fn the_timeline_names_messages_and_describes_reasons() {
    let sent = entry(7, "sent", &[("content", "welcome"), ("channel", "email")]);
    let mut delivery = entry(9, "delivery", &[("effect", "7"), ("reason", "no_consent")]);
    delivery.text = "effect 7 deferred until 2026-12-21T08:00:00Z: no_consent".to_owned();
    let html = timeline_table::table(&[sent, delivery], &Names::default(), false).into_string();
    let delivery =
        html.find("Message “welcome” deferred until <time datetime=\"2026-12-21T08:00:00Z\">");
    let sent = html.find("<td>Message “welcome” was queued (Email).</td>");
    assert!(delivery.is_some() && delivery < sent, "{html}");
    assert!(html.contains("the customer has no consent"), "{html}");
}

fn messages_html(journey: JourneyExplanation) -> String {
    let explained = ExplainCustomerResponse {
        journeys: vec![journey],
        contacts: Vec::new(),
        complete_since: None,
        global_holdout: None,
    };
    waiting::section(&customer(), &explained, &Names::default()).into_string()
}

/// The reasons of the deferrals that these entries leave in effect.
fn waits(entries: Vec<TimelineEntry>) -> Vec<String> {
    let html = messages_html(JourneyExplanation {
        entries,
        ..Default::default()
    });
    let reasons = html.split("data-label=\"Reason\">").skip(1);
    let reasons = reasons.filter_map(|rest| rest.split_once("</td>"));
    reasons.map(|(reason, _)| reason.to_owned()).collect()
}

#[test]
fn messages_are_listed_with_status_and_reason_newest_first() {
    let messages = vec![
        message(MessageStatus::Failed, "no such user"),
        message(MessageStatus::Queued, "waiting for a worker"),
    ];
    let html = messages_html(JourneyExplanation {
        messages,
        ..Default::default()
    });
    let parts = [
        ">queued<",
        "\">waiting for a worker</td>",
        ">failed<",
        "\">no such user</td>",
    ];
    let places = parts.map(|part| html.find(part));
    assert!(places[0].is_some() && places.is_sorted(), "{html}");
}

#[test]
fn a_deferred_message_waits_until_it_is_granted_or_skipped() {
    let sent = || entry(7, "sent", &[("content", "offer"), ("channel", "email")]);
    let gathered = entry(5, "deferred", &[("step", "tell"), ("cap", "news")]);
    assert_eq!(
        waits(vec![gathered]),
        ["waiting for the digest of cap news"]
    );
    let until = |until| {
        [
            ("content", "offer"),
            ("until", until),
            ("reason", "cap_reached: news"),
        ]
    };
    let deferred = entry(5, "deferred", &until("2026-12-23T12:00:00Z"));
    let words = waits(vec![deferred.clone()]);
    assert!(
        words.len() == 1 && words[0].contains("the frequency cap: news"),
        "{words:?}"
    );
    assert!(waits(vec![deferred.clone(), sent()]).is_empty());
    assert!(waits(vec![deferred, entry(9, "refused", &[])]).is_empty());
    // The customer has changed since then, so it was evaluated again.
    assert!(waits(vec![entry(5, "deferred", &until("2026-12-20T11:00:00Z"))]).is_empty());
}

#[test]
fn a_list_links_to_each_customer_and_to_the_next_page() {
    let page = ListCustomersResponse {
        customers: vec![customer()],
        next_page_token: "3:a&b".to_owned(),
    };
    let html =
        list::table(&page, "/console/customers?segment=vip", &Names::default()).into_string();
    assert!(
        html.contains("/console/customers?segment=vip&amp;from=3%3Aa%26b"),
        "{html}"
    );
    assert!(!html.contains("<script"), "{html}");
}

#[test]
fn an_export_has_customer_data_unchanged() {
    let cells = customer().cells();
    let typed = cells.iter().filter(|(_, cell)| *cell == TYPED.into());
    assert_eq!(typed.count(), 4, "{cells:?}");
    assert!(
        cells
            .iter()
            .any(|(head, _)| *head == format!("trait {TYPED}"))
    );
}

#[test]
fn the_download_has_the_consent_of_each_purpose_and_its_source() {
    let status = |purpose: &str, channel: &str, granted, source: &str| ConsentStatus {
        purpose: purpose.to_owned(),
        channel: channel.to_owned(),
        granted,
        source: source.to_owned(),
        since: None,
    };
    let customer = Customer {
        consent_statuses: vec![
            status("news", "email", false, "address"),
            status("news", "sms", true, "default"),
            status("tips", "email", false, "explicit"),
            status("tips", "sms", false, "explicit"),
        ],
        ..customer()
    };
    let cells = customer.cells();
    for (head, text) in [
        ("consent news", "email: no, sms: yes"),
        (
            "consent news source",
            "email: address opted out, sms: policy default",
        ),
        ("consent tips", "no"),
        ("consent tips source", "customer's choice"),
    ] {
        assert!(cells.contains(&(head.to_owned(), text.into())), "{cells:?}");
    }
}

#[test]
fn an_opt_out_of_the_address_replaces_the_customers_own_opt_in() {
    let customer = Customer {
        consent_statuses: vec![ConsentStatus {
            purpose: "product_news".to_owned(),
            channel: "sms".to_owned(),
            source: "address".to_owned(),
            ..Default::default()
        }],
        ..customer()
    };
    let html = subscriptions::section(&customer, None, &Sent::of(Vec::new()).visit).into_string();
    assert_eq!(html.matches("<li>").count(), 1, "{html}");
    for text in ["Product news (SMS)", ">Unsubscribed<", "another profile"] {
        assert!(html.contains(text), "{html}");
    }
}

#[test]
fn explanations_show_conditions_in_words() {
    let in_words = |text| explained::in_words(text, "offer", &Names::default());
    assert_eq!(
        in_words(
            "The condition `customer.traits.plan == 'pro'` of segment `pro_plan` is true now."
        ),
        "The condition (plan is “pro”) of segment “Pro plan” is true now."
    );
    for unchanged in ["Active for `a_1` since today.", "Failed: a stray ` mark."] {
        assert_eq!(in_words(unchanged), unchanged);
    }
}

#[test]
fn an_edit_sends_only_changed_traits_and_keeps_their_types() {
    let shown = r#"{"email":"","note":"a\r\nb","phone":"","seats":3,"vip":true,"zip":"01067"}"#;
    let changed = |fields: &[(&str, &str)]| {
        let fields = fields.iter().copied().chain([("shown", shown)]);
        let fields = fields.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let changed = edit::changed_traits(&Sent::of(fields.collect()));
        changed.ok().map(|it| Value::Map(it).to_string())
    };
    let untouched = [("value.0", ""), ("value.1", "a\r\nb"), ("value.3", "3")];
    assert_eq!(changed(&untouched).unwrap(), "{}");
    let edited = [("value.3", " 4 "), ("value.4", ""), ("value.5", "007")];
    assert_eq!(
        changed(&edited).unwrap(),
        r#"{"seats":4,"vip":null,"zip":"007"}"#
    );
    let added = [
        ("new.name", "trial"),
        ("new.type", "flag"),
        ("new.value", "Yes"),
    ];
    assert_eq!(changed(&added).unwrap(), r#"{"trial":true}"#);
    let titled = [("new.name", "First name"), ("new.value", "Ann")];
    assert_eq!(changed(&titled).unwrap(), r#"{"first_name":"Ann"}"#);
    for invalid in [
        &[("value.0", "not an address")][..],
        &[("value.0", "a@b.example,c@d.example")],
        &[("new.name", "Email"), ("new.value", "nobody")],
        &[("value.2", "0171 5550100")],
        &[("value.3", "many")],
        &[("new.value", "nameless")],
        &[("new.name", "anonymous_id"), ("new.value", "a1")],
    ] {
        assert_eq!(changed(invalid), None, "{invalid:?}");
    }
}

#[test]
fn tags_are_edited_as_text_unless_an_item_has_a_comma() {
    let shown = r#"{"cities":["Paris, TX"],"tags":["Gift","VIP"]}"#;
    let fields = [
        ("shown", shown),
        ("value.0", r#"["Paris, TX"]"#),
        ("value.1", "VIP, New,"),
    ];
    let fields = fields.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let changed = edit::changed_traits(&Sent::of(fields.into())).unwrap();
    assert_eq!(Value::Map(changed).to_string(), r#"{"tags":["VIP","New"]}"#);
}

#[test]
fn any_search_text_becomes_a_valid_segment_condition() {
    use journey_expression::{Expression, Position, Site};
    let either = "customer.traits.plan == 'pro' || customer.traits.seats > 3";
    assert_eq!(search::segment_condition(" - ", either).unwrap(), either);
    for query in [TYPED, r"a\b (c +1", "@example.org Müller"] {
        let when = search::segment_condition(query, either).unwrap();
        assert!(when.starts_with(&format!("({either}) && ")), "{when}");
        let compiled = Expression::compile(&when, &Site::at(Position::Segment));
        assert!(compiled.is_ok(), "{when}");
    }
}

#[test]
fn the_placeholder_of_a_removed_customer_is_not_a_link() {
    for id in ["(erased)", "(moved)"] {
        let html = crate::widgets::links::customer("default", id).into_string();
        assert!(html.contains(id) && !html.contains("href"), "{html}");
    }
}
