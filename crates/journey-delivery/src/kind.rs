//! A kind of connector: its name, its defaults and the type of its settings.

use std::any::Any;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use serde::de::value::Error;
use serde::de::{DeserializeOwned, Error as _, Visitor};
use serde::{Deserializer, forward_to_deserialize_any};

use crate::endpoint::{ConnectorEndpoint, Endpoint, LostAnswer};
use crate::limits::{HTTP_TIMEOUT_DEFAULT, HTTP_TIMEOUT_MAX};
use crate::mail::MailOptions;
use crate::provider::Provider;
use crate::setup::{Problems, Setup};

/// The keys of `[connectors.<name>]` that belong to one kind. Derive `Deserialize` with
/// `rename_all = "kebab-case"` and without `flatten`, which hides the names of the keys.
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
#[derive(Debug)]
pub struct Kind {
    /// The value of the key `kind`.
    pub name: &'static str,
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
    /// The default of the key `timeout`.
    pub timeout: Duration,
    /// The largest `timeout`.
    pub timeout_max: Duration,
    pub(crate) settings: SettingsType,
}

/// The operations that need the concrete type of a kind's settings.
#[derive(Debug)]
pub(crate) struct SettingsType {
    keys: fn() -> &'static [&'static str],
    parse: fn(toml::Table) -> Result<Arc<dyn Settings>, toml::de::Error>,
    are_equal: fn(&dyn Any, &dyn Any) -> bool,
}

/// The parsed settings of a connector of any kind.
#[derive(Debug, Clone)]
pub struct EndpointConfig {
    /// The connector's kind.
    pub kind: &'static Kind,
    settings: Arc<dyn Settings>,
}

impl Kind {
    /// A kind with the timeouts of an HTTP API. It takes no calls and has no default channel.
    pub(crate) const fn new<S: Settings + DeserializeOwned + PartialEq>(
        name: &'static str,
    ) -> Self {
        Self {
            name,
            channels: &[],
            takes_messages: true,
            takes_calls: false,
            takes_requests: false,
            is_mail: false,
            takes_extras: false,
            timeout: HTTP_TIMEOUT_DEFAULT,
            timeout_max: HTTP_TIMEOUT_MAX,
            settings: SettingsType {
                keys: keys_of::<S>,
                parse: |table| Ok(Arc::new(toml::Value::Table(table).try_into::<S>()?)),
                are_equal: |one, other| one.downcast_ref::<S>() == other.downcast_ref::<S>(),
            },
        }
    }

    /// The keys that this kind has in addition to those of every connector.
    #[must_use]
    pub fn keys(&self) -> &'static [&'static str] {
        (self.settings.keys)()
    }

    /// Parses the keys of this kind.
    ///
    /// # Errors
    /// If a required key is missing, or a value has the wrong type.
    pub fn parse(&'static self, table: toml::Table) -> Result<EndpointConfig, String> {
        let settings = (self.settings.parse)(table);
        let settings = settings.map_err(|error| error.to_string().trim_end().replace('\n', " "))?;
        Ok(EndpointConfig {
            kind: self,
            settings,
        })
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
                client,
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

/// A derived `Deserialize` passes the names of its fields to the deserializer.
fn keys_of<S: DeserializeOwned>() -> &'static [&'static str] {
    let mut keys: &[&str] = &[];
    drop(S::deserialize(KeyRecorder(&mut keys)));
    keys
}

struct KeyRecorder<'k>(&'k mut &'static [&'static str]);

impl<'de> Deserializer<'de> for KeyRecorder<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("only the keys are read"))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        *self.0 = fields;
        self.deserialize_any(visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}
