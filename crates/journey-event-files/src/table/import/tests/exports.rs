//! The exports of other tools, and opt-outs in any spelling.

use journey_types::phone::Country;
use journey_types::{Timestamp, Value};

use super::super::{ImportDoubt, ImportMapping, ImportOptions, ImportPlan, ImportTable};
use super::{column, options, plan, read, read_with};

/// The answers and the problems of a list, such as `ann unsubscribed email` or `3: bad_consent`.
fn answers_of(plan: &ImportPlan) -> String {
    let lines = plan.events().filter_map(|(line, outcome)| match outcome {
        Ok(event) if event.name.as_str() == "identify" => None,
        Ok(event) => {
            let is_opt_in = event.properties.get("granted") == Some(&Value::Bool(true));
            let name = if is_opt_in {
                "yes"
            } else {
                event.name.as_str()
            };
            let scope = ["purpose", "channel"].map(|it| event.properties.get(it)?.as_text());
            let mut words = vec![event.customer.customer.as_str(), name];
            words.extend(scope.into_iter().flatten());
            Some(words.join(" "))
        }
        Err(problem) => Some(format!("{line}: {}", problem.reason)),
    });
    lines.collect::<Vec<_>>().join(", ")
}

fn answers(text: &str) -> String {
    answers_of(&plan(text, options()).unwrap())
}

const EXPORTS: [(&str, &str, &str); 8] = [
    (
        "Mailchimp",
        "Email Address,OPTIN_TIME,CC,UNSUB_TIME,UNSUB_REASON\n\
         a@x.example,2025-03-01 10:00:00,ID,2025-06-02 09:00:00,NORMAL\n\
         b@x.example,2025-03-01 10:00:00,US,,",
        "email:a@x.example unsubscribed email",
    ),
    (
        "Mailchimp",
        "Email Address,CLEAN_TIME\na@x.example,2025-06-02 09:00:00",
        "email:a@x.example unsubscribed email, email:a@x.example message_bounced email",
    ),
    (
        "Customer.io",
        r#"id,cio_id,email,unsubscribed,cio_subscription_preferences
a,1,,false,"{""topics"":{""topic_1"":true}}"
b,2,,false,"{""topics"":{""topic_1"":true,""topic_2"":false}}"
c,3,,false,"{""channels"":{""sms"":false}}"
,4,d@x.example,true,
e,5,,false,"{""topics"":""#,
        "b unsubscribed, c unsubscribed sms, email:d@x.example unsubscribed, 6: bad_consent, \
         e unsubscribed",
    ),
    (
        "Braze",
        "user_id,email_subscribe,push_subscribe\na,subscribed,unsubscribed\nb,opted_in,",
        "a unsubscribed push, b yes marketing email",
    ),
    (
        "Klaviyo",
        r#"Email,Email Marketing Consent,Email Suppressions
a@x.example,NEVER_SUBSCRIBED,[]
b@x.example,UNSUBSCRIBED,"[{""reason"":""SPAM_COMPLAINT""}]""#,
        "email:b@x.example unsubscribed email, email:b@x.example message_complained email",
    ),
    (
        "listmonk",
        r#"uuid,email,attributes,status
1,a@x.example,"{""status"":""gold""}",enabled
2,b@x.example,{},blocklisted
3,c@x.example,"{""unsubscribed"":true}",enabled"#,
        "email:b@x.example unsubscribed, email:c@x.example unsubscribed",
    ),
    (
        "HubSpot",
        "Email,Marketing contact status,Opted out of email: News,Marketing emails bounced\n\
         a@x.example,Marketing contact,,2\nb@x.example,Non-marketing contact,,\n\
         c@x.example,Marketing contact,Opted Out,",
        "email:b@x.example unsubscribed email, email:c@x.example unsubscribed email",
    ),
    (
        "Shopify",
        "Customer ID,Accepts Email Marketing,Accepts SMS Marketing\n'7001,yes,no",
        "7001 yes marketing email, 7001 unsubscribed sms",
    ),
];

