//! Removes a connector's secrets from the responses of its provider.
//!
//! The secrets are the values of all keys that are declared as secret, so a kind needs no code for
//! this. A client adds the tokens that it fetches or signs with [`add_token`]. Only whole secrets
//! match. Otherwise an author who can make the provider echo a text could guess a secret one
//! character at a time.

mod search;

use std::collections::VecDeque;
use std::fmt;
use std::mem::take;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::future::BoxFuture;
use journey_types::Value;
use toml::Table;

use self::search::{Patterns, REDACTED};
use crate::common_keys::HEADERS;
use crate::key::{Key, ValueType};
use crate::limits::REDACTED_TOKENS_MAX;
use crate::secrets::password_of_file;
use crate::settings::{Field as _, SecretTable, SecretValue};

/// The shortest secret that is removed from a provider's error. A shorter one is part of many words.
const SECRET_SIZE_BYTES_MIN: usize = 4;
/// The shortest secret that is removed from a call's result, and the shortest part of a URL or a
/// header that counts as a secret on its own. A shorter one also occurs in ordinary data.
const DISTINCT_SIZE_BYTES_MIN: usize = 8;
/// A header is a credential if its name contains one of these. Others, such as an API version, can
/// have values that a call's result needs.
const CREDENTIAL_HEADER_WORDS: [&str; 6] = ["auth", "cookie", "key", "pass", "secret", "token"];

tokio::task_local! {
    /// The redactor of the running attempt. A provider's text must be redacted before it is
    /// truncated, which happens deep inside the clients.
    static CURRENT: Arc<Redactor>;
}

/// The value of a key that is declared as secret.
#[derive(Debug)]
pub(crate) enum SecretSetting {
    /// A URL. Its host is not secret.
    Url(SecretValue),
    Credential(SecretValue),
    Headers(SecretTable),
    Credentials(SecretTable),
}

impl SecretSetting {
    /// Returns `None` if the key is not secret.
    pub(crate) fn read(key: &Key, table: &Table) -> Option<Self> {
        if !key.is_secret() {
            return None;
        }
        let setting = if key.name == HEADERS.name {
            SecretTable::read(key, table).map(Self::Headers)
        } else if key.value_type == ValueType::SecretTable {
            SecretTable::read(key, table).map(Self::Credentials)
        } else if key.is_destination {
            SecretValue::read(key, table).map(Self::Url)
        } else {
            SecretValue::read(key, table).map(Self::Credential)
        };
        setting.ok()
    }
}

/// Replaces the secrets of one connector with `[redacted]`.
#[derive(Default)]
pub(crate) struct Redactor {
    /// Removed from the provider's errors.
    secrets: Patterns,
    /// The secrets that are also removed from the results of calls.
    credentials: Patterns,
    /// The tokens that the connector has fetched or signed, oldest first.
    tokens: Mutex<VecDeque<Token>>,
}

struct Token {
    text: String,
    patterns: Patterns,
}

impl fmt::Debug for Redactor {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Redactor(…)")
    }
}

impl Redactor {
    /// Reads the files of the settings, and skips the settings that have no value.
    pub(crate) fn new(settings: &[SecretSetting]) -> Self {
        let mut redactor = Self::default();
        for setting in settings {
            match setting {
                SecretSetting::Url(url) => redactor.add_url(&text_of(url)),
                SecretSetting::Credential(value) => redactor.add_credential(&text_of(value)),
                SecretSetting::Headers(table) => redactor.add_table(table, is_credential_header),
                SecretSetting::Credentials(table) => redactor.add_table(table, |_| true),
            }
        }
        redactor
    }

    fn add_credential(&mut self, text: &str) {
        self.secrets.add(text, SECRET_SIZE_BYTES_MIN);
        self.credentials.add(text, DISTINCT_SIZE_BYTES_MIN);
    }

    fn add_url(&mut self, url: &str) {
        let after_scheme = url.split_once("://").map_or(url, |(_, rest)| rest);
        let (location, query) = after_scheme.split_once('?').unwrap_or((after_scheme, ""));
        let (_, path) = location.split_once('/').unwrap_or_default();
        for part in path.split('/').chain([path.trim_end_matches('/')]) {
            self.secrets.add(part, DISTINCT_SIZE_BYTES_MIN);
        }
        for parameter in query.split('&') {
            self.secrets.add(value_of(parameter), SECRET_SIZE_BYTES_MIN);
        }
    }

