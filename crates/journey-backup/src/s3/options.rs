//! The endpoint and the credentials of a bucket.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use object_store::aws::AmazonS3ConfigKey as Key;
use object_store::aws::{AmazonS3, AmazonS3Builder, AwsCredential, AwsCredentialProvider};
use object_store::signer::Url;
use object_store::{BackoffConfig, RetryConfig, StaticCredentialProvider};
use serde::Deserialize;

use super::crypto::Ring;
use super::http::Http;
use crate::limits::{S3_BACKOFF_FIRST, S3_BACKOFF_MAX, S3_RETRIES_MAX, S3_RETRY_TIME_MAX};

/// The variables that select a source of role credentials.
const ROLE_VARIABLES: [(&str, Key); 8] = [
    ("AWS_WEB_IDENTITY_TOKEN_FILE", Key::WebIdentityTokenFile),
    ("AWS_ROLE_ARN", Key::RoleArn),
    ("AWS_ROLE_SESSION_NAME", Key::RoleSessionName),
    ("AWS_ENDPOINT_URL_STS", Key::StsEndpoint),
    (
        "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
        Key::ContainerCredentialsRelativeUri,
    ),
    (
        "AWS_CONTAINER_CREDENTIALS_FULL_URI",
        Key::ContainerCredentialsFullUri,
    ),
    (
        "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
        Key::ContainerAuthorizationTokenFile,
    ),
    ("AWS_EC2_METADATA_SERVICE_ENDPOINT", Key::MetadataEndpoint),
];

/// The kind of credentials that sign requests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum S3Credentials {
    /// An access key from a file or from the environment.
    #[default]
    Static,
    /// Temporary credentials of the IAM role of the pod, the task or the instance.
    Role,
}

/// The settings for buckets. A field that is `None` is read from the `AWS_*` variables.
#[derive(Clone, Default)]
pub struct S3Options {
    /// The URL of the service.
    pub endpoint: Option<String>,
    /// The region in request signatures.
    pub region: Option<String>,
    /// The kind of credentials.
    pub credentials: S3Credentials,
    /// A shared credentials file. It and `profile` take precedence over a key in the environment.
    pub credentials_file: Option<PathBuf>,
    /// The profile in the credentials file.
    pub profile: Option<String>,
    /// PEM certificates to trust in addition to the public CAs.
    pub ca_file: Option<PathBuf>,
    variables: BTreeMap<OsString, OsString>,
    /// Shared by all clones, so that role credentials are fetched only when they expire.
    role: Arc<OnceLock<AwsCredentialProvider>>,
}

impl S3Options {
    /// Reads the `AWS_*` variables, and `JOURNEY__BACKUP__S3__CREDENTIALS` for programs that have
    /// no configuration file.
    #[must_use]
    pub fn from_environment(variables: impl IntoIterator<Item = (OsString, OsString)>) -> Self {
        let mut options = Self {
            variables: variables.into_iter().collect(),
            ..Self::default()
        };
        if options.variable("JOURNEY__BACKUP__S3__CREDENTIALS") == Some("role") {
            options.credentials = S3Credentials::Role;
        }
        options
    }

    pub(super) fn variable(&self, name: &str) -> Option<&str> {
        let value = self.variables.get(&OsString::from(name))?;
        value.to_str().filter(|value| !value.is_empty())
    }

    pub(super) fn client(&self, bucket: &str, http: Http) -> Result<AmazonS3, String> {
        let builder = self.builder()?.with_bucket_name(bucket);
        let client = builder.with_http_connector(http).build();
        let client = client.map_err(|error| error.to_string())?;
        if self.credentials == S3Credentials::Role {
            self.role.get_or_init(|| Arc::clone(client.credentials()));
        }
        Ok(client)
    }