#[test]
fn an_export_is_recognized_and_keeps_its_opt_outs() {
    for (vendor, text, expected) in EXPORTS {
        for mapping in [ImportMapping::ByName, ImportMapping::Guessed] {
            let is_guessed = mapping == ImportMapping::Guessed;
            let options = ImportOptions {
                mapping,
                ..options()
            };
            let plan = plan(text, options).unwrap();
            assert_eq!(plan.vendor(), Some(vendor));
            // The form adds the prefix of an id after the guess.
            let ids = |text: &str| text.replace(if is_guessed { "email:" } else { "\0" }, "");
            assert_eq!(ids(&answers_of(&plan)), ids(expected), "{text}");
        }
    }
}

#[test]
fn an_opt_out_counts_in_any_spelling() {
    for (header, yes, no, expected) in [
        ("Opt-Out", "x", "0", "a unsubscribed"),
        ("do_not_email", "TRUE", "false", "a unsubscribed email"),
        (
            "unsubscribed_at",
            "1700000000",
            "0000-00-00",
            "a unsubscribed",
        ),
        ("unsubscribed", "13.01.2026", "NULL", "a unsubscribed"),
        ("smsOptIn", "no", "yes", "a unsubscribed sms"),
        ("Status", "Unsubscribed", "trial", "a unsubscribed"),
        ("marketing_status", "opted-out", "active", "a unsubscribed"),
        (
            "hard_bounce",
            "550 no such user",
            "no",
            "a unsubscribed email",
        ),
        ("opt_out", "ask Bob", "no", "2: bad_consent, a unsubscribed"),
        ("unsubscribe_url", "https://x.example/a", "yes", ""),
        ("newsletter", "weekly", "daily", ""),
        ("payment_status", "bounced", "denied", ""),
        ("email_disabled", "true", "false", "a unsubscribed email"),
        ("emails_enabled", "f", "t", "a unsubscribed email"),
        ("no_marketing", "1", "0", "a unsubscribed"),
        ("Désabonné", "oui", "non", "a unsubscribed"),
        (
            "email_status",
            "gone",
            "active",
            "2: bad_consent, a unsubscribed email",
        ),
        ("WhatsApp No", "+4917155501", "+4917155502", ""),
        ("disabled", "true", "false", ""),
    ] {
        let text = format!("id,{header}\na,{yes}\nb,{no}");
        assert_eq!(answers(&text), expected, "{header}");
    }
}

#[test]
fn a_general_status_opts_out_only_by_a_refusal() {
    let of = |statuses: &str| {
        let rows = statuses
            .split(',')
            .map(|status| format!("{status},{status}"));
        let list = format!("id,status\n{}", rows.collect::<Vec<_>>().join("\n"));
        let plan = plan(&list, options()).unwrap();
        (answers_of(&plan), plan.columns()[1].doubt())
    };
    let expected = "pending unsubscribed, junk unsubscribed, undeliverable unsubscribed email";
    assert_eq!(
        of("trial,pending,junk,undeliverable,cancelled,gold"),
        (expected.to_owned(), None)
    );
    let expected = "cancelled unsubscribed, complained unsubscribed";
    assert_eq!(
        of("active,cancelled,complained"),
        (expected.to_owned(), None)
    );
    let doubt = ImportDoubt::Status("cancelled".to_owned());
    assert_eq!(of("active,cancelled"), (String::new(), Some(doubt)));
    assert_eq!(
        answers("id,last_order\nann,\"{\"\"status\"\":\"\"pending\"\"}\""),
        ""
    );
}

#[test]
fn an_unknown_column_that_may_hold_refusals_gets_a_warning() {
    for list in ["id,bounced_twice\nann,yes", "id,email_status\nann,gone"] {
        let plan = plan(list, options()).unwrap();
        assert_eq!(
            plan.columns()[1].doubt(),
            Some(ImportDoubt::Consent),
            "{list}"
        );
    }
}

