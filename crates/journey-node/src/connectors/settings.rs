//! The settings of a stored connector: the allowed keys, and the rules for secrets.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use journey_types::WorkspaceId;
use serde::{Deserialize, Serialize};

use crate::error::{ServerError, Violation};

/// The keys that decide who receives the secrets, and how they travel. `url` is also a secret.
const DESTINATION_KEYS: [&str; 9] = [
    "kind",
    "provider",
    "server",
    "tls",
    "region",
    "endpoint",
    "url",
    "oauth.tenant",
    "oauth.token-url",
];

/// The write-only keys, in addition to `headers.NAME`.
const SECRET_KEYS: [&str; 12] = [
    "api-key",
    "auth-token",
    "oauth.client-secret",
    "oauth.refresh-token",
    "password",
    "receipts.secret",
    "secret",
    "secret-access-key",
    "service-account",
    "token",
    "url",
    "vapid-key",
];

/// The other allowed keys. None reads a file, uses the node's own credentials, or names an address
/// that the address guard does not check.
const PLAIN_KEYS: [&str; 31] = [
    "access-key-id",
    "account-sid",
    "allow-private",
    "breaker.failures",
    "breaker.open-for",
    "breaker.window",
    "channels",
    "concurrency",
    "configuration-set",
    "dkim-selector",
    "feedback-id",
    "from",
    "idempotency-header",
    "lost-answer",
    "message-stream",
    "messaging-service-sid",
    "model",
    "oauth.client-id",
    "oauth.scope",
    "project-id",
    "rate",
    "receipts.topic",
    "return-path",
    "signature",
    "subject",
    "test-path",
    "timeout",
    "unsubscribe",
    "user",
    "username",
    "workspace",
];

/// The values of a stored connector by their keys, including the secrets. No value is empty.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct ConnectorSettings(BTreeMap<String, String>);

impl fmt::Debug for ConnectorSettings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_set().entries(self.0.keys()).finish()
    }
}

impl ConnectorSettings {
    /// The settings that `requested` replaces these with. An empty secret keeps its value.
    ///
    /// # Errors
    /// If a key is not allowed, or if a kept secret would go to another destination.
    pub fn replaced_by(&self, requested: &BTreeMap<String, String>) -> Result<Self, ServerError> {
        let (mut next, mut kept, mut violations) = (Self::default(), Vec::new(), Vec::new());
        for (key, value) in requested {
            if let Some(description) = key_problem(key) {
                let field = key.clone();
                violations.push(Violation { field, description });
            } else if !value.trim().is_empty() {
                next.0.insert(key.clone(), trimmed(key, value).to_owned());
            } else if let Some(stored) = self.get(key).filter(|_| is_secret(key)) {
                next.0.insert(key.clone(), stored.to_owned());
                kept.push(key);
            }
        }
        let mut destination = DESTINATION_KEYS.into_iter();
        if let Some(changed) = destination.find(|it| self.get(it) != next.get(it)) {
            violations.extend(kept.into_iter().map(|key| Violation {
                field: key.clone(),
                description: format!("enter it again or remove it, because `{changed}` changes"),
            }));
        }
        if violations.is_empty() {
            Ok(next)
        } else {
            Err(ServerError::Invalid { violations })
        }
    }

    /// Gives a Web Push connector a new key pair if it has none.
    pub(super) fn generate_vapid_key(&mut self) {
        if self.get("kind") == Some("web-push")
            && self.get("vapid-key").is_none()
            && let Some((key, _)) = journey_delivery::generate_vapid_key()
        {
            self.0.insert("vapid-key".to_owned(), key);
        }
    }

