//! A kind of connector: its name, its defaults, its keys and the type of its settings.

use std::any::Any;
use std::fmt::{self, Debug};
use std::sync::Arc;
use std::time::Duration;

use crate::common_keys::{CHANNELS, COMMON, KIND, RECEIPTS, STREAM};
use crate::endpoint::{ConnectorEndpoint, Endpoint, LostAnswer};
use crate::key::Key;
use crate::limits::{HTTP_TIMEOUT_DEFAULT, HTTP_TIMEOUT_MAX};
use crate::mail::MailOptions;
use crate::preset::Preset;
use crate::provider::Provider;
use crate::redaction::{Redactor, SecretSetting};
use crate::settings::KeyGroup;
use crate::setup::{Problems, Setup};

/// The values of the keys that belong to one kind. Define the type with `settings!`.
pub(crate) trait Settings: Any + Debug + Send + Sync {
    /// Reads the secrets and creates the client, without sending a request. Adds every invalid
    /// setting to `problems`, and returns `None` only after adding one.
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>>;

    /// The settings and the provider of a connector that sends email.
    fn mail(&self) -> Option<(MailOptions, Option<Provider>)> {
        None
    }
}

/// A kind of connector, such as `smtp`.
pub struct Kind {
    /// The value of the key `kind`.
    pub name: &'static str,
    /// The connector's name in the configuration reference.
    pub example_name: &'static str,
    /// The introduction of its section in the configuration reference.
    pub description: &'static str,
    /// The providers that the console offers for this kind.
    pub presets: &'static [Preset],
    /// The default of the key `channels`.
    pub channels: &'static [&'static str],
    /// Whether the connector can deliver the messages of a channel.
    pub takes_messages: bool,
    /// Whether a `call` step can name the connector.
    pub takes_calls: bool,
    /// Whether its calls are `request` templates instead of an `input`.
    pub takes_requests: bool,
    /// Whether it sends email.
    pub is_mail: bool,
    /// Whether it passes on the copies, headers and attachments of a transactional email.
    pub takes_extras: bool,
    /// Whether it can receive the outbound stream.
    pub takes_stream: bool,
    /// The path below `/v1/connectors/NAME` that the operator enters at the provider, for replies.
    pub reply_path: Option<&'static str>,
    /// The default of the key `timeout`.
    pub timeout: Duration,
    /// The largest `timeout`.
    pub timeout_max: Duration,
    pub(crate) settings: SettingsType,
}

/// The operations that need the concrete type of a kind's settings.
pub(crate) struct SettingsType {
    keys: fn() -> Vec<Key>,
    parse: fn(&toml::Table) -> Result<Arc<dyn Settings>, String>,
    are_equal: fn(&dyn Any, &dyn Any) -> bool,
}

/// The parsed settings of a connector of any kind.
#[derive(Debug, Clone)]
pub struct EndpointConfig {
    /// The connector's kind.
    pub kind: &'static Kind,
    settings: Arc<dyn Settings>,
    secrets: Arc<[SecretSetting]>,
}

impl Debug for Kind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Kind({})", self.name)
    }
}

impl Kind {
    /// A kind with the timeouts of an HTTP API. It takes no calls and has no default channel.
    pub(crate) const fn new<S: Settings + KeyGroup + PartialEq>(
        name: &'static str,
        description: &'static str,
        presets: &'static [Preset],
    ) -> Self {
        Self {
            name,
            example_name: name,
            description,
            presets,
            channels: &[],
            takes_messages: true,
            takes_calls: false,
            takes_requests: false,
            is_mail: false,
            takes_extras: false,
            takes_stream: false,
            reply_path: None,
            timeout: HTTP_TIMEOUT_DEFAULT,
            timeout_max: HTTP_TIMEOUT_MAX,
            settings: SettingsType {
                keys: S::keys,
                parse: |table| Ok(Arc::new(S::read(table)?)),
                are_equal: |one, other| one.downcast_ref::<S>() == other.downcast_ref::<S>(),
            },
        }
    }

