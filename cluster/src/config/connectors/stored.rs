//! Converts the settings of a stored connector to the section that a configuration file would have.

use std::collections::BTreeMap;

use journey_node::connectors::ConnectorSettings;
use journey_node::error::Violation;
use toml::{Table, Value};

use super::{ConnectorConfig, HiddenText};

/// The secrets that a configuration file can only name a file for.
const FILE_SECRETS: [&str; 3] = ["secret", "oauth.client-secret", "oauth.refresh-token"];
/// The keys that replace the node's own AWS credentials.
pub(super) const AWS_KEYS: [&str; 2] = ["access-key-id", "secret-access-key"];

impl ConnectorConfig {
    /// Parses and validates the settings, except for `receipts.*`.
    pub(crate) fn of_stored(
        name: &str,
        settings: &ConnectorSettings,
    ) -> Result<Self, Vec<Violation>> {
        let (mut table, mut secrets) = (Table::new(), BTreeMap::new());
        let is_ses = settings.get("kind") == Some("ses");
        for (key, text) in settings.reveal() {
            if AWS_KEYS.contains(&key.as_str()) {
                if !is_ses {
                    return Err(violation(key, "applies only to the kind `ses`; remove it"));
                }
                secrets.insert(key.clone(), HiddenText::from(text.clone()));
            } else if FILE_SECRETS.contains(&key.as_str()) {
                secrets.insert(key.clone(), HiddenText::from(text.clone()));
                insert(&mut table, &format!("{key}-file"), key.as_str().into());
            } else if !key.starts_with("receipts.") {
                insert(&mut table, key, value_of(key, text)?);
            }
        }
        if let Some(key) = (AWS_KEYS.iter()).find(|it| is_ses && !secrets.contains_key(**it)) {
            return Err(violation(key, "is required"));
        }
        let parsed: Result<Self, _> = table.try_into();
        let mut config = parsed.map_err(|error| {
            let reason = error.to_string().trim_end().replace('\n', " ");
            violation("settings", &reason)
        })?;
        config.secrets = Some(secrets);
        let problems = config.problems(name);
        if problems.is_empty() {
            Ok(config)
        } else {
            Err(violations(&problems))
        }
    }
}

/// Inserts a value whose key may begin with the name of a table, as in `oauth.tenant`.
fn insert(table: &mut Table, key: &str, value: Value) {
    let Some((outer, inner)) = key.split_once('.') else {
        table.insert(key.to_owned(), value);
        return;
    };
    if let Value::Table(table) = table.entry(outer).or_insert_with(|| Table::new().into()) {
        table.insert(inner.to_owned(), value);
    }
}

fn value_of(key: &str, text: &str) -> Result<Value, Vec<Violation>> {
    match key {
        "channels" => Ok(text.split(',').map(str::trim).collect::<Vec<_>>().into()),
        "allow-private" => (text.parse().map(Value::Boolean))
            .map_err(|_| violation(key, "must be `true` or `false`")),
        "concurrency" | "breaker.failures" => {
            (text.parse().map(Value::Integer)).map_err(|_| violation(key, "must be a whole number"))
        }
        _ => Ok(text.into()),
    }
}

/// Converts problems that begin with their key, as `KEY: REASON` or `KEY = VALUE REASON`.
pub(crate) fn violations(problems: &[String]) -> Vec<Violation> {
    let split = problems.iter().map(|problem| {
        let (key, reason) = problem.split_once(' ').unwrap_or(("settings", problem));
        violation(key.trim_end_matches(':'), reason.trim_start_matches("= "))
    });
    split.flatten().collect()
}

/// A stored connector has each secret in place of its file, so errors name the secret.
pub(crate) fn violation(key: &str, reason: &str) -> Vec<Violation> {
    vec![Violation {
        field: key.trim_end_matches("-file").to_owned(),
        description: reason.replace("-file`", "`"),
    }]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(pairs: &str) -> Result<ConnectorConfig, String> {
        let pairs = pairs.split(' ').filter_map(|it| it.split_once('='));
        let pairs = pairs.map(|(key, value)| (key.to_owned(), value.to_owned()));
        let settings = ConnectorSettings::default().replaced_by(&pairs.collect());
        let config = ConnectorConfig::of_stored("main", &settings.unwrap());
        config.map_err(|all| format!("{}: {}", all[0].field, all[0].description))
    }

    #[test]
    fn every_secret_can_be_given_without_a_file() {
        for pairs in [
            "kind=smtp provider=sendgrid from=a@shop.example password=hunter2 concurrency=2",
            "kind=smtp provider=gmail from=a@shop.example user=a oauth.client-id=1 \
             oauth.client-secret=hunter2 oauth.refresh-token=hunter2 channels=email,news_email",
            "kind=ses region=eu-west-1 from=a@shop.example access-key-id=A secret-access-key=hunter2",
            "kind=webhook url=https://crm.example secret=hunter2hunter2hunter2 headers.X-Key=hunter2",
            "kind=http url=http://127.0.0.1 allow-private=true secret=hunter2hunter2hunter2",
        ] {
            let config = parse(pairs).unwrap();
            assert!(!format!("{config:?}").contains("hunter2"), "{config:?}");
        }
    }

    #[test]
    fn an_error_names_the_stored_key() {
        for (pairs, expected) in [
            (
                "kind=smtp server=a from=a@shop.example user=a",
                "password: is required",
            ),
            (
                "kind=smtp server=a from=a@shop.example concurrency=0",
                "concurrency: 0 must be",
            ),
            (
                "kind=smtp concurrency=many",
                "concurrency: must be a whole number",
            ),
            ("kind=smtp access-key-id=A", "access-key-id: applies only"),
            (
                "kind=ses region=eu-west-1 from=a@shop.example",
                "access-key-id: is required",
            ),
            (
                "kind=webhook url=https://crm.example",
                "settings: missing field `secret`",
            ),
            ("kind=http url=http://127.0.0.1", "url: "),
        ] {
            let error = parse(pairs).unwrap_err();
            assert!(error.starts_with(expected), "{pairs}: {error}");
        }
    }
}
