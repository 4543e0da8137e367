//! Overrides the defaults with the file, the environment and the flags, in that order.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use journey_delivery::KINDS;
use toml::{Table, Value};

use crate::config::{Config, ConfigError, without_logins};

/// The prefix of environment variables that set a key by its path.
const PREFIX: &str = "JOURNEY__";

/// Minimum similarity for suggesting a known key. It matches a typo, but not a different word.
const LIKENESS_MIN: f64 = 0.85;

/// An error does not quote the value of a key that contains one of these words.
const SECRET_KEY_PARTS: [&str; 5] = ["pas", "token", "secret", "header", "authorization"];

/// The sources that override the defaults.
#[derive(Debug, Default)]
pub(crate) struct Layers {
    /// The TOML file, if one is named.
    pub(crate) file: Option<PathBuf>,
    /// The environment variables, passed in by the program's entry point.
    pub(crate) environment: Vec<(OsString, OsString)>,
    /// Flags as (path, value): `("raft.heartbeat-interval", "100ms")`.
    pub(crate) flags: Vec<(&'static str, Value)>,
}

/// Merges the layers and validates the result.
///
/// # Errors
/// [`ConfigError`] naming the file or variable and the key.
pub(crate) fn load(layers: Layers) -> Result<Config, ConfigError> {
    let mut table = match &layers.file {
        Some(path) => read(path)?,
        None => Table::new(),
    };
    // The file is checked alone first, so that its own mistakes are reported with their line.
    if let Some(path) = &layers.file {
        let origin = path.display().to_string();
        let text =
            journey_event_files::read_text(path).map_err(|source| ConfigError::Unreadable {
                path: path.clone(),
                source,
            })?;
        toml::from_str::<Config>(&text).map_err(|error| malformed_file(&origin, &text, &error))?;
    }
    for (name, value) in layers.environment {
        // The prefix is ASCII, so it can also match a name that is not valid UTF-8.
        let name = name.to_string_lossy();
        if let Some(path) = name.strip_prefix(PREFIX) {
            let path = path.to_lowercase().replace("__", ".").replace('_', "-");
            let origin = format!("environment variable {name}");
            let refused = |reason: String| ConfigError::Malformed {
                origin: origin.clone(),
                reason,
            };
            let value = value
                .to_str()
                .ok_or_else(|| refused("its value is not UTF-8 text".to_owned()))?;
            set(&mut table, &path, scalar(value)).map_err(refused)?;
            parse_told(&mut table, &path, value).map_err(|error| malformed(&origin, &error))?;
        }
    }
    for (path, value) in layers.flags {
        set(&mut table, path, value).map_err(|reason| ConfigError::Malformed {
            origin: "flags".to_owned(),
            reason,
        })?;
    }
    let config = parse(&table).map_err(|error| malformed("flags", &error))?;
    config.validate()?;
    Ok(config)
}

fn parse(table: &Table) -> Result<Config, toml::de::Error> {
    Value::Table(table.clone()).try_into()
}

/// Checks the table after an environment variable was applied. If that fails, retries the value as
/// a string, because a number or boolean may be meant as text, such as a zone called `1`.
fn parse_told(table: &mut Table, path: &str, text: &str) -> Result<(), toml::de::Error> {
    let Err(error) = parse(table) else {
        return Ok(());
    };
    let mut as_text = table.clone();
    if set(&mut as_text, path, Value::String(text.to_owned())).is_err() || parse(&as_text).is_err()
    {
        return Err(error);
    }
    *table = as_text;
    Ok(())
}

fn malformed(origin: &str, error: &toml::de::Error) -> ConfigError {
    redacted(origin, error, false)
}

/// In a table of headers or query parameters, any key can have a secret value.
fn malformed_file(origin: &str, text: &str, error: &toml::de::Error) -> ConfigError {
    let before = error.span().and_then(|span| text.get(..span.start));
    let mut lines = before.unwrap_or_default().lines().map(str::trim);
    let table = lines.rfind(|line| line.starts_with('['));
    redacted(
        origin,
        error,
        table.is_some_and(|name| name.contains(".headers") || name.contains(".query")),
    )
}

fn redacted(origin: &str, error: &toml::de::Error, hides_all_values: bool) -> ConfigError {
    let told = error.to_string();
    let lines = told.trim_end().lines();
    let lines: Vec<String> = lines
        .map(|line| without_secrets(line, hides_all_values))
        .collect();
    let mut reason = lines.join("\n");
    if let Some(known) = suggestion(error.message()) {
        reason.push_str(&format!("; did you mean `{known}`?"));
    }
    ConfigError::Malformed {
        origin: origin.to_owned(),
        reason,
    }
}

/// Redacts likely secrets and URL credentials in an error line, which may quote the file.
fn without_secrets(line: &str, hides_all_values: bool) -> String {
    let is_secret = |key: &str| {
        let key = key.to_lowercase();
        let mut parts = SECRET_KEY_PARTS.into_iter().chain(connector_secrets());
        parts.any(|part| key.contains(part)) && !key.contains("file")
    };
    let quoted = line.split_once(" | ").and_then(|_| line.split_once('='));
    if let Some((key, _)) = quoted.filter(|(key, _)| hides_all_values || is_secret(key)) {
        return format!("{key}= …");
    }
    without_logins(line)
}

/// The keys of connectors' secrets. An error shows a `url`, without its login.
fn connector_secrets() -> impl Iterator<Item = &'static str> {
    let keys = KINDS.iter().flat_map(|kind| kind.keys());
    let secrets = keys.filter(|key| key.is_secret() && !key.is_destination);
    secrets.map(|key| key.name)
}

