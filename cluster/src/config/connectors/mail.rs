//! The settings of email connectors: SMTP with provider presets and OAuth, and the SES API.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use journey_backup::{RequestSigner, S3Credentials, S3Options};
use journey_delivery::{
    AwsSigner, Credential, HttpOptions, Login, MailOptions, OAuthOptions, Provider,
    ProviderOptions, Secret, SesOptions, SmtpOptions, SmtpTls,
};
use journey_transport::Proxy;
use serde::Deserialize;

use super::{ConnectorConfig, HiddenText, secrets};

const GOOGLE_TOKEN_URL: &str = "https://oauth2.googleapis.com/token";
const MICROSOFT_SCOPE: &str = "https://outlook.office365.com/.default";

/// The keys of `kind = "smtp"`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SmtpConfig {
    /// `host` or `host:port`.
    pub server: String,
    /// When TLS begins.
    pub tls: TlsConfig,
    /// The sender and the operator's headers.
    pub mail: MailOptions,
    /// The preset.
    pub provider: Option<ProviderOptions>,
    /// The user name.
    pub user: Option<String>,
    /// The file with the password.
    pub password_file: Option<PathBuf>,
    /// The password itself.
    pub password: Option<HiddenText>,
    /// The OAuth client, instead of a password.
    pub oauth: Option<OAuthConfig>,
    /// CAs to trust in addition to the public ones.
    pub ca_file: Option<PathBuf>,
}

/// When TLS begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TlsConfig {
    /// At once.
    Implicit,
    /// After the greeting, or nothing is sent.
    #[default]
    Starttls,
    /// Never.
    None,
}

/// `[connectors.<name>.oauth]`, whose keys are described in `cluster/config/node.toml`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    expecting = "a table of its keys"
)]
pub struct OAuthConfig {
    client_id: String,
    client_secret_file: PathBuf,
    refresh_token_file: Option<PathBuf>,
    tenant: Option<String>,
    token_url: Option<String>,
    scope: Option<String>,
}

/// The keys of `kind = "ses"`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SesConfig {
    /// The AWS region.
    pub region: String,
    /// Replaces the regional URL.
    pub endpoint: Option<String>,
    /// The kind of credentials.
    pub credentials: S3Credentials,
    /// An AWS shared credentials file.
    pub credentials_file: Option<PathBuf>,
    /// The profile in that file.
    pub profile: Option<String>,
    /// The configuration set that publishes the receipts.
    pub configuration_set: Option<String>,
    /// The sender and the operator's headers.
    pub mail: MailOptions,
    /// CAs to trust in addition to the public ones.
    pub ca_file: Option<PathBuf>,
}

/// Reads `ca-file`, and the proxy from the environment.
pub(in crate::config) fn http_options(
    ca_file: Option<&Path>,
    connections_max: usize,
) -> Result<HttpOptions, String> {
    let extra_roots = ca_file.map(secrets::certificates_of_file).transpose();
    Ok(HttpOptions {
        extra_roots: extra_roots.map_err(|reason| format!("ca-file: {reason}"))?,
        proxy: Proxy::from_environment(std::env::vars_os()),
        connections_max,
    })
}

impl SmtpConfig {
    pub(super) fn options(&self, connector: &ConnectorConfig) -> Result<SmtpOptions, Vec<String>> {
        let http = http_options(self.ca_file.as_deref(), 1);
        match (self.login(), http) {
            (Ok(login), Ok(http)) => Ok(SmtpOptions {
                server: self.server.clone(),
                tls: match self.tls {
                    TlsConfig::Implicit => SmtpTls::Implicit,
                    TlsConfig::Starttls => SmtpTls::Starttls,
                    TlsConfig::None => SmtpTls::None,
                },
                login,
                mail: self.mail.clone(),
                provider: self.provider.clone(),
                timeout: connector.timeout.duration(),
                connections_max: connector.connections_max(),
                extra_roots: http.extra_roots,
            }),
            (login, http) => {
                let mut problems: Vec<_> = login.err().into_iter().chain(http.err()).collect();
                // An OAuth client reads `ca-file` too.
                problems.dedup();
                Err(problems)
            }
        }
    }