    fn add_table(&mut self, table: &SecretTable, is_credential: fn(&str) -> bool) {
        for (name, text) in &table.texts {
            self.add_entry(text.reveal(), is_credential(name));
        }
        for path in table.files.values() {
            self.add_entry(&password_of_file(path).unwrap_or_default(), true);
        }
    }

    /// An echo may lack a scheme such as `Bearer`, or have only one of several cookies.
    fn add_entry(&mut self, text: &str, is_credential: bool) {
        self.secrets.add(text, SECRET_SIZE_BYTES_MIN);
        for part in text.split([' ', ';', ',']) {
            self.secrets.add(value_of(part), DISTINCT_SIZE_BYTES_MIN);
        }
        if is_credential {
            self.add_credential(text.split_whitespace().next_back().unwrap_or_default());
        }
    }

    fn tokens(&self) -> MutexGuard<'_, VecDeque<Token>> {
        self.tokens.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn add_token(&self, text: &str) {
        let mut tokens = self.tokens();
        if tokens.iter().any(|token| token.text == text) {
            return;
        }
        if tokens.len() >= REDACTED_TOKENS_MAX {
            tokens.pop_front();
        }
        let mut patterns = Patterns::default();
        patterns.add(text, DISTINCT_SIZE_BYTES_MIN);
        let text = text.to_owned();
        tokens.push_back(Token { text, patterns });
    }

    fn redact_tokens(&self, text: &str) -> String {
        let mut redacted = text.to_owned();
        for token in self.tokens().iter() {
            redacted = token.patterns.redact(&redacted);
        }
        redacted
    }

    /// Runs a request to the provider, during which [`redact_response`] uses this redactor.
    pub(crate) async fn scope<T>(self: &Arc<Self>, request: BoxFuture<'_, T>) -> T {
        CURRENT.scope(Arc::clone(self), request).await
    }

    /// Removes the credentials from a text that may also contain journeyd's own words.
    pub(crate) fn redact_text(&self, text: &mut String) {
        *text = self.credentials.redact(&self.redact_tokens(text));
    }

    /// Removes the credentials from the result of a call.
    pub(crate) fn redact_value(&self, value: &mut Value) {
        match value {
            Value::Text(text) => self.redact_text(text),
            Value::List(items) => items.iter_mut().for_each(|item| self.redact_value(item)),
            Value::Map(fields) => {
                for (mut name, mut field) in take(fields) {
                    self.redact_text(&mut name);
                    self.redact_value(&mut field);
                    fields.insert(name, field);
                }
            }
            Value::Int(_) | Value::Double(_) => {
                let digits = value.simplified_json();
                if self.credentials.redact(&digits) != digits {
                    *value = Value::text(REDACTED);
                }
            }
            Value::Null | Value::Bool(_) | Value::Time(_) => {}
        }
    }
}

/// Makes a token a secret of the running attempt's connector. Call it whenever the token is used,
/// because only the latest tokens are kept.
pub(crate) fn add_token(token: &[u8]) {
    let text = String::from_utf8_lossy(token);
    // Outside an attempt, no response is redacted.
    CURRENT
        .try_with(|redactor| redactor.add_token(&text))
        .unwrap_or_default();
}

/// Removes all secrets of the running attempt's connector from a text of its provider. Outside an
/// attempt, the text is unchanged.
pub(crate) fn redact_response(text: &str) -> String {
    let redacted =
        CURRENT.try_with(|redactor| redactor.secrets.redact(&redactor.redact_tokens(text)));
    redacted.unwrap_or_else(|_| text.to_owned())
}

fn is_credential_header(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let mut words = CREDENTIAL_HEADER_WORDS.into_iter();
    words.any(|word| name.contains(word))
}

/// Empty if the secret is not set.
fn text_of(value: &SecretValue) -> String {
    let Ok(secret) = value.load() else {
        return String::new();
    };
    String::from_utf8_lossy(secret.bytes()).into_owned()
}

/// The value of `name=value`, or the whole text if it has no name.
fn value_of(pair: &str) -> &str {
    pair.split_once('=').map_or(pair, |(_, value)| value)
}

#[cfg(test)]
mod tests;
