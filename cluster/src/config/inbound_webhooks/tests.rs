//! Mistakes in `[inbound-webhooks]`, whose errors must not quote a secret.

use crate::config::{Layers, load};

const SECRET: &str = "whsec_c2VjcmV0LW9mLXRoaXMtdGVzdC1vbmx5";

/// Loads a section. Returns the configuration as diagnostics print it, or the error.
fn loaded(name: &str, keys: &str, secrets: &str) -> Result<String, String> {
    let directory = tempfile::tempdir().unwrap();
    let [secret_file, file] = ["secret", "node.toml"].map(|it| directory.path().join(it));
    std::fs::write(&secret_file, secrets).unwrap();
    let keys = keys.replace(
        "FILE",
        &format!("secret-file = '{}'", secret_file.display()),
    );
    std::fs::write(&file, format!("[inbound-webhooks.{name}]\n{keys}")).unwrap();
    let layers = Layers {
        file: Some(file),
        ..Layers::default()
    };
    let config = load(layers).map_err(|error| error.to_string())?;
    let endpoints = super::endpoints(&config.inbound_webhooks);
    Ok(format!("{config:?} {endpoints:?}"))
}

#[test]
fn a_secret_file_can_come_from_any_editor_and_is_never_printed() {
    let secrets = format!("\u{feff}{SECRET} \r\n\r\n{SECRET}\r\n");
    let printed = loaded("a", "verify = 'standard-webhooks'\nFILE", &secrets).unwrap();
    assert!(
        printed.contains("verifier: Verifier(StandardWebhooks),"),
        "{printed}"
    );
    assert!(!printed.contains(SECRET), "{printed}");
}

#[test]
fn each_mistake_is_reported_without_the_secret() {
    let three = [SECRET; 3].join("\n");
    let as_path = format!("verify = 'stripe'\nsecret-file = '{SECRET}'");
    let inline = format!("verify = 'stripe'\nsecret = '{SECRET}'");
    let not_base64 = format!("{SECRET}!");
    for (name, keys, secrets, expected) in [
        (
            "a",
            "verify = 'paypal'\nFILE",
            SECRET,
            "expected one of `stripe`",
        ),
        ("a", "FILE", SECRET, "missing field `verify`"),
        ("a", &*as_path, SECRET, "`secret-file` cannot be read"),
        ("a", &*inline, SECRET, "unknown field `secret`"),
        ("a", "verify = 'stripe'\nFILE", "\n", "has 0 secrets"),
        ("a", "verify = 'stripe'\nFILE", &*three, "has 3 secrets"),
        (
            "a",
            "verify = 'shopify'\nFILE",
            "short",
            "less than 16 bytes",
        ),
        (
            "a",
            "verify = 'standard-webhooks'\nFILE",
            &*not_base64,
            "not Base64",
        ),
        (
            "a",
            "verify = 'secret-url'\nFILE",
            &*not_base64,
            "at least 32 letters",
        ),
        ("a", "verify = 'hmac'\nFILE", SECRET, "set `header`"),
        (
            "a",
            "verify = 'stripe'\nprefix = 'v1='\nFILE",
            SECRET,
            "apply only to",
        ),
        (
            "a",
            "verify = 'shopify'\ntolerance = '1m'\nFILE",
            SECRET,
            "signs no time",
        ),
        (
            "a",
            "verify = 'stripe'\ntolerance = '2d'\nFILE",
            SECRET,
            "from 1s to 24h",
        ),
        ("a-b", "verify = 'stripe'\nFILE", SECRET, "set `document`"),
        ("'a/b'", "verify = 'stripe'\nFILE", SECRET, "part of a URL"),
    ] {
        let error = loaded(name, keys, secrets).unwrap_err();
        assert!(
            error.contains(expected) && !error.contains(SECRET),
            "{error}"
        );
    }
}

#[test]
fn each_mistake_of_a_receipt_webhook_is_reported() {
    let topic = "verify = 'ses'\ntopic = 'arn:aws:sns:eu-west-1:123456789012:a'";
    assert!(loaded("a-b", topic, "").unwrap().contains("SnsTopic(arn:"));
    for (keys, expected) in [
        ("verify = 'ses'", "set `topic`"),
        (
            "verify = 'ses'\ntopic = 'receipts'",
            "must be a topic's ARN",
        ),
        (&format!("{topic}\nFILE"), "remove `secret-file`"),
        (
            &format!("{topic}\nendpoint = 'http://a.example'"),
            "loopback",
        ),
        ("verify = 'resend'", "set `secret-file`"),
        ("verify = 'resend'\nFILE\ntopic = 'a'", "apply only to"),
        ("verify = 'mailgun'\nFILE\ndocument = 'a'", "no document"),
        ("verify = 'sendgrid'\nFILE", "no P-256 public key"),
    ] {
        let error = loaded("a", keys, SECRET).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}