    pub(super) fn builder(&self) -> Result<AmazonS3Builder, String> {
        let endpoint = (self.endpoint.as_deref())
            .or_else(|| self.variable("AWS_ENDPOINT_URL_S3"))
            .or_else(|| self.variable("AWS_ENDPOINT_URL"))
            .ok_or("specify the S3 endpoint: backup.s3.endpoint, or AWS_ENDPOINT_URL")?;
        let url = Url::parse(endpoint).ok();
        let url = url.filter(|url| ["http", "https"].contains(&url.scheme()));
        let url = url.ok_or_else(|| format!("the endpoint {endpoint} is not an http(s):// URL"))?;
        let region = (self.region.as_deref())
            .or_else(|| self.variable("AWS_REGION"))
            .or_else(|| self.variable("AWS_DEFAULT_REGION"));
        Ok((self.credentials_builder("backup.s3.")?)
            .with_endpoint(url.origin().ascii_serialization() + url.path())
            // Services without regions accept this one.
            .with_region(region.unwrap_or("us-east-1"))
            // Not every S3-compatible service has `DeleteObjects`.
            .with_disable_bulk_delete(true))
    }

    /// `section` is the prefix of the configuration keys in errors.
    pub(super) fn credentials_builder(&self, section: &str) -> Result<AmazonS3Builder, String> {
        let backoff = BackoffConfig {
            init_backoff: S3_BACKOFF_FIRST,
            max_backoff: S3_BACKOFF_MAX,
            ..BackoffConfig::default()
        };
        let builder = AmazonS3Builder::new()
            .with_crypto_provider(Arc::new(Ring))
            .with_retry(RetryConfig {
                backoff,
                max_retries: S3_RETRIES_MAX,
                retry_timeout: S3_RETRY_TIME_MAX,
            });
        // A builder without credentials falls back to the instance metadata service.
        Ok(match (self.credentials, self.role.get()) {
            (S3Credentials::Static, _) => {
                let key = self.key(section)?;
                builder.with_credentials(Arc::new(StaticCredentialProvider::new(key)))
            }
            (S3Credentials::Role, Some(cached)) => builder.with_credentials(Arc::clone(cached)),
            (S3Credentials::Role, None) => (ROLE_VARIABLES.into_iter())
                .filter_map(|(name, key)| Some((key, self.variable(name)?)))
                .fold(builder, |builder, (key, value)| {
                    builder.with_config(key, value.trim_end_matches('/'))
                }),
        })
    }

    fn key(&self, section: &str) -> Result<AwsCredential, String> {
        if self.credentials_file.is_none()
            && self.profile.is_none()
            && let Some(key_id) = self.variable("AWS_ACCESS_KEY_ID")
            && let Some(secret_key) = self.variable("AWS_SECRET_ACCESS_KEY")
        {
            return Ok(AwsCredential {
                key_id: key_id.to_owned(),
                secret_key: secret_key.to_owned(),
                token: self.variable("AWS_SESSION_TOKEN").map(str::to_owned),
            });
        }
        let shared = self.variable("AWS_SHARED_CREDENTIALS_FILE");
        let path = self.credentials_file.clone().or(shared.map(PathBuf::from));
        let role = match section {
            "" => "credentials = \"role\"",
            _ => "JOURNEY__BACKUP__S3__CREDENTIALS=role",
        };
        let path = path.ok_or_else(|| {
            format!(
                "there are no credentials: set {section}credentials-file, or AWS_ACCESS_KEY_ID and \
                 AWS_SECRET_ACCESS_KEY; for an IAM role, set {role}"
            )
        })?;
        let profile = (self.profile.as_deref()).or_else(|| self.variable("AWS_PROFILE"));
        journey_event_files::read_text(&path)
            .map_err(|error| format!("cannot be read: {error}"))
            .and_then(|text| super::credentials_file::parse(&text, profile))
            .map_err(|reason| format!("{} {reason}", path.display()))
    }
}

impl std::fmt::Debug for S3Options {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "S3Options({:?})", self.endpoint)
    }
}
