//! Tests the parsing and the rules of policies.

use journey_types::{CatalogRevision, Channel, JourneyId, TimeSpan, Timestamp};

use crate::{Catalog, CheckReport, HoldAction, JourneyPattern, PublishedDocument, Source, check};

const HOUSE: &str = r#"
policy: house
purposes:
  service:   { default: granted }
  marketing: { default: denied, channels: [email, push] }
channels:
  email: { address: customer.traits.email, suppress_on: [bounced, complained] }
caps:
  service_daily: { max: 1, per: 24h, channels: [push, sms, email], scope: purpose, then: defer, opt_in: true }
  news: { max: 3, per: 7d, purposes: [marketing], then: skip }
quiet_hours: { zone: customer, from: "21:00", to: "08:00", then: defer, except: [service] }
exclusive:
  offers: { journeys: ["promo/*"], then: defer, for: 1d }
"#;

fn checked(text: &str) -> CheckReport {
    check(&[Source::new("policy.yaml", text)], &Catalog::default())
}

fn catalog(text: &str) -> Catalog {
    let report = checked(text);
    assert!(report.is_publishable(), "{}", report.render());
    let documents = report.documents.into_iter().map(|it| it.published(1));
    let documents: Vec<PublishedDocument> = documents.collect();
    Catalog::build(CatalogRevision::new(1), &documents).unwrap()
}

/// The first problem of a policy.
fn problem(text: &str) -> String {
    let report = checked(text);
    let first = report.diagnostics.first();
    first.map_or_else(String::new, |it| it.message.clone())
}

#[test]
fn a_new_version_gets_a_warning_for_the_rules_that_it_removes() {
    let published = catalog(HOUSE);
    let messages = |text: &str| -> Vec<String> {
        let report = check(&[Source::new("policy.yaml", text)], &published);
        assert!(report.is_publishable(), "{}", report.render());
        report
            .diagnostics
            .into_iter()
            .map(|it| it.message)
            .collect()
    };
    assert_eq!(
        messages("policy: house\ncaps: { news: { max: 1, per: 7d, then: skip } }\n"),
        [
            "this version replaces the published policy `house` and removes the purpose `marketing`, \
             the purpose `service`, the channel `email`, the cap `service_daily`, \
             the exclusive group `offers`, the quiet hours"
        ]
    );
    let changed = HOUSE.replace("max: 3", "max: 2");
    let moved = HOUSE.replace("policy: house", "policy: house\n---\npolicy: rules");
    for text in [HOUSE, changed.as_str(), moved.as_str(), "policy: other\n"] {
        let messages = messages(text);
        assert!(
            !messages.iter().any(|it| it.contains("removes")),
            "{messages:?}"
        );
    }
}

#[test]
fn a_policy_is_read_as_it_is_written() {
    let policies = catalog(HOUSE).policies;
    assert!(policies.grants_by_default("service"));
    assert!(!policies.grants_by_default("marketing"));
    assert!(!policies.grants_by_default("research"));
    let cap = &policies.caps["news"];
    assert_eq!((cap.max, cap.action), (3, HoldAction::Skip));
    let journey: JourneyId = "promo/spring".parse().unwrap();
    let email: Channel = "email".parse().unwrap();
    assert!(cap.coverage.covers("marketing", &email, &journey));
    assert!(!cap.coverage.covers("service", &email, &journey));
    let groups: Vec<_> = policies.groups_of(&journey).collect();
    assert_eq!(groups[0].0, "offers");
    assert_eq!(
        groups[0].1.action,
        HoldAction::Defer(TimeSpan::from_days(1))
    );
}

#[test]
fn the_same_policy_in_other_words_has_the_same_hash() {
    let other = HOUSE.replace("then: defer, for: 1d", "for: 24h");
    let (first, other) = (checked(HOUSE), checked(&other));
    assert_eq!(first.documents[0].hash, other.documents[0].hash);
}

#[test]
fn quiet_hours_end_in_the_customers_time_zone() {
    let policies = catalog(HOUSE).policies;
    let hours = &policies.quiet_hours[0];
    let at = |text: &str| -> Timestamp { Timestamp::parse(text).unwrap() };
    let end = |from: &str, zone: &str| hours.end_after(at(from), zone);
    assert_eq!(
        end("2026-01-05T22:30:00Z", "UTC"),
        at("2026-01-06T08:00:00Z")
    );
    assert_eq!(
        end("2026-01-05T22:30:00Z", "America/New_York"),
        at("2026-01-05T22:30:00Z")
    );
    assert_eq!(
        end("2026-01-05T21:00:00Z", "UTC"),
        at("2026-01-06T08:00:00Z")
    );
    assert_eq!(
        end("2026-01-05T08:00:00Z", "UTC"),
        at("2026-01-05T08:00:00Z")
    );
    assert!(!hours.hold("service"));
    assert!(hours.hold("marketing"));
}

