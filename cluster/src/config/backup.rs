//! `[backup]`: the destination, encryption key and schedule of backups.

use std::path::PathBuf;

use journey_backup::{S3Credentials, S3Options};
use journey_jobs::backups::options::BackupOptions;
use serde::Deserialize;

use super::{Config, Millis};

/// Even an incremental backup reads all data, so a shorter interval would keep the node busy.
const EVERY_MIN: Millis = Millis::new(60_000);
/// A larger value probably has the wrong unit.
const EVERY_MAX: Millis = Millis::new(365 * 24 * 3_600_000);
/// Bounds the listing of the destination, which precedes each backup.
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
    /// The default destination: an absolute directory path, or `s3://bucket/prefix`. Every node
    /// that may take a backup must reach the same storage. Default none.
    pub to: Option<String>,
    /// The encryption key from `journeyctl backup new-key`, which is required to take a backup.
    /// Keep a copy elsewhere, because backups are unreadable without it. Default none.
    pub key_file: Option<PathBuf>,
    /// Time from the last backup to the next scheduled one, 1m to 365d. Default none: only manual
    /// backups.
    pub every: Option<Millis>,
    /// Interval between full backups, 1m to 365d. The scheduled backups in between are incremental:
    /// each holds the changes since the previous one. Default none: every backup is full.
    pub full_every: Option<Millis>,
    /// Number of this cluster's backups to retain at `to` after a scheduled backup, 1 to 10000,
    /// default 7. Manual backups count too. The base backups that they need are also retained.
    pub keep: u32,
    /// The S3 connection.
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

/// `[backup.s3]`: any S3-compatible server. Unset keys fall back to the standard AWS environment
/// variables, such as `AWS_ENDPOINT_URL`.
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
    /// The signing region. Default `us-east-1`, which servers without regions accept.
    pub region: Option<String>,
    /// `static` for an access key, or `role` for an IAM role. Default `static`.
    pub credentials: S3Credentials,
    /// File with `aws_access_key_id = …` and `aws_secret_access_key = …`. Default none: the
    /// variables `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.
    pub credentials_file: Option<PathBuf>,
    /// The profile in the credentials file. Default: `AWS_PROFILE`, or else `default`.
    pub profile: Option<String>,
    /// CAs to trust in addition to the public ones, in PEM format. Default none.
    pub ca_file: Option<PathBuf>,
}

impl S3Config {
    /// Combines these settings with the environment. The settings take precedence.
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

/// Validates `[backup]`.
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
