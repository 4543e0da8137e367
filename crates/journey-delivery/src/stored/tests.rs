//! The declarations of all kinds, and what a stored connector can do with them.

use std::collections::BTreeSet;

use super::*;
use crate::key::Requirement;

const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----";

fn kind(name: &str) -> &'static Kind {
    KINDS.iter().find(|kind| kind.name == name).unwrap()
}

/// `pairs` are `KEY=VALUE`, separated by semicolons.
fn convert(pairs: &str) -> Result<Table, String> {
    let pairs = pairs.split(';').filter_map(|pair| pair.split_once('='));
    let settings = pairs
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .collect();
    let describe = |problem: &InvalidSetting| format!("{}: {}", problem.key, problem.reason);
    let kind = Kind::of_stored(&settings).map_err(|problem| describe(&problem))?;
    let table = kind
        .stored_table(&settings)
        .map_err(|problems| describe(&problems[0]))?;
    kind.parse(&table)?;
    Ok(table)
}

#[test]
fn every_example_default_and_choice_is_valid() {
    for kind in KINDS {
        let mut table = Table::new();
        let mut names = BTreeSet::new();
        for key in kind.keys() {
            assert!(names.insert(key.name), "{} is declared twice", key.name);
            if let Some(text) = key.default.or(key.example) {
                insert(&mut table, key.name, text.parse().unwrap());
            }
            if let Some(file) = key.file {
                insert(&mut table, file.name, file.example.parse().unwrap());
            }
        }
        kind.parse(&table).unwrap();
        for key in kind.keys() {
            for (choice, _) in key.choices {
                let mut table = table.clone();
                insert(
                    &mut table,
                    key.name,
                    value_of(key.value_type, choice).unwrap(),
                );
                kind.parse(&table).unwrap();
            }
            if let (Some(default), Some((first, _))) = (key.default, key.choices.first()) {
                assert_eq!(default.trim_matches('"'), *first);
            }
        }
    }
}

#[test]
fn every_preset_has_a_form_with_the_required_keys() {
    let mut ids = BTreeSet::new();
    for kind in KINDS {
        assert!(!kind.presets.is_empty(), "{}", kind.name);
        for preset in kind.presets {
            assert!(ids.insert(preset.id), "{}", preset.id);
            for field in preset.fields {
                kind.stored_key(field.key).unwrap();
            }
            let form = preset.form(&kind.keys());
            let find = |name: &str| form.iter().find(|field| field.key.name == name);
            assert!(find("ca").unwrap().is_advanced);
            for key in kind.keys().into_iter().filter(Key::is_required_if_stored) {
                assert!(!find(key.name).unwrap().is_advanced, "{}", key.name);
            }
        }
    }
}

/// Nodes of format 5 accept exactly these keys, so any other key needs `stored_since`.
#[test]
fn the_keys_of_format_5_keep_their_rules() {
    let names_where = |condition: fn(&Key) -> bool| {
        let keys = KINDS.iter().flat_map(|kind| kind.keys());
        let keys = keys.filter(|key| key.is_storable() && key.stored_since.is_none());
        let names: BTreeSet<&str> = keys.filter(condition).map(|key| key.name).collect();
        Vec::from_iter(names).join(" ")
    };
    assert_eq!(
        names_where(Key::is_secret),
        "api-key auth-token headers oauth.client-secret oauth.refresh-token password \
         receipts.secret secret secret-access-key service-account token url vapid-key"
    );
    assert_eq!(
        names_where(|key| key.is_destination),
        "endpoint kind oauth.tenant oauth.token-url provider region server tls url"
    );
    assert_eq!(
        names_where(|key| !key.is_secret() && !key.is_destination),
        "access-key-id account-sid allow-private breaker.failures breaker.open-for breaker.window \
         channels concurrency configuration-set dkim-selector feedback-id from idempotency-header \
         lost-answer message-stream messaging-service-sid model oauth.client-id oauth.scope \
         project-id rate receipts.topic return-path signature subject test-path timeout \
         unsubscribe user username workspace"
    );
}

