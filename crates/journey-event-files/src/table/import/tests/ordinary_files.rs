//! Lists in other languages, and the files that a database writes.

use super::super::{ImportDoubt, ImportOptions};
use super::{column, options, plan, read, read_with};

/// The traits of the only row of a list.
fn traits(text: &str) -> String {
    let identify = read(text).pop().unwrap();
    identify[identify.find('{').unwrap()..].to_owned()
}

#[test]
fn without_an_id_column_the_address_is_the_id_in_lower_case() {
    for header in ["Email\n", "E-Mail-Adresse\n", "Correo electrónico\n", ""] {
        assert_eq!(
            read(&format!("{header} Ann@X.example ")),
            [r#"email:ann@x.example identify 2026-03-01 {"email":"Ann@X.example"}"#],
            "{header}"
        );
    }
    let grouped = "Kunde,Details\nE-Mail-Adresse,Status\na@x.example,abgemeldet";
    assert!(read(grouped)[0].starts_with("email:a@x.example unsubscribed "));
    assert!(read("Email\nAnn <A@x.example>")[0].starts_with("email:a@x.example "));
    assert!(read("Courriel;Pays\na@x.example;ID")[0].starts_with("email:a@x.example "));
}

#[test]
fn beside_an_id_only_the_main_address_becomes_the_email() {
    assert_eq!(
        traits("id,Kontakt\n7,a@x.example"),
        r#"{"email":"a@x.example","kontakt":"a@x.example"}"#
    );
    assert_eq!(traits("user_id\na@x.example"), "{}");
    let further = "id,billing_email\n7,a@x.example";
    assert_eq!(traits(further), r#"{"billing_email":"a@x.example"}"#);
    let notices = plan(further, options()).unwrap().notices();
    assert!(notices[0].contains("'billing_email=email'"), "{notices:?}");
}

#[test]
fn an_export_with_translated_labels_sets_the_address_and_the_names() {
    assert_eq!(
        traits("Emailadresse,Vorname,MEMBER_RATING\np@x.example,Petra,3"),
        r#"{"email":"p@x.example","first_name":"Petra","member_rating":3,"vorname":"Petra"}"#
    );
}

#[test]
fn any_column_with_a_language_or_a_zone_sets_it() {
    for (header, value, expected) in [
        ("language", "DE", r#"{"language":"DE","locale":"de"}"#),
        (
            "Sprache",
            "Deutsch",
            r#"{"locale":"de","sprache":"Deutsch"}"#,
        ),
        (
            "ui_lang",
            "English (GB)",
            r#"{"locale":"en-GB","ui_lang":"English (GB)"}"#,
        ),
        ("locale", "French", r#"{"locale":"fr"}"#),
        ("zone", "West", r#"{"zone":"West"}"#),
        ("locale", "de_CH", r#"{"locale":"de_CH"}"#),
        ("lang;locale", "fr;de", r#"{"lang":"fr","locale":"de"}"#),
        ("course_language", "de", r#"{"course_language":"de"}"#),
        ("language:text", "de", r#"{"language":"de"}"#),
        (
            "time_zone",
            "Pacific Time (US & Canada)",
            r#"{"time_zone":"America/Los_Angeles"}"#,
        ),
        (
            "timezone",
            "(GMT+01:00) Amsterdam, Bern",
            r#"{"timezone":"Europe/Amsterdam"}"#,
        ),
        (
            "tz",
            "London",
            r#"{"timezone":"Europe/London","tz":"London"}"#,
        ),
        (
            "region",
            "Asia/Tokyo",
            r#"{"region":"Asia/Tokyo","timezone":"Asia/Tokyo"}"#,
        ),
        (
            "store_timezone",
            "Asia/Tokyo",
            r#"{"store_timezone":"Asia/Tokyo"}"#,
        ),
    ] {
        assert_eq!(traits(&format!("id;{header}\nann;{value}")), expected);
    }
    let unknown = plan("id,Time Zone\na,Berlin\nb,Moon", options()).unwrap();
    let doubt = ImportDoubt::Unknown("time zone", "Moon".to_owned());
    assert_eq!(unknown.columns()[1].doubt(), Some(doubt));
}

#[test]
fn postgres_arrays_booleans_and_times_are_read() {
    let quoted = r#""{""key account"",""a \""b\"", c"",NULL,7}""#;
    for header in ["tags", "features", "features:list"] {
        assert_eq!(
            column(header, &["{}", "{vip,beta}", quoted]),
            [
                "[]",
                r#"["vip","beta"]"#,
                r#"["key account","a \"b\", c","7"]"#
            ]
        );
    }
    assert_eq!(column("sizes", &["{1,2}", "{}"]), ["[1,2]", "[]"]);
    assert_eq!(column("x", &["{}", r#""{""a"":1}""#]), ["{}", r#"{"a":1}"#]);
    assert_eq!(column("is_champion", &["t", "f"]), ["true", "false"]);
    assert_eq!(column("gender", &["f"]), [r#""f""#]);
    for text in [
        "{{name}}",
        "{first name}",
        "{6F9619FF-8B86-D011-B42D-00C04FC964FF}",
    ] {
        assert_eq!(column("x", &[text]), [format!("\"{text}\"")]);
    }
    assert_eq!(
        column(
            "x",
            &["2026-01-05 09:00:00.123456+01", "2026-01-05 09:00:00+05:30"]
        ),
        [r#""2026-01-05T08:00:00.123Z""#, r#""2026-01-05T03:30:00Z""#]
    );
    assert_eq!(
        read("id|n\nann|1\n(1 row)"),
        [r#"ann identify 2026-03-01 {"n":1}"#]
    );
}

#[test]
fn an_empty_cell_clears_its_trait_only_on_request() {
    let list = "id,email,plan,seats,consent.news\nann,invalid,,3,";
    assert_eq!(traits(list), r#"{"seats":3}"#);
    let clearing = ImportOptions {
        clears_empty: true,
        ..options()
    };
    assert_eq!(
        read_with(list, clearing)[1..],
        [r#"ann identify 2026-03-01 {"plan":null,"seats":3}"#]
    );
}
