//! `[sources.<name>]`: topics, streams, tables and directories that the node reads events from.
//!
//! Every key may be left out as far as reading goes, so that the environment can give them one by
//! one; what is missing or does not go together is told afterwards, all at once.

mod connection;
pub(super) mod options;

use std::collections::BTreeMap;
use std::path::PathBuf;

use journey_sources::SourceOptions;
use journey_types::limits::PRODUCERS_MAX;
use serde::Deserialize;

use super::Millis;
use super::connectors::HiddenText;

/// The sources by name.
pub(crate) type SourceConfigs = BTreeMap<String, SourceConfig>;

/// `[sources.<name>]`: the keys of every kind in one table.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct SourceConfig {
    /// What it is: `kafka`, `nats`, `postgres` or `directory`.
    kind: Option<Kind>,
    /// The one workspace that its events are of, default `default`.
    workspace: Option<String>,
    /// File with a `map` document, for delimited text. JSON needs none.
    map_file: Option<PathBuf>,
    /// Whether its events only update profiles and aggregates, default false.
    history: bool,

    /// `host` or `host:port` of each server.
    servers: Option<Servers>,
    /// Where it begins at its very first start: `earliest` (default) or `latest`.
    start: Option<Start>,
    /// Whether connections are encrypted. Default: unless all servers are on this machine.
    tls: Option<bool>,
    /// Authorities in PEM that are trusted instead of the public ones.
    ca_file: Option<PathBuf>,
    /// A certificate in PEM to show to the servers.
    cert_file: Option<PathBuf>,
    /// Its key.
    key_file: Option<PathBuf>,
    /// Name to log in with.
    user: Option<String>,
    /// File with the password; for NATS without a user, the token.
    password_file: Option<PathBuf>,
    /// The password itself, for the environment.
    password: Option<HiddenText>,

    /// The topic of Kafka.
    topic: Option<String>,
    /// `plain` (default), `scram-sha-256` or `scram-sha-512`.
    sasl: Option<Sasl>,

    /// The stream of NATS JetStream.
    stream: Option<String>,
    /// Only messages of these subjects, with `*` and `>`. Default: all.
    subjects: Option<Vec<String>>,

    /// The database of Postgres.
    database: Option<String>,
    /// Its outbox, `table` or `schema.table`, letter by letter.
    table: Option<String>,

    /// The directory.
    path: Option<PathBuf>,
    /// How long a file must not change before it is read, up to 1h, default 5s.
    rest: Option<Millis>,
}

/// A list, or one text with commas as the environment can give it.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(untagged, expecting = "expected a list of `host` or `host:port`")]
enum Servers {
    Listed(Vec<String>),
    Joined(String),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Kind {
    Kafka,
    Nats,
    Postgres,
    Folder,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Start {
    Earliest,
    Latest,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
enum Sasl {
    #[serde(rename = "plain", alias = "PLAIN")]
    Plain,
    #[serde(rename = "scram-sha-256", alias = "SCRAM-SHA-256")]
    ScramSha256,
    #[serde(rename = "scram-sha-512", alias = "SCRAM-SHA-512")]
    ScramSha512,
}

/// What the sources are made of; reads their passwords, certificates and maps.
///
/// # Errors
/// Every problem, each behind its key.
pub(crate) fn options(configs: &SourceConfigs) -> Result<Vec<SourceOptions>, Vec<String>> {
    let (mut sources, mut problems) = (Vec::new(), Vec::new());
    if configs.len() > PRODUCERS_MAX {
        problems.push(format!("sources: at most {PRODUCERS_MAX} are allowed"));
    }
    let mut directories = BTreeMap::new();
    for (name, config) in configs {
        let mut own = Vec::new();
        sources.extend(config.options(name, &mut own));
        let directory = config.path.as_ref().and_then(|it| it.canonicalize().ok());
        if let Some(other) = directory.and_then(|directory| directories.insert(directory, name)) {
            own.push(format!("path: `{other}` already reads this directory"));
        }
        problems.extend(own.iter().map(|it| format!("sources.{name}.{it}")));
    }
    match problems.is_empty() {
        true => Ok(sources),
        false => Err(problems),
    }
}

#[cfg(test)]
mod tests;