/// Zones that change their clocks in 2026, north and south of the equator, with the days.
const CHANGES: [(&str, [&str; 2]); 10] = [
    ("Europe/London", ["2026-03-29", "2026-10-25"]),
    ("Europe/Berlin", ["2026-03-29", "2026-10-25"]),
    ("Europe/Athens", ["2026-03-29", "2026-10-25"]),
    ("America/New_York", ["2026-03-08", "2026-11-01"]),
    ("America/Chicago", ["2026-03-08", "2026-11-01"]),
    ("America/Los_Angeles", ["2026-03-08", "2026-11-01"]),
    ("America/Halifax", ["2026-03-08", "2026-11-01"]),
    ("Australia/Sydney", ["2026-04-05", "2026-10-04"]),
    ("Australia/Lord_Howe", ["2026-04-05", "2026-10-04"]),
    ("Pacific/Auckland", ["2026-04-05", "2026-09-27"]),
];

#[test]
fn a_message_waits_for_the_first_minute_that_is_not_quiet_also_where_clocks_change() {
    let text = HOUSE.replace(
        "from: \"21:00\", to: \"08:00\"",
        "from: \"22:30\", to: \"02:30\"",
    );
    let policies = catalog(&text).policies;
    let hours = &policies.quiet_hours[0];
    for (zone, days) in CHANGES {
        for day in days {
            let noon = Timestamp::parse(&format!("{day}T00:00:00Z")).unwrap();
            let begin = noon.minus(TimeSpan::from_hours(24));
            for n_steps in 0..(3 * 24 * 4) {
                let at = begin.plus(TimeSpan::from_ms(n_steps * 15 * 60 * 1_000));
                let end = hours.end_after(at, zone);
                assert_eq!(hours.end_after(end, zone), end, "{zone} {end} is quiet");
                if end > at {
                    let before = end.minus(TimeSpan::from_ms(1));
                    assert_eq!(
                        hours.end_after(before, zone),
                        end,
                        "{zone} {before} is not quiet"
                    );
                    assert!(
                        end.since(at) <= TimeSpan::from_hours(5),
                        "{zone} {at} waits for {end}"
                    );
                }
            }
        }
    }
}

#[test]
fn patterns_name_one_journey_or_all_that_begin_alike() {
    let matches = |pattern: &str, journey: &str| {
        let pattern = JourneyPattern::parse(pattern).unwrap();
        pattern.matches(&journey.parse().unwrap())
    };
    assert!(matches("promo/*", "promo/spring"));
    assert!(!matches("promo/*", "promotion"));
    assert!(matches("promo*", "promotion"));
    assert!(matches("*", "anything"));
    assert!(!matches("promo", "promotion"));
    for wrong in ["", "Promo", "promo/*/x", "**"] {
        assert_eq!(JourneyPattern::parse(wrong), None, "{wrong}");
    }
}

#[test]
fn invalid_settings_are_reported() {
    for (wrong, said) in [
        (
            "policy: p\ncaps: { a: { max: 0, per: 1d } }\n",
            "a whole number from 1 to 1000 is expected here, found the number 0",
        ),
        (
            "policy: p\ncaps: { a: { max: 1, per: 3w, then: digest } }\n",
            "cap `a` creates a digest, but has no content for it",
        ),
        (
            "policy: p\ncaps: { a: { max: 1, per: 9000h } }\n",
            "the window of a cap can be at most 366d",
        ),
        (
            "policy: p\nquiet_hours: { from: \"21:00\", to: \"21:00\" }\n",
            "quiet hours cannot start and end at the same time",
        ),
        (
            "policy: p\nchannels: { email: { address: event.properties.mail } }\n",
            "`event` cannot be used here: an address can only read the customer's data",
        ),
        (
            "policy: p\nchannels: { email: { rate: 500 per second } }\n",
            "`500 per second` is not a rate; write a whole number from 1 to 100000 and `/s`, `/m` or `/h`, such as `50/s`",
        ),
        (
            "policy: p\ncaps: { daily: { max: 4, per: 1d }, weekly: { max: 3, per: 7d } }\n",
            "cap `daily` has no effect: `weekly` is at least as strict over a longer period",
        ),
        (
            "policy: p\nexclusive: { a: { journeys: [\"Promo Spring\"] } }\n",
            "`Promo Spring` is not a journey id or pattern",
        ),
        (
            "policy: p\npurposes: { ads: { default: denied } }\n---\npolicy: q\npurposes: { ads: { default: granted } }\n",
            "policy `p` also defines the purpose `ads`",
        ),
    ] {
        assert_eq!(problem(wrong), said);
    }
}

#[test]
fn a_journey_names_caps_and_purposes_that_are_there() {
    let journey = |policy: &str| {
        format!(
            "journey: j\nentry: [{{ event: a }}]\npolicy: {policy}\nsteps:\n  s: {{ delay: 1d }}\n---{HOUSE}"
        )
    };
    assert_eq!(
        problem(&journey("{ caps: [service_dayly] }")),
        "there is no cap `service_dayly`, neither here nor published"
    );
    assert_eq!(
        problem(&journey("{ purpose: marketting }")),
        "no policy declares the purpose `marketting`"
    );
    let good = catalog(&journey(
        "{ purpose: marketing, priority: 70, caps: [service_daily] }",
    ));
    let plan = good.newest_plan(&"j".parse().unwrap()).unwrap();
    assert_eq!(plan.policy.priority, 70);
}

