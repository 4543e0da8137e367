//! `[backup]`: where backups go, and under which key.

use std::path::PathBuf;

use journey_backup::{S3Credentials, S3Options};
use journey_jobs::backups::options::BackupOptions;
use serde::Deserialize;

use super::{Config, Millis};

/// Each backup reads everything, whatever it writes: more often than this, and it would do nothing
/// else.
const EVERY_MIN: Millis = Millis::new(60_000);
/// Whoever writes more has mistaken the unit.
const EVERY_MAX: Millis = Millis::new(365 * 24 * 3_600_000);
/// The place is listed before each backup.
const KEEP_MAX: u32 = 10_000;

/// `[backup]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct BackupConfig {
    /// Where backups go unless whoever takes one says otherwise: the whole path of a directory, or
    /// `s3://bucket/folder`. Every node that may take one must reach the same. Default none.
    pub to: Option<String>,
    /// The key that backups are encrypted with, as `journeyctl backup new-key` makes it; without it
    /// no backup is taken. Keep a copy elsewhere: without it no backup reads. Default none.
    pub key_file: Option<PathBuf>,
    /// Takes a backup by itself so long after the last one, 1m to 365d. Default none: only when
    /// somebody asks.
    pub every: Option<Millis>,
    /// Writes everything only so long after the last backup that holds all; those between, taken by
    /// `every`, hold what has changed since the one before. 1m to 365d. Default none: each holds
    /// all.
    pub full_every: Option<Millis>,
    /// How many backups of this cluster stay at `to` when one more was taken by itself, 1 to 10000,
    /// default 7, with those that they go on from. Those that somebody took count.
    pub keep: u32,
    /// The server of buckets.
    pub s3: S3Config,
}

impl BackupConfig {
    pub(crate) fn options(&self) -> BackupOptions {
        BackupOptions {
            to: self.to.clone(),
            key_file: self.key_file.clone(),
            every: self.every.map(Millis::duration),
            full_every: self.full_every.map(Millis::duration),
            keep: self.keep,
            s3: self.s3.options(),
        }
    }
}

impl Default for BackupConfig {
    fn default() -> Self {
        Self {
            to: None,
            key_file: None,
            every: None,
            full_every: None,
            keep: 7,
            s3: S3Config::default(),
        }
    }
}

/// `[backup.s3]`: any server that speaks the API of S3. What is not said here is taken from the
/// variables that tools for S3 share, such as `AWS_ENDPOINT_URL`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct S3Config {
    /// Address of the server, such as `https://storage.example:9000`. Default none.
    pub endpoint: Option<String>,
    /// The region that it signs for. Default `us-east-1`, which servers without regions take.
    pub region: Option<String>,
    /// `static` for an access key, or `role` for an IAM role. Default `static`.
    pub credentials: S3Credentials,
    /// File with `aws_access_key_id = …` and `aws_secret_access_key = …`. Default none: the
    /// variables `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.
    pub credentials_file: Option<PathBuf>,
    /// The profile in the credentials file. Default: `AWS_PROFILE`, or else `default`.
    pub profile: Option<String>,
    /// Certificates in PEM that are trusted beside the public ones. Default none.
    pub ca_file: Option<PathBuf>,
}

impl S3Config {
    /// The options, over what the environment says.
    pub(crate) fn options(&self) -> S3Options {
        let mut options = S3Options::from_environment(std::env::vars_os());
        options.endpoint = self.endpoint.clone();
        options.region = self.region.clone();
        options.credentials = self.credentials;
        options.credentials_file = self.credentials_file.clone();
        options.profile = self.profile.clone();
        options.ca_file = self.ca_file.clone();
        options
    }
}

/// What does not hold together.
pub(super) fn problems(config: &Config) -> Vec<String> {
    let BackupConfig {
        to,
        key_file,
        every,
        full_every,
        keep,
        s3,
    } = &config.backup;
    let mut problems = Vec::new();
    if let Some(Err(error)) = to.as_ref().map(|to| to.parse::<journey_backup::Location>()) {
        problems.push(super::without_logins(&format!("backup.to: {error}")));
    }
    if let Some(path) = key_file
        && path.starts_with(&config.data_dir)
    {
        problems.push(format!(
            "backup.key-file = {} is inside the data directory: it would be lost with the data that it is needed to restore",
            path.display()
        ));
    }
    if let Some(every) = every {
        if !(EVERY_MIN..=EVERY_MAX).contains(every) {
            problems.push(format!("backup.every = {every} must be from 1m to 365d"));
        }
        if to.is_none() || key_file.is_none() {
            let needs = "backup.every is set, and needs backup.to and backup.key-file";
            problems.push(needs.to_owned());
        }
    }
    if let Some(full_every) = full_every {
        if !(EVERY_MIN..=EVERY_MAX).contains(full_every) {
            problems.push(format!(
                "backup.full-every = {full_every} must be from 1m to 365d"
            ));
        }
        if every.is_none_or(|every| every > *full_every) {
            let needs =
                "backup.full-every is set, and needs a backup.every that is equal or shorter";
            problems.push(needs.to_owned());
        }
    }
    if !(1..=KEEP_MAX).contains(keep) {
        problems.push(format!("backup.keep = {keep} must be from 1 to {KEEP_MAX}"));
    }
    if s3.credentials == S3Credentials::Role
        && (s3.credentials_file.is_some() || s3.profile.is_some())
    {
        problems.push(
            "backup.s3.credentials = \"role\" uses no access key: remove backup.s3.credentials-file and backup.s3.profile"
                .to_owned(),
        );
    }
    problems
}