#[test]
fn no_key_uses_the_files_or_credentials_of_the_node() {
    for kind in KINDS {
        for key in kind.keys() {
            if let Some(file) = key.file {
                let advice = kind.stored_key(file.name).unwrap_err();
                assert!(advice.contains(&format!("set `{}", key.name)), "{advice}");
                assert!(kind.stored_key(&format!("{}.a", file.name)).is_err());
                assert_eq!(kind.stored_name(file.name), key.name);
            }
            if key.name.contains("-file") {
                assert!(kind.stored_key(key.name).is_err(), "{}", key.name);
            }
            // A stored connector could never be saved.
            assert!(key.is_storable() || key.requirement == Requirement::Optional);
        }
    }
    for name in ["credentials", "credentials-file", "profile"] {
        assert!(kind("ses").stored_key(name).is_err(), "{name}");
    }
    let error = convert("kind=ses;region=eu-west-1;from=a@shop.example").unwrap_err();
    assert_eq!(error, "access-key-id: is required");
}

#[test]
fn texts_become_the_values_of_a_configuration_file() {
    let table = convert(&format!(
        "kind=http;url=https://api.example;allow-private=true;breaker.failures=3;channels=a, b;\
         headers.X.Key=1;query.key=2;responses=[{{ status = [404], outcome = 'success' }}];\
         ca={CERTIFICATE}"
    ));
    let expected = "kind = 'http'\nurl = 'https://api.example'\nallow-private = true\n\
                    breaker.failures = 3\nchannels = ['a', 'b']\nheaders.'X.Key' = '1'\n\
                    query.key = '2'\nresponses = [{ status = [404], outcome = 'success' }]";
    assert_eq!(table.unwrap(), expected.parse::<Table>().unwrap());
    for pairs in [
        "kind=openai;url=https://llm.example;model=a;parameters={ temperature = 0.5 }",
        "kind=twilio;account-sid=a;auth-token=b;whatsapp-replies={ help = 'Reply STOP' }",
        "kind=smtp;from=a@shop.example;dns-server=10.0.0.2:53",
    ] {
        convert(pairs).unwrap();
    }
}

#[test]
fn an_error_names_the_key_and_the_fix() {
    for (pairs, expected) in [
        ("kind=sms", "kind: must be one of `webhook`, `smtp`"),
        ("kind=smtp", "from: is required"),
        ("kind=smtp;concurrency=many", "concurrency: must be a whole"),
        ("kind=smtp;access-key-id=A", "kind `smtp` has no such key"),
        ("kind=smtp;oauth=a", "kind `smtp` has no such key"),
        ("kind=smtp;ca-file=/ca.pem", "set `ca` instead"),
        ("kind=smtp;ca=/ca.pem", "ca: must be the text of a PEM"),
        ("kind=smtp;ca=-----BEGIN PRIVATE KEY-----", "a private key"),
        ("kind=smtp;dns-server=dns", "must be an IP address"),
        ("kind=smtp;dns-server=0.0.0.0:53", "never allowed"),
        ("kind=smtp;retry.pause-max=1s", "[channels.NAME.retry]"),
        ("kind=http;headers=a", "set `headers.NAME` instead"),
        ("kind=http;responses=[", "must be a TOML value"),
        ("kind=openai;parameters.a=1", "set `parameters` instead"),
    ] {
        let error = convert(pairs).unwrap_err();
        assert!(error.contains(expected), "{pairs}: {error}");
    }
}

#[test]
fn a_section_rejects_unknown_and_missing_keys() {
    for (oauth, expected) in [
        (
            "{ client = 'a' }",
            "unknown field `client`, expected one of",
        ),
        ("{ tenant = 'a' }", "missing field `oauth.client-id`"),
        ("'a'", "expected a table"),
    ] {
        let table = format!("from = 'a@shop.example'\noauth = {oauth}");
        let error = kind("smtp").parse(&table.parse().unwrap()).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}
