//! Parses and formats backup locations.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use crate::BackupError;

/// A backup location.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Location {
    /// A directory.
    Directory(PathBuf),
    /// A prefix in an S3-compatible bucket.
    S3 {
        /// The bucket.
        bucket: String,
        /// The prefix, without leading or trailing slashes.
        prefix: String,
    },
}

impl FromStr for Location {
    type Err = BackupError;

    fn from_str(text: &str) -> Result<Self, BackupError> {
        let refused = |reason: &str| BackupError::Location {
            text: text.to_owned(),
            reason: reason.to_owned(),
        };
        if text.trim().is_empty() {
            return Err(refused("it is empty"));
        }
        match text.split_once("://") {
            None => Ok(Self::Directory(PathBuf::from(text))),
            Some(("file", path)) if path.starts_with('/') => {
                Ok(Self::Directory(PathBuf::from(path)))
            }
            Some(("file", _)) => Err(refused("use file:///directory with three slashes")),
            Some(("s3", rest)) => {
                let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
                let prefix = prefix.trim_matches('/');
                if bucket.is_empty() || prefix.split('/').any(|part| [".", ".."].contains(&part)) {
                    return Err(refused("use s3://bucket or s3://bucket/prefix"));
                }
                Ok(Self::S3 {
                    bucket: bucket.to_owned(),
                    prefix: prefix.to_owned(),
                })
            }
            Some((scheme, _)) => Err(refused(&format!(
                "{scheme}:// is not supported; use a directory, or s3://bucket/prefix"
            ))),
        }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(path) => path.display().fmt(formatter),
            Self::S3 { bucket, prefix } if prefix.is_empty() => write!(formatter, "s3://{bucket}"),
            Self::S3 { bucket, prefix } => write!(formatter, "s3://{bucket}/{prefix}"),
        }
    }
}
