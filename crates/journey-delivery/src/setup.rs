//! What a provider needs to create its client: the common settings, secrets and a list of problems.

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Deserialize;

use crate::error::EndpointError;
use crate::http_client::HttpOptions;
use crate::secrets::{HiddenText, secret_of_file, secret_of_text};
use crate::ses::AwsSigner;
use crate::settings::{SecretTable, SecretValue};
use crate::signature::Secret;

/// The settings that every connector has, and the services of the node.
#[derive(Debug, Clone)]
pub struct Setup {
    /// The timeout of one attempt.
    pub timeout: Duration,
    /// The certificates of `ca` or `ca-file`, the proxy and the size of the connection pool.
    pub http: HttpOptions,
    /// `PUBLIC_URL/v1/connectors/NAME`, without a slash at the end. `None` if the node has no public
    /// URL, and while the configuration is only validated.
    pub callback_url: Option<String>,
    /// The path of `ca-file`.
    pub ca_file: Option<PathBuf>,
    /// Whether the connector is stored in the cluster.
    pub is_stored: bool,
    /// Finds AWS credentials.
    pub aws_signer: fn(&AwsAccess<'_>) -> Result<AwsSigner, String>,
}

/// The kind of credentials that sign requests to AWS.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AwsCredentials {
    /// An access key from a file or from the environment.
    #[default]
    Static,
    /// Temporary credentials of the IAM role of the pod, the task or the instance.
    Role,
}

/// An AWS service, and where its credentials come from.
#[derive(Debug, Clone, Copy)]
pub struct AwsAccess<'a> {
    /// The name of the service in signatures, such as `ses`.
    pub service: &'static str,
    /// The AWS region.
    pub region: &'a str,
    /// The kind of credentials.
    pub credentials: AwsCredentials,
    /// An AWS shared credentials file.
    pub credentials_file: Option<&'a Path>,
    /// The profile in that file.
    pub profile: Option<&'a str>,
    /// CAs to trust in addition to the public ones.
    pub ca_file: Option<&'a Path>,
    /// The connector's own key, which replaces the node's credentials.
    pub access_key: Option<AwsAccessKey<'a>>,
}

/// An AWS access key.
#[derive(Debug, Clone, Copy)]
pub struct AwsAccessKey<'a> {
    /// The access key ID.
    pub id: &'a str,
    /// The secret access key.
    pub secret: &'a HiddenText,
}

/// Collects the invalid settings of a connector, so that all are reported at once.
#[derive(Debug, Default)]
pub(crate) struct Problems(Vec<String>);

impl Problems {
    /// Adds `KEY: REASON`.
    pub(crate) fn add(&mut self, key: &str, reason: impl Display) {
        self.0.push(format!("{key}: {reason}"));
    }

    /// Returns the value, or adds the error under `key`.
    pub(crate) fn note<T>(&mut self, key: &str, result: Result<T, impl Display>) -> Option<T> {
        result.map_err(|reason| self.add(key, reason)).ok()
    }

    /// Returns the value, or adds the error under the key that it names.
    pub(crate) fn check<T>(&mut self, result: Result<T, EndpointError>) -> Option<T> {
        result.map_err(|error| self.extend([error])).ok()
    }

    pub(crate) fn extend(&mut self, errors: impl IntoIterator<Item = EndpointError>) {
        self.0.extend(errors.into_iter().map(|it| it.with_key()));
    }

    /// Returns the secret, or adds the reason why it cannot be read.
    pub(crate) fn secret(&mut self, value: &SecretValue) -> Option<Secret> {
        self.check(value.load())
    }

    /// Reads the keys `headers` and `header-files`.
    pub(crate) fn headers(&mut self, table: &SecretTable) -> Vec<(String, Secret)> {
        let SecretTable { texts, files } = table;
        let mut headers = Vec::new();
        for (name, text) in texts {
            let value = secret_of_text(text.reveal()).map_err(|it| format!("`{name}`: {it}"));
            headers.extend(self.note("headers", value).map(|it| (name.clone(), it)));
        }
        for (name, path) in files {
            if texts.keys().any(|other| other.eq_ignore_ascii_case(name)) {
                let reason = format!("`{name}` is also in `headers`; set only one");
                self.add("header-files", reason);
            }
            let value = secret_of_file(path).map_err(|it| format!("`{name}`: {it}"));
            headers.extend(
                self.note("header-files", value)
                    .map(|it| (name.clone(), it)),
            );
        }
        headers
    }

    pub(crate) fn into_list(self) -> Vec<String> {
        self.0
    }
}
