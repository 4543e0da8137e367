//! The settings of a stored connector: how an edit replaces them, and the rules for secrets.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use journey_delivery::{InvalidSetting, Key, Kind, ValueType};
use journey_types::{StoredFormat, WorkspaceId};
use serde::{Deserialize, Serialize};

use crate::error::{ServerError, Violation};

/// The values of a stored connector by their keys, including the secrets. No value is empty.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct ConnectorSettings(BTreeMap<String, String>);

impl fmt::Debug for ConnectorSettings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_set().entries(self.0.keys()).finish()
    }
}

impl From<InvalidSetting> for Violation {
    fn from(invalid: InvalidSetting) -> Self {
        Self {
            field: invalid.key,
            description: invalid.reason,
        }
    }
}

impl ConnectorSettings {
    /// The settings that `requested` replaces these with. An empty secret keeps its value.
    ///
    /// # Errors
    /// If a key is not allowed, or if a kept secret would go to another destination.
    pub fn replaced_by(&self, requested: &BTreeMap<String, String>) -> Result<Self, ServerError> {
        let kind = Kind::of_stored(requested).map_err(|invalid| ServerError::Invalid {
            violations: vec![invalid.into()],
        })?;
        let (mut next, mut kept, mut violations) = (Self::default(), Vec::new(), Vec::new());
        for (name, value) in requested {
            if !value.trim().is_empty() {
                match kind.stored_key(name) {
                    Ok(key) => drop(next.0.insert(name.clone(), normalized(&key, value))),
                    Err(description) => violations.push(Violation {
                        field: name.clone(),
                        description,
                    }),
                }
            } else if let Some(stored) = self.get(name).filter(|_| self.is_secret(name)) {
                next.0.insert(name.clone(), stored.to_owned());
                kept.push(name);
            }
        }
        let is_changed = |key: &Key| self.get(key.name) != next.get(key.name);
        let mut destinations = kind.keys().into_iter().filter(|key| key.is_destination);
        if let Some(Key { name: changed, .. }) = destinations.find(is_changed) {
            violations.extend(kept.into_iter().map(|name| Violation {
                field: name.clone(),
                description: format!("enter it again or remove it, because `{changed}` changes"),
            }));
        }
        if violations.is_empty() {
            Ok(next)
        } else {
            Err(ServerError::Invalid { violations })
        }
    }

    /// Creates the missing values that the kind can generate, such as a Web Push key pair.
    pub(super) fn generate_missing(&mut self) {
        let keys = Kind::of_stored(&self.0).map(Kind::keys).unwrap_or_default();
        for key in keys {
            if self.get(key.name).is_none()
                && let Some(value) = key.generator.and_then(|generate| generate())
            {
                self.0.insert(key.name.to_owned(), value);
            }
        }
    }

    /// Rejects a key that the nodes of the `active` format do not know. They would stop the connector.
    pub(super) fn check_format(&self, active: StoredFormat) -> Result<(), ServerError> {
        let is_too_new = |name: &&String| {
            let since = self.declaration(name).and_then(|key| key.stored_since);
            since.is_some_and(|since| active < since)
        };
        let Some(name) = self.0.keys().find(is_too_new) else {
            return Ok(());
        };
        let reason = format!(
            "nodes of the previous release cannot run a stored connector with the key `{name}`; once \
             every node runs this release, finalize the upgrade with `journeyctl upgrade finalize`"
        );
        Err(ServerError::Precondition { reason })
    }

    fn declaration(&self, name: &str) -> Option<Key> {
        Kind::of_stored(&self.0).ok()?.stored_key(name).ok()
    }

    /// A key that this release does not know may be a secret.
    fn is_secret(&self, name: &str) -> bool {
        name != "kind" && self.declaration(name).is_none_or(|key| key.is_secret())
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
        let secrets = redacted.iter_mut().filter(|(name, _)| self.is_secret(name));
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

fn normalized(key: &Key, value: &str) -> String {
    if key.keeps_spaces {
        value.trim_end_matches(['\r', '\n']).to_owned()
    } else if matches!(key.value_type, ValueType::Certificates | ValueType::Toml) {
        // A browser submits CR LF, which must not count as a change.
        value.trim().replace("\r\n", "\n")
    } else {
        value.trim().to_owned()
    }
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
        let stored = create("kind=smtp server=a user=ann password=hunter2\n token=");
        let kept = edit(&stored, "kind=smtp server=a user= password=").unwrap();
        assert_eq!(kept.get("password"), Some("hunter2"));
        assert_eq!(Vec::from_iter(stored.changed_keys(&kept)), ["user"]);
        let omitted = edit(&stored, "kind=smtp server=b").unwrap();
        assert_eq!(omitted.get("password"), None);
    }

    #[test]
    fn a_kept_secret_never_goes_to_another_destination() {
        let stored = create("kind=smtp password=hunter2");
        for change in [
            "kind=http",
            "provider=a",
            "server=a",
            "tls=a",
            "ca=a",
            "region=a",
            "oauth.tenant=a",
            "oauth.token-url=a",
        ] {
            let error = edit(&stored, &format!("kind=smtp {change} password=")).unwrap_err();
            assert!(error.contains("password: enter it again"), "{error}");
            edit(&stored, &format!("kind=smtp {change} password=new")).unwrap();
        }
        for (secret, change) in [
            ("kind=http token=", "url=a"),
            ("kind=twilio auth-token=", "endpoint=a"),
        ] {
            let stored = create(&format!("{secret}hunter2"));
            let error = edit(&stored, &format!("{secret} {change}")).unwrap_err();
            assert!(error.contains("token: enter it again"), "{error}");
        }
    }

    #[test]
    fn the_line_ends_of_a_certificate_are_not_a_change() {
        let stored = create("kind=smtp ca=a\nb\n password=hunter2");
        let kept = edit(&stored, "kind=smtp ca=a\r\nb password=").unwrap();
        assert!(stored.changed_keys(&kept).is_empty());
    }

    #[test]
    fn secrets_are_not_shown() {
        let stored = create(
            "kind=http url=https://crm.example/hunter2 headers.X-Key=hunter2 query.key=hunter2 \
             username=ann",
        );
        let shown = format!("{stored:?} {:?}", stored.redacted());
        assert!(shown.contains("ann") && !shown.contains("hunter2"));
        assert_eq!(stored.url_host().unwrap(), "crm.example");
    }

    #[test]
    fn keys_that_use_the_files_or_credentials_of_the_node_are_rejected() {
        for key in ["ca-file", "credentials", "credentials-file", "profile"] {
            let error = edit(&ConnectorSettings::default(), &format!("kind=ses {key}=a"));
            assert!(error.unwrap_err().contains(&format!("{key}: a stored")));
        }
    }

    #[test]
    fn a_new_key_waits_for_its_format() {
        let (before, after) = (StoredFormat::new(5), StoredFormat::new(6));
        create("kind=http url=a").check_format(before).unwrap();
        for key in ["ca", "query.key", "responses"] {
            let settings = create(&format!("kind=http {key}=a"));
            let error = settings.check_format(before).unwrap_err().to_string();
            assert!(error.contains(key), "{error}");
            assert!(error.contains("journeyctl upgrade finalize"), "{error}");
            settings.check_format(after).unwrap();
        }
    }

    #[test]
    fn a_web_push_key_is_generated_once() {
        let mut settings = create("kind=web-push");
        settings.generate_missing();
        let generated = settings.get("vapid-key").unwrap().to_owned();
        settings.generate_missing();
        assert_eq!(settings.get("vapid-key").unwrap(), generated);
    }
}
