//! Which server has the bucket, and who asks.

use std::ffi::OsString;
use std::path::PathBuf;

/// Where buckets are and with what they open.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct S3Options {
    /// Address of the server.
    pub endpoint: Option<String>,
    /// The region that it signs for.
    pub region: String,
    /// A file of credentials in the form that tools for S3 share.
    credentials_file: Option<PathBuf>,
    /// Certificates in PEM that are trusted beside the public ones.
    pub ca_file: Option<PathBuf>,
    key: Option<String>,
    secret: Option<String>,
    token: Option<String>,
}

/// The region where none is named: servers that have none take it.
const REGION_DEFAULT: &str = "us-east-1";

impl S3Options {
    /// What the environment says, in the variables that tools for S3 share: `AWS_ENDPOINT_URL`,
    /// `AWS_REGION`, `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY`, `AWS_SESSION_TOKEN`,
    /// `AWS_SHARED_CREDENTIALS_FILE`, `AWS_CA_BUNDLE`.
    #[must_use]
    pub fn from_environment(variables: impl IntoIterator<Item = (OsString, OsString)>) -> Self {
        let mut options = Self {
            region: REGION_DEFAULT.to_owned(),
            ..Self::default()
        };
        for (name, value) in variables {
            let (Some(name), Some(value)) = (name.to_str(), value.to_str()) else {
                continue;
            };
            if value.is_empty() {
                continue;
            }
            let value = value.to_owned();
            match name {
                "AWS_ENDPOINT_URL" => options.endpoint = Some(value),
                "AWS_REGION" => options.region = value,
                "AWS_ACCESS_KEY_ID" => options.key = Some(value),
                "AWS_SECRET_ACCESS_KEY" => options.secret = Some(value),
                "AWS_SESSION_TOKEN" => options.token = Some(value),
                "AWS_SHARED_CREDENTIALS_FILE" => options.credentials_file = Some(value.into()),
                "AWS_CA_BUNDLE" => options.ca_file = Some(value.into()),
                _ => {}
            }
        }
        options
    }

    /// Takes the credentials of that file, whatever the environment says.
    pub fn read_credentials_of(&mut self, file: Option<PathBuf>) {
        self.credentials_file = file;
        (self.key, self.secret, self.token) = (None, None, None);
    }

    /// Key, secret and, where there is one, token; or what is missing.
    pub(crate) fn credentials(&self) -> Result<(String, String, Option<String>), String> {
        if let (Some(key), Some(secret)) = (&self.key, &self.secret) {
            return Ok((key.clone(), secret.clone(), self.token.clone()));
        }
        let Some(path) = &self.credentials_file else {
            return Err("there are no credentials: set backup.s3.credentials-file, \
                 or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
                .to_owned());
        };
        let text = std::fs::read_to_string(path);
        let text = text.map_err(|error| format!("cannot read {}: {error}", path.display()))?;
        let value = |name: &str| {
            let mut pairs = text.lines().filter_map(|line| line.split_once('='));
            let found = pairs.find(|(found, _)| found.trim() == name);
            found.map(|(_, value)| value.trim().to_owned())
        };
        let lacks = |name: &str| format!("{} lacks {name}", path.display());
        let key = value("aws_access_key_id").ok_or_else(|| lacks("aws_access_key_id"))?;
        let secret =
            value("aws_secret_access_key").ok_or_else(|| lacks("aws_secret_access_key"))?;
        Ok((key, secret, value("aws_session_token")))
    }
}

impl std::fmt::Debug for S3Options {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "S3Options({:?}, {})", self.endpoint, self.region)
    }
}