#[test]
fn mailchimp_subscribers_opt_in_unless_the_file_or_the_user_says_otherwise() {
    let list = "Email Address,MEMBER_RATING,CONFIRM_TIME\na@x.example,2,2025-03-01 10:00:00";
    let opt_in = r#"email:a@x.example consent 2025-03-01 {"channel":"email","granted":true,"purpose":"marketing"}"#;
    assert_eq!(read(list)[0], opt_in);
    let named = plan(list, options())
        .unwrap()
        .with_file_name("nonsubscribed_members_export.csv");
    assert_eq!(answers_of(&named), "");
    let mut chosen = options();
    chosen.add_answer("consent.news.email").unwrap();
    assert_eq!(
        answers_of(&plan(list, chosen).unwrap()),
        "email:a@x.example yes news email"
    );
    let undated = plan("Email Address,MEMBER_RATING\na@x.example,2", options()).unwrap();
    assert_eq!(answers_of(&undated), "");
    assert!(undated.notices()[1].contains("nobody opts in"));
}

#[test]
fn a_row_that_is_not_imported_keeps_its_opt_out_and_loses_its_opt_in() {
    let text = "id,name,email,consent.news\n,,a@x.example,no\n,,b@x.example,yes\n\
                c,Lee, Cem,c@x.example,no\nd,Lee, Dee,d@x.example,yes";
    assert_eq!(
        answers(text),
        "2: no_customer, email:a@x.example consent news, 3: no_customer, 4: bad_columns, \
         c consent news, 5: bad_columns"
    );
}

#[test]
fn an_opt_out_names_its_address_and_a_recognized_column_stays_a_trait() {
    assert_eq!(
        read("id,email,opt_out\nann,a@x.example,true"),
        [
            r#"ann unsubscribed 2026-03-01 {"address":"a@x.example","granted":false}"#,
            r#"ann identify 2026-03-01 {"email":"a@x.example","opt_out":true}"#,
        ]
    );
}

#[test]
fn options_cover_a_whole_file_and_map_a_topic() {
    let list = "id\nann";
    let notices = |options| {
        plan(list, options)
            .unwrap()
            .with_file_name("x/Unsubscribed.csv")
            .notices()
    };
    assert!(notices(options())[0].contains("--everyone unsubscribed"));
    let mut everyone = options();
    everyone.add_answer("unsubscribed.all.sms").unwrap();
    assert!(everyone.add_answer("plan").is_err());
    assert!(notices(everyone.clone()).is_empty());
    assert_eq!(
        answers_of(&plan(list, everyone).unwrap()),
        "ann unsubscribed sms"
    );

    let renamed = |text: &str, from: &str| {
        let renames = vec![(from.to_owned(), "consent.news".to_owned())];
        plan(
            text,
            ImportOptions {
                renames,
                ..options()
            },
        )
    };
    let topic = renamed(EXPORTS[2].1, "cio_subscription_preferences/topics/topic_2");
    assert!(answers_of(&topic.unwrap()).starts_with("b consent news, c "));
    let inverted = renamed(
        "id,Unsubscribed from all email",
        "Unsubscribed from all email",
    );
    assert!(inverted.unwrap_err().contains("would become opt-ins"));
    let widened = renamed("id,Accepts SMS\nann,yes", "Accepts SMS").unwrap();
    let warning = widened.columns()[1].warning().unwrap();
    assert!(warning.contains("=consent.PURPOSE.sms'"), "{warning}");
}