    /// The value of a key, which may be a secret.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str)
    }

    /// All values, including the secrets.
    #[must_use]
    pub const fn reveal(&self) -> &BTreeMap<String, String> {
        &self.0
    }

    /// All keys, with an empty value for each secret.
    #[must_use]
    pub fn redacted(&self) -> BTreeMap<String, String> {
        let mut redacted = self.0.clone();
        let secrets = redacted.iter_mut().filter(|(key, _)| is_secret(key));
        secrets.for_each(|(_, value)| value.clear());
        redacted
    }

    /// The keys whose values differ in `other`.
    #[must_use]
    pub fn changed_keys<'s>(&'s self, other: &'s Self) -> BTreeSet<&'s str> {
        let keys = self.0.keys().chain(other.0.keys()).map(String::as_str);
        keys.filter(|it| self.get(it) != other.get(it)).collect()
    }

    /// The workspace that the connector serves.
    #[must_use]
    pub fn workspace(&self) -> String {
        let default = || WorkspaceId::default_workspace().to_string();
        self.get("workspace").map_or_else(default, str::to_owned)
    }

    /// The host of `url`, whose other parts can be secret.
    #[must_use]
    pub fn url_host(&self) -> Option<String> {
        let url: hyper::Uri = self.get("url")?.parse().ok()?;
        url.host().map(str::to_owned)
    }
}

fn is_secret(key: &str) -> bool {
    SECRET_KEYS.contains(&key) || key.starts_with("headers.")
}

/// A password can begin or end with a space.
fn trimmed<'v>(key: &str, value: &'v str) -> &'v str {
    if key == "password" {
        value.trim_end_matches(['\r', '\n'])
    } else {
        value.trim()
    }
}

fn key_problem(key: &str) -> Option<String> {
    if is_secret(key) || PLAIN_KEYS.contains(&key) || DESTINATION_KEYS.contains(&key) {
        return None;
    }
    Some(match key.strip_suffix("-file").filter(|it| is_secret(it)) {
        Some(secret) => format!("a stored connector reads no files; set `{secret}` instead"),
        None => "a stored connector has no such key; check the spelling, or use [connectors] in \
                 the node's configuration"
            .to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edit(stored: &ConnectorSettings, pairs: &str) -> Result<ConnectorSettings, String> {
        let pairs = pairs.split(' ').filter_map(|it| it.split_once('='));
        let pairs = pairs.map(|(key, value)| (key.to_owned(), value.to_owned()));
        let next = stored.replaced_by(&pairs.collect());
        next.map_err(|error| error.to_string())
    }

    fn create(pairs: &str) -> ConnectorSettings {
        edit(&ConnectorSettings::default(), pairs).unwrap()
    }

    #[test]
    fn an_empty_secret_is_kept_and_an_omitted_one_is_removed() {
        let stored = create("server=a user=ann password=hunter2\n token=");
        let kept = edit(&stored, "server=a user= password=").unwrap();
        assert_eq!(kept.get("password"), Some("hunter2"));
        assert_eq!(Vec::from_iter(stored.changed_keys(&kept)), ["user"]);
        assert_eq!(edit(&stored, "server=b").unwrap().get("password"), None);
    }

    #[test]
    fn a_kept_secret_never_goes_to_another_destination() {
        let stored = create("password=hunter2");
        for key in DESTINATION_KEYS {
            let error = edit(&stored, &format!("{key}=other password=")).unwrap_err();
            assert!(error.contains("password: enter it again"), "{error}");
            edit(&stored, &format!("{key}=other password=new")).unwrap();
        }
    }

    #[test]
    fn secrets_are_not_shown() {
        let stored = create("url=https://crm.example/hunter2 headers.X-Key=hunter2 user=ann");
        let shown = format!("{stored:?} {:?}", stored.redacted());
        assert!(shown.contains("ann") && !shown.contains("hunter2"));
        assert_eq!(stored.url_host().unwrap(), "crm.example");
    }

    #[test]
    fn keys_that_use_the_files_or_credentials_of_the_node_are_rejected() {
        let of_kinds = journey_delivery::KINDS.iter().flat_map(|it| it.keys());
        let files = of_kinds.copied().filter(|it| it.contains("-file"));
        let others = ["ca-file", "credentials", "profile", "dns-server", "oauth"];
        for key in files.chain(others) {
            assert!(key_problem(key).is_some(), "{key}");
        }
    }
}
