//! Broadcasts are valid documents, and are read back as they were written.

use jiff::Timestamp;
use journey_model::{Catalog, IfPassed, Source, check};
use journey_types::TimeSpan;

use super::{
    Audience, Broadcast, Goal, Schedule, check_message, id_of, set_body, set_subject, unused_id,
};
use crate::document::document;
use crate::value::Value;

const ID: &str = "broadcast/spring";

fn message(subject: &str, body: &str) -> Value {
    let variant = Value::map([
        ("channel", "email".into()),
        ("subject", subject.into()),
        ("markdown", body.into()),
    ]);
    Value::map([("variants", vec![variant].into())])
}

fn elaborate(is_local: bool) -> Broadcast {
    Broadcast {
        audience: Audience {
            segments: vec!["vip".to_owned(), "uk".to_owned()],
            condition: r#"customer.traits.?plan.orValue("") == "a: #b""#.to_owned(),
        },
        schedule: Some(Schedule::parse("2037-05-01T09:00", "europe/berlin", is_local).unwrap()),
        spread: TimeSpan::parse("2h").unwrap(),
        goal: Some(Goal {
            event: "Order Completed".to_owned(),
            within: "3d".to_owned(),
            revenue: "order \"total\"".to_owned(),
        }),
        excluded: journey_content::CopyProblem::ALL.into(),
        ..Broadcast::new(ID, "Spring: 20% off", "default")
    }
}

#[test]
fn every_change_of_settings_is_valid_and_is_read_back() {
    let plain = Broadcast::new(ID, "", "default");
    let segments = "---\nsegment: vip\nwhen: has(customer.traits.vip)\n\
                    ---\nsegment: uk\nwhen: has(customer.traits.uk)\n";
    let text = plain.documents(&message("Hi", "Hello")).unwrap();
    let mut text = format!("# Kept\n{text}{segments}");
    let local = IfPassed::ALL.map(|if_passed| {
        let mut broadcast = elaborate(true);
        broadcast.schedule.as_mut().unwrap().if_passed = if_passed;
        broadcast
    });
    let others = [elaborate(false), plain.resend(ID), plain.clone()];
    for broadcast in [plain].into_iter().chain(local).chain(others) {
        text = broadcast.write(&text).unwrap();
        let report = check(&[Source::new("test", &text)], &Catalog::default());
        assert!(report.is_publishable(), "{}\n{text}", report.render());
        let journey = document(&text, "journey", ID).unwrap().value;
        assert_eq!(Broadcast::of(&journey), broadcast, "{text}");
        assert!(broadcast.describes(&journey), "{text}");
        assert!(text.starts_with("# Kept\n"), "{text}");
    }
}

#[test]
fn a_journey_that_allows_reentry_is_not_described() {
    let text = elaborate(false).documents(&message("Hi", "Hello")).unwrap();
    let edited = document(&text.replace("never", "always"), "journey", ID).unwrap();
    assert!(!Broadcast::of(&edited.value).describes(&edited.value));
}

#[test]
fn an_audience_is_split_only_where_its_meaning_stays() {
    for (expression, n_segments) in [
        ("", 0),
        (r#""a" in customer.segments || "b" in customer.segments"#, 2),
        (r#"("a" in customer.segments) && ((x) && (y))"#, 1),
        (r#"("a" in customer.segments) && (x) || (y)"#, 0),
        (r#""a" in customer.segments && "b" in customer.segments"#, 0),
    ] {
        let audience = Audience::of(expression);
        assert_eq!(audience.segments.len(), n_segments, "{expression}");
        assert_eq!(audience.expression(), expression);
    }
}

#[test]
fn a_time_that_has_passed_is_rejected_or_reported() {
    let at = |text: &str| text.parse::<Timestamp>().unwrap();
    let local = Schedule::parse("2037-05-01 09:00", "Europe/Berlin", true).unwrap();
    assert_eq!(local.check(at("2037-05-01T06:59:00Z")), Ok(()));
    let error = |now| local.check(at(now)).unwrap_err().to_string();
    assert!(error("2037-05-01T06:59:45Z").contains("less than 30 seconds"));
    assert!(error("2037-05-01T07:10:00Z").contains("past in Europe/Berlin"));
    assert_eq!(local.passed_zones(at("2037-04-30T18:59:00Z")), None);
    let passed = local.passed_zones(at("2037-05-01T03:40:00Z")).unwrap();
    assert!(passed.contains("UTC+05:30 and further east"), "{passed}");
    let open_until = |published_at| local.open_until(at(published_at));
    assert_eq!(
        open_until("2037-04-30T18:59:00Z"),
        at("2037-05-01T21:01:00Z")
    );
    assert_eq!(
        open_until("2037-05-01T03:40:00Z"),
        at("2037-05-02T04:41:00Z")
    );
}

#[test]
fn a_resend_names_its_original_until_its_audience_changes() {
    let mut audience = elaborate(true).resend("broadcast/again").audience;
    assert_eq!(audience.resent_broadcast(), Some(ID));
    audience.condition += " || true";
    assert_eq!(audience.resent_broadcast(), None);
}

#[test]
fn one_subject_does_not_replace_several() {
    let mut content = message("Hi", "Hello");
    set_subject(&mut content, "Again").unwrap();
    set_body(&mut content, "html", "<p>Bye</p>").unwrap();
    set_body(&mut content, "markdown", "Bye").unwrap();
    assert_eq!(content, message("Again", "Bye"));
    let variant = content.get("variants").unwrap().items()[0].clone();
    content.set("variants", vec![variant.clone(), variant].into());
    assert!(set_subject(&mut content, "Hi").is_err());
}

#[test]
fn ambiguous_or_incomplete_input_is_rejected() {
    for time in ["2037-05-01", "2037-05-01T09:00+02:00", "05/01/2037 9:00"] {
        assert!(Schedule::parse(time, "UTC", false).is_err(), "{time}");
    }
    assert!(Schedule::parse("2037-05-01 09:00", "Berlin", false).is_err());
    assert_eq!(id_of("spring"), id_of(ID));
    assert_eq!(unused_id("Spring!", |id| id == ID), "broadcast/spring_2");
    assert!(id_of(&unused_id(&"Long name ".repeat(20), |_| false)).is_ok());
    assert!(id_of("Spring sale").is_err());
    assert!(check_message(&message(" ", "Hello")).is_err());
    assert!(check_message(&message("Hi", "")).is_err());
}

#[test]
fn a_provider_template_or_a_request_needs_no_body() {
    for (variant, is_complete) in [
        ("channel: whatsapp, template_id: HX01", true),
        ("channel: slack, request: { json: { text: Hi } }", true),
        ("channel: whatsapp, template_id: ''", false),
    ] {
        let text = format!("content: news\nvariants: [ {{ {variant} }} ]\n");
        let content = document(&text, "content", "news").unwrap().value;
        assert_eq!(check_message(&content).is_ok(), is_complete, "{variant}");
    }
}

#[test]
fn a_copied_content_keeps_its_tone_learning() {
    let source = "content: tip\nlearn_tones: [warm]\nvariants:\n\
                  - { channel: push, body: Hi }\n\
                  - { channel: push, tone: warm, body: Hello }\n";
    let original = document(source, "content", "tip").unwrap().value;
    let broadcast = Broadcast::new(ID, "", "default");
    let text = broadcast.documents(&original).unwrap();
    let copy = document(&text, "content", ID).unwrap().value;
    assert_eq!(copy.get("learn_tones"), original.get("learn_tones"));
}
