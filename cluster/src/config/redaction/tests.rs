//! Passwords in URLs do not appear in diagnostics or errors.

use super::without_logins;
use crate::config::Config;

const URLS: &str = r#"
[traces]
endpoint = "http://ann:s3cret@traces.example:4317"
[backup.s3]
endpoint = "https://ann:s3cret@storage.example"
[auth.jwt]
issuer = "https://ann:s3cret@issuer.example"
keys = "https://ann:s3cret@keys.example/jwks"
[auth.oidc]
redirect-url = "https://ann:s3cret@console.example/console/oidc/callback"
[connectors.push]
kind = "fcm"
endpoint = "https://ann:s3cret@fcm.example"
"#;

#[test]
fn diagnostics_show_the_host_of_each_url_but_not_its_login() {
    let text = toml::from_str::<Config>(URLS).unwrap().redacted();
    assert!(!text.contains("s3cret"), "{text}");
    for host in ["traces", "storage", "issuer", "keys", "console", "fcm"] {
        assert!(text.contains(&format!("://…@{host}.example")), "{text}");
    }
}

#[test]
fn an_invalid_backup_location_is_quoted_without_its_login() {
    let mut config = Config::default();
    config.backup.to = Some("https://ann:s3cret@storage.example".to_owned());
    let error = config.validate().unwrap_err().to_string();
    assert!(error.contains("backup.to"), "{error}");
    assert!(!error.contains("s3cret"), "{error}");
}

#[test]
fn a_password_may_contain_delimiters_and_other_lines_are_kept() {
    let text = "http://a.example\nann@b.example\nhttps://ann:p/w@ d@c.example/x\n";
    let expected = "http://a.example\nann@b.example\nhttps://…@c.example/x\n";
    assert_eq!(without_logins(text), expected);
}