#[test]
fn a_retention_rule_needs_an_audience_a_long_period_and_a_condition_on_the_customer() {
    let policy = |rule: &str| format!("policy: house\nretention: {{ old: {{ {rule} }} }}");
    for (rule, expected) in [
        ("inactive_for: 30d", "`customers`"),
        ("customers: all, inactive_for: 30m", "the minimum is 1w"),
        (
            "customers: all, inactive_for: 30d, where: \"history.count('order') == 0\"",
            "history",
        ),
    ] {
        let found = problem(&policy(rule));
        assert!(found.contains(expected), "{rule}: {found}");
    }
    let hash = |rule: &str| checked(&policy(rule)).documents[0].hash.clone();
    assert_ne!(
        hash("customers: all, inactive_for: 30d"),
        hash("customers: anonymous, inactive_for: 30d")
    );
}

#[test]
fn tracking_and_the_safety_brake_exclude_service_unless_it_is_listed() {
    let yaml = "policy: p\ntracking: { consent: marketing, clicks: false }\n\
                safety_brake: { purposes: [service], journeys: ['promo/*'] }";
    let policies = catalog(yaml).policies;
    let (promo, other) = ("promo/a".parse().unwrap(), "other".parse().unwrap());
    let tracked = policies.tracking.unwrap().scope;
    assert!(tracked.covers("news", &other) && !tracked.covers("service", &other));
    let braked = policies.safety_brake.unwrap().scope;
    assert!(braked.covers("service", &promo));
    assert!(!braked.covers("service", &other) && !braked.covers("news", &promo));
}

#[test]
fn the_safety_brake_trips_only_above_a_threshold() {
    let policies = catalog("policy: p\nsafe_defaults: false\nsafety_brake: {}").policies;
    let brake = policies.safety_brake.unwrap();
    assert_eq!(brake.exceeded(1_000, 50, 3), None);
    assert_eq!(brake.exceeded(0, 0, 0), None);
    assert_eq!(
        brake.exceeded(100_000, 5_001, 0).unwrap().to_string(),
        "the bounce rate of 5.01% (5001 of 100000 emails) exceeds 5%"
    );
    assert_eq!(
        brake.exceeded(1_000, 0, 4).unwrap().to_string(),
        "the complaint rate of 0.4% (4 of 1000 emails) exceeds 0.3%"
    );
}

#[test]
fn invalid_tracking_and_brake_settings_are_rejected() {
    for (section, expected) in [
        ("tracking: { domains: [a.example] }", "`consent`"),
        ("tracking: { consent: marketing }", "need `domains`"),
        (
            "tracking: { consent: marketing, domains: ['*.a.example'] }",
            "not a domain",
        ),
        (
            "tracking: { consent: marketing, domains: [a], except_links: [/reset] }",
            "beginning of a URL",
        ),
        (
            "tracking: { consent: marketing, domains: [a], utm: { term: '{customer}' } }",
            "unknown placeholder",
        ),
        ("safety_brake: { bounce_rate: 101% }", "not a valid rate"),
        ("safety_brake: { window: 8d }", "must be from 1h"),
        ("message_log: { keep_for: 366d }", "must be from 1h"),
        (
            "channels: { a: { inbox: { keep_for: 366d } } }",
            "must be from 1s",
        ),
        ("report_retention: 12h", "must be from 1d"),
        (
            "workspace: shop\nreport_retention: 9d",
            "shared by all workspaces",
        ),
        (
            "safety_brake: {}\n---\npolicy: q\nsafety_brake: {}",
            "also defines the setting `safety_brake`",
        ),
    ] {
        let problem = problem(&format!("policy: p\n{section}"));
        assert!(problem.contains(expected), "{section}: {problem}");
    }
}

#[test]
fn a_warm_up_grows_to_its_end_and_holds_on_bad_rates() {
    let policy = |rule: &str| format!("policy: p\nchannels: {{ email: {{ warm_up: {rule} }} }}");
    let yaml = policy("{ from: 100, to: 350, doubles_every: 2d }");
    let warm_up = catalog(&yaml).policies.channels["email"].warm_up.unwrap();
    let limits: Vec<u32> = (0..).map_while(|it| warm_up.limit(it)).collect();
    assert_eq!(limits, [100, 141, 200, 283, 350]);
    assert_eq!(warm_up.limit(u32::MAX), None);
    let holds = [(30, 1), (31, 0), (0, 5)].map(|it| warm_up.hold(1_000, it.0, it.1).is_some());
    assert_eq!(holds, [false, true, true]);
    assert!(problem(&policy("{ from: 9, to: 8 }")).contains('9'));
    assert!(problem(&policy("{ from: 1, to: 8, doubles_every: 36h }")).contains("whole days"));
}