/// Finds the known key that is most similar to the unknown key in serde's error message.
fn suggestion(message: &str) -> Option<&str> {
    let (unknown, expected) = message
        .strip_prefix("unknown field `")?
        .split_once("`, expected ")?;
    let known = expected.split('`').skip(1).step_by(2);
    let ranked = known.map(|known| (strsim::jaro_winkler(unknown, known), known));
    let best = ranked.max_by(|(one, _), (other, _)| one.total_cmp(other));
    best.filter(|(likeness, _)| *likeness > LIKENESS_MIN)
        .map(|(_, known)| known)
}

fn read(path: &Path) -> Result<Table, ConfigError> {
    let text = journey_event_files::read_text(path).map_err(|source| ConfigError::Unreadable {
        path: path.to_path_buf(),
        source,
    })?;
    text.parse()
        .map_err(|error| malformed_file(&path.display().to_string(), &text, &error))
}

/// Parses an environment variable as an integer or boolean if possible, otherwise as a string.
fn scalar(text: &str) -> Value {
    if let Ok(number) = text.parse() {
        Value::Integer(number)
    } else if let Ok(flag) = text.parse() {
        Value::Boolean(flag)
    } else {
        Value::String(text.to_owned())
    }
}

/// Sets a key by its path. Fails if a parent in the path is not a table.
fn set(table: &mut Table, path: &str, value: Value) -> Result<(), String> {
    let Some((head, rest)) = path.split_once('.') else {
        table.insert(path.to_owned(), value);
        return Ok(());
    };
    let inner = table
        .entry(head)
        .or_insert_with(|| Value::Table(Table::new()));
    if let Value::Table(inner) = inner {
        set(inner, rest, value)
    } else {
        Err(format!("`{head}` is a value and has no key `{rest}`"))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_quoting_mistake_does_not_print_a_private_key() {
        for key in ["service-account", "vapid-key"] {
            let text = format!(r#"{key} = "{{"privateKey": "hunter2"}}""#);
            let error = toml::from_str::<toml::Table>(&text).unwrap_err();
            let shown = super::malformed_file("node.toml", &text, &error).to_string();
            assert!(shown.contains(key) && !shown.contains("hunter2"), "{shown}");
        }
    }
}