    fn login(&self) -> Result<Option<Login>, String> {
        let provider = self.provider.as_ref().map(|it| it.provider);
        let password = match (&self.password_file, &self.password) {
            (Some(_), Some(_)) => {
                return Err("password: `password-file` is also set; set only one".to_owned());
            }
            (Some(path), None) => Some(secret_of("password-file", path)),
            (None, Some(text)) => {
                let password = secrets::secret_of_text(text.reveal());
                Some(password.map_err(|reason| format!("password: {reason}")))
            }
            (None, None) => None,
        };
        let credential = match (password, &self.oauth) {
            (Some(_), Some(_)) => return Err("oauth: a password is also set; set only one".into()),
            (Some(password), None) => password.map(Credential::Password),
            (None, Some(oauth)) => oauth.credential(provider, self.ca_file.as_deref()),
            (None, None) if self.user.is_some() => {
                return Err("password-file: is required when `user` is set".to_owned());
            }
            (None, None) if provider.is_some() => {
                return Err("password-file: a provider needs a password, or `oauth`".to_owned());
            }
            (None, None) => return Ok(None),
        };
        let user = match (&self.user, provider, &self.password_file, &self.password) {
            (Some(user), ..) => user.clone(),
            (None, Some(Provider::Sendgrid), ..) => "apikey".to_owned(),
            (None, Some(Provider::Resend), ..) => "resend".to_owned(),
            // Postmark's server token is both the user name and the password.
            (None, Some(Provider::Postmark), Some(path), _) => secrets::password_of_file(path)
                .map_err(|reason| format!("password-file: {reason}"))?,
            (None, Some(Provider::Postmark), _, Some(text)) => text.reveal().to_owned(),
            (None, _, None, None) => return Err("user: is required with `oauth`".to_owned()),
            (None, ..) => return Err("user: is required when a password is set".to_owned()),
        };
        let credential = credential?;
        Ok(Some(Login { user, credential }))
    }
}

impl OAuthConfig {
    fn credential(
        &self,
        provider: Option<Provider>,
        ca_file: Option<&Path>,
    ) -> Result<Credential, String> {
        let is_microsoft = provider == Some(Provider::Microsoft365);
        let is_gmail = provider == Some(Provider::Gmail);
        let token_url = match (&self.token_url, &self.tenant) {
            (_, Some(_)) if !is_microsoft => {
                return Err("oauth.tenant: applies only to `microsoft-365`; remove it".to_owned());
            }
            (Some(url), _) => url.clone(),
            (None, Some(tenant)) => {
                format!("https://login.microsoftonline.com/{tenant}/oauth2/v2.0/token")
            }
            (None, None) if is_gmail => GOOGLE_TOKEN_URL.to_owned(),
            (None, None) if is_microsoft => {
                return Err("oauth.tenant: set it to the directory (tenant) ID".to_owned());
            }
            (None, None) => return Err("oauth.token-url: is required for this server".to_owned()),
        };
        let refresh_token = match &self.refresh_token_file {
            Some(path) => Some(secret_of("oauth.refresh-token-file", path)?),
            None if is_gmail => return Err("oauth.refresh-token-file: Gmail requires it".into()),
            None => None,
        };
        let default_scope = is_microsoft.then(|| MICROSOFT_SCOPE.to_owned());
        Ok(Credential::OAuth(Box::new(OAuthOptions {
            token_url,
            client_id: self.client_id.clone(),
            client_secret: secret_of("oauth.client-secret-file", &self.client_secret_file)?,
            refresh_token,
            scope: self.scope.clone().or(default_scope),
            http: http_options(ca_file, 1)?,
        })))
    }
}

impl SesConfig {
    pub(super) fn options(&self, connector: &ConnectorConfig) -> Result<SesOptions, String> {
        let http = http_options(self.ca_file.as_deref(), connector.connections_max())?;
        let has_key = self.credentials_file.is_some() || self.profile.is_some();
        if self.credentials == S3Credentials::Role && has_key {
            let problem = "a role uses no access key; remove `credentials-file` and `profile`";
            return Err(format!("credentials: {problem}"));
        }
        let mut aws = S3Options::from_environment(std::env::vars_os());
        aws.credentials = self.credentials;
        aws.credentials_file.clone_from(&self.credentials_file);
        aws.profile.clone_from(&self.profile);
        aws.ca_file.clone_from(&self.ca_file);
        let signer = RequestSigner::new(&aws, "ses", &self.region);
        let signer = signer.map_err(|reason| format!("credentials: {reason}"))?;
        let signer: AwsSigner = Arc::new(move |request| Box::pin(signer.clone().sign(request)));
        Ok(SesOptions {
            region: self.region.clone(),
            endpoint: self.endpoint.clone(),
            signer,
            configuration_set: self.configuration_set.clone(),
            mail: self.mail.clone(),
            timeout: connector.timeout.duration(),
            http,
        })
    }
}

fn secret_of(key: &str, path: &Path) -> Result<Secret, String> {
    secrets::secret_of_file(path).map_err(|reason| format!("{key}: {reason}"))
}