#[test]
fn json_lines_are_read_with_their_times_and_zones() {
    let mut table = ImportTable::new(options());
    for (line, text) in (1..).zip([
        r#"{"external_id":"a","time_zone":"Eastern Time (US & Canada)","devices":[{"os":"iOS"}]}"#,
        r#"{"braze_id":"2","email":"b@x.example","email_subscribe":"unsubscribed",
            "time_zone":"Mexico City","custom_attributes":{"seen":"2020-07-10 15:00:00.000 UTC"}}"#,
    ]) {
        table.push_json(line, text).unwrap();
    }
    let event = table.push_json(3, r#"{"userId":"a","event":"Paid"}"#);
    assert!(event.unwrap_err().message.contains("journeyctl ingest"));
    let plan = table.finish().unwrap();
    assert_eq!(answers_of(&plan), "email:b@x.example unsubscribed email");
    let events = plan.events().map(|(_, it)| it.unwrap());
    let traits: Vec<_> = events
        .map(|it| Value::Map(it.properties).to_string())
        .collect();
    assert_eq!(traits[0], r#"{"time_zone":"America/New_York"}"#);
    let expected = r#""seen":"2020-07-10T15:00:00Z","time_zone":"America/Mexico_City"}"#;
    assert!(traits[2].ends_with(expected), "{traits:?}");
    assert_eq!(
        column(
            "x:date",
            &["2025-03-01 10:00:00.123456 +0100 CET", "1700000000"]
        ),
        [r#""2025-03-01T09:00:00.123Z""#, r#""2023-11-14T22:13:20Z""#]
    );
}

#[test]
fn braze_summaries_are_imported_and_all_products_count_as_purchase() {
    let row = r#"{"external_id":"a","custom_events":[{"name":"no times","count":1},
        {"name":"Login","first":"2020-01-01T00:00:00.000Z","last":"2020-02-01T00:00:00.000Z","count":9}],
        "purchases":[{"name":"hat","first":"2020-03-01 15:00:00.000 UTC","last":"2020-04-01","count":2},
        {"name":"cap","first":"2020-05-01T00:00:00Z","last":"2020-05-01T00:00:00Z","count":1}]}"#;
    let mut table = ImportTable::new(options());
    table.push_json(1, row).unwrap();
    let plan = table.finish().unwrap();
    let read = plan.events().map(|(_, it)| match it {
        Ok(event) => Value::Map(event.properties).to_string(),
        Err(problem) => problem.reason.to_string(),
    });
    let expected = [
        "{}",
        r#"{"purchase":{"count":3,"first":"2020-03-01T15:00:00Z","last":"2020-05-01T00:00:00Z"}}"#,
        "bad_summary",
        r#"{"Login":{"count":9,"first":"2020-01-01T00:00:00Z","last":"2020-02-01T00:00:00Z"}}"#,
    ];
    assert_eq!(read.collect::<Vec<_>>(), expected);
}

#[test]
fn tags_become_lists_and_json_keeps_its_structure() {
    let tags = [
        r#""""Gift"",""VIP""""#,
        r#""[""Gift"",""VIP""]""#,
        "Gift, VIP",
        r#""Gift;VIP""#,
    ];
    assert_eq!(column("TAGS", &tags), [r#"["Gift","VIP"]"#; 4]);
    assert_eq!(column("x:list", &["Ex-VIP", "[]"]), [r#"["Ex-VIP"]"#, "[]"]);
    assert_eq!(column("x", &[r#""{""a"":1}""#]), [r#"{"a":1}"#]);
}

#[test]
fn an_invalid_address_is_reported_and_left_out() {
    let list = "id,email,phone,plan\nann,not an address,0171 5550100,pro";
    let lines = read(list);
    assert!(lines[0].contains("not an email address"), "{lines:?}");
    assert!(lines[1].contains("--phone-country"), "{lines:?}");
    assert_eq!(lines[2], r#"ann identify 2026-03-01 {"plan":"pro"}"#);
    let in_germany = ImportOptions {
        phone_country: Country::new("DE"),
        ..options()
    };
    assert!(read_with(list, in_germany)[1].contains(r#""phone":"+491715550100""#));
    assert_eq!(column("phone:text", &["5550100"]), [r#""5550100""#]);
    assert_eq!(column("phone", &["+1 555 0100"]), [r#""+1 555 0100""#]);
}

#[test]
fn the_date_of_a_list_includes_its_whole_day() {
    let now = Timestamp::parse("2026-03-01T12:00:00Z").unwrap();
    let as_of = |text| ImportOptions::read_as_of(text, "UTC", now).map(|it| it.to_string());
    assert_eq!(as_of("2026-02-01").unwrap(), "2026-02-01T23:59:59.999Z");
    assert_eq!(
        as_of("2026-02-01T09:00:00Z").unwrap(),
        "2026-02-01T09:00:00Z"
    );
    assert_eq!(as_of("2026-03-01").unwrap(), "2026-03-01T12:00:00Z");
    assert_eq!(as_of("2026-03-02"), None);
}