    /// All keys of a connector of this kind, in the order of the reference.
    #[must_use]
    pub fn keys(&self) -> Vec<Key> {
        let mut keys = vec![KIND];
        keys.extend((self.settings.keys)());
        if self.takes_messages {
            keys.push(CHANNELS);
        }
        keys.extend(COMMON);
        if self.takes_stream {
            keys.extend(STREAM);
        }
        if self.is_mail {
            keys.extend(RECEIPTS);
        }
        keys
    }

    /// The keys and sections that `[connectors.<name>]` can contain, such as `from` and `oauth`.
    #[must_use]
    pub fn top_level_names(&self) -> Vec<&'static str> {
        let mut names = Vec::new();
        for name in self.keys().iter().flat_map(Key::configured_names) {
            let outer = name.split_once('.').map_or(name, |(section, _)| section);
            if !names.contains(&outer) {
                names.push(outer);
            }
        }
        names
    }

    /// Parses the keys that this kind has in addition to the common ones.
    ///
    /// # Errors
    /// If a required key is missing, a value has the wrong type, or a section has an unknown key.
    pub fn parse(&'static self, table: &toml::Table) -> Result<EndpointConfig, String> {
        let keys = (self.settings.keys)();
        for (name, value) in table {
            check_section(name, value, &keys)?;
        }
        Ok(EndpointConfig {
            kind: self,
            settings: (self.settings.parse)(table)?,
            secrets: self.secret_settings(table).into(),
        })
    }

    /// The values of all keys that are declared as secret.
    pub(crate) fn secret_settings(&self, table: &toml::Table) -> Vec<SecretSetting> {
        let keys = self.keys().into_iter();
        keys.filter_map(|key| SecretSetting::read(&key, table))
            .collect()
    }
}

/// Rejects unknown keys if `section` is a section. The error has serde's words, from which the
/// configuration's loader derives its suggestion.
fn check_section(section: &str, value: &toml::Value, keys: &[Key]) -> Result<(), String> {
    let names = keys.iter().flat_map(Key::configured_names);
    let known: Vec<&str> = names
        .filter_map(|name| name.strip_prefix(section)?.strip_prefix('.'))
        .collect();
    if known.is_empty() {
        return Ok(());
    }
    let table = value.as_table();
    let table = table.ok_or_else(|| format!("expected a table of its keys in `{section}`"))?;
    match table.keys().find(|name| !known.contains(&name.as_str())) {
        Some(name) => Err(format!(
            "unknown field `{name}`, expected one of `{}` in `{section}`",
            known.join("`, `")
        )),
        None => Ok(()),
    }
}

impl EndpointConfig {
    /// Reads the secrets and creates the client, without sending a request.
    ///
    /// # Errors
    /// Every invalid setting, each after its key.
    pub fn open(
        &self,
        setup: &Setup,
        lost_answer: LostAnswer,
    ) -> Result<ConnectorEndpoint, Vec<String>> {
        let mut problems = Problems::default();
        match (
            self.settings.open(setup, &mut problems),
            problems.into_list(),
        ) {
            (Some(client), problems) if problems.is_empty() => Ok(ConnectorEndpoint {
                kind: self.kind,
                lost_answer,
                is_stored: setup.is_stored,
                client,
                redactor: Arc::new(Redactor::new(&self.secrets)),
            }),
            (_, problems) => Err(problems),
        }
    }

    /// The settings that all email connectors share.
    #[must_use]
    pub fn mail(&self) -> Option<MailOptions> {
        Some(self.settings.mail()?.0)
    }

    /// The email provider, if it is a known one.
    #[must_use]
    pub fn provider(&self) -> Option<Provider> {
        self.settings.mail()?.1
    }
}

impl PartialEq for EndpointConfig {
    fn eq(&self, other: &Self) -> bool {
        (self.kind.settings.are_equal)(&*self.settings, &*other.settings)
    }
}

impl Eq for EndpointConfig {}
