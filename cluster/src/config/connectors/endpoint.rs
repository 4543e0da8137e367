//! What a connector delivers to, by its kind.

use std::collections::BTreeMap;
use std::path::PathBuf;

use journey_delivery::{
    Endpoint, EndpointError, Login, Smtp, SmtpOptions, SmtpTls, Webhook, WebhookOptions,
};
use serde::Deserialize;

use super::{ConnectorConfig, HiddenText, secrets};

/// The far end of a connector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EndpointConfig {
    /// `kind = "webhook"`
    Webhook(WebhookConfig),
    /// `kind = "smtp"`
    Smtp(SmtpConfig),
}

impl EndpointConfig {
    /// Its kind as it is written.
    pub(crate) const fn kind(&self) -> &'static str {
        match self {
            Self::Webhook(_) => "webhook",
            Self::Smtp(_) => "smtp",
        }
    }
}

/// What a webhook has beside the keys of every connector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebhookConfig {
    /// Where effects are posted.
    pub url: HiddenText,
    /// File with the secret that requests are signed with.
    pub secret_file: PathBuf,
    /// Whether it may lie in one's own network.
    pub allow_private: bool,
    /// Certificates that are trusted beside the public ones.
    pub ca_file: Option<PathBuf>,
    /// Further headers; some write a secret here all the same.
    pub headers: BTreeMap<String, HiddenText>,
    /// Further headers whose values are secrets.
    pub header_files: BTreeMap<String, PathBuf>,
}

/// What a mail server has beside the keys of every connector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SmtpConfig {
    /// Where it listens.
    pub server: String,
    /// When TLS begins.
    pub tls: TlsConfig,
    /// The sender that readers see.
    pub from: String,
    /// Name to log in with.
    pub user: Option<String>,
    /// File with the password.
    pub password_file: Option<PathBuf>,
    /// The password itself.
    pub password: Option<HiddenText>,
    /// Where reports go.
    pub return_path: Option<String>,
    /// Where readers unsubscribe.
    pub unsubscribe: Option<String>,
    /// Certificates that are trusted beside the public ones.
    pub ca_file: Option<PathBuf>,
}

/// When TLS begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TlsConfig {
    /// At once.
    Implicit,
    /// After a few words, or nothing is sent.
    #[default]
    Starttls,
    /// Never.
    None,
}

/// What an endpoint is made of.
#[derive(Debug)]
pub(crate) enum EndpointOptions {
    /// Signed HTTP requests.
    Webhook(WebhookOptions),
    /// Mails.
    Smtp(SmtpOptions),
}

impl EndpointOptions {
    /// Sets it up; nothing is sent yet.
    ///
    /// # Errors
    /// The first of its problems.
    pub(crate) fn open(self) -> Result<Endpoint, EndpointError> {
        Ok(match self {
            Self::Webhook(options) => Endpoint::Webhook(Box::new(Webhook::new(options)?)),
            Self::Smtp(options) => Endpoint::Smtp(Box::new(Smtp::new(options)?)),
        })
    }

    /// Everything that is wrong, each problem after the key that it comes from.
    pub(super) fn problems(&self) -> Vec<String> {
        let problems = match self {
            Self::Webhook(options) => options.problems(),
            Self::Smtp(options) => options.problems(),
        };
        problems.iter().map(with_key).collect()
    }
}

fn with_key(problem: &EndpointError) -> String {
    let key = match problem {
        EndpointError::Url { .. } => "url",
        EndpointError::Secret { .. } => "secret-file",
        EndpointError::Header { .. } => "headers",
        EndpointError::Tls { .. } => "ca-file",
        EndpointError::Mail { key, .. } => key,
    };
    format!("{key}: {problem}")
}

impl ConnectorConfig {
    /// What the endpoint is made of; reads the files of secrets and certificates.
    ///
    /// # Errors
    /// Every file that cannot be used, with its key.
    pub(crate) fn endpoint_options(&self) -> Result<EndpointOptions, Vec<String>> {
        match &self.endpoint {
            EndpointConfig::Webhook(webhook) => {
                self.webhook_options(webhook).map(EndpointOptions::Webhook)
            }
            EndpointConfig::Smtp(smtp) => self.smtp_options(smtp).map(EndpointOptions::Smtp),
        }
    }

    fn webhook_options(&self, webhook: &WebhookConfig) -> Result<WebhookOptions, Vec<String>> {
        let mut unread = Vec::new();
        let mut note = |key: &str, reason: String| unread.push(format!("{key}: {reason}"));
        let secret = secrets::secret_of_file(&webhook.secret_file)
            .map_err(|reason| note("secret-file", reason));
        let mut headers = Vec::new();
        for (name, value) in &webhook.headers {
            match secrets::secret_of_text(&value.0) {
                Ok(value) => headers.push((name.clone(), value)),
                Err(reason) => note("headers", format!("`{name}`: {reason}")),
            }
        }
        for (name, path) in &webhook.header_files {
            match secrets::secret_of_file(path) {
                Ok(value) => headers.push((name.clone(), value)),
                Err(reason) => note("header-files", format!("`{name}`: {reason}")),
            }
        }
        let extra_roots = webhook
            .ca_file
            .as_deref()
            .map(secrets::certificates_of_file);
        let extra_roots = extra_roots
            .transpose()
            .map_err(|reason| note("ca-file", reason));
        match (secret, extra_roots) {
            (Ok(secret), Ok(extra_roots)) if unread.is_empty() => Ok(WebhookOptions {
                url: webhook.url.0.clone(),
                secret,
                headers,
                timeout: self.timeout.duration(),
                allow_private: webhook.allow_private,
                connections_max: self.connections_max(),
                extra_roots,
                proxy: journey_transport::Proxy::from_environment(std::env::vars_os()),
            }),
            _ => Err(unread),
        }
    }

    fn smtp_options(&self, smtp: &SmtpConfig) -> Result<SmtpOptions, Vec<String>> {
        let login = smtp.login();
        let extra_roots = smtp.ca_file.as_deref().map(secrets::certificates_of_file);
        let extra_roots = extra_roots
            .transpose()
            .map_err(|reason| format!("ca-file: {reason}"));
        match (login, extra_roots) {
            (Ok(login), Ok(extra_roots)) => Ok(SmtpOptions {
                server: smtp.server.clone(),
                tls: match smtp.tls {
                    TlsConfig::Implicit => SmtpTls::Implicit,
                    TlsConfig::Starttls => SmtpTls::Starttls,
                    TlsConfig::None => SmtpTls::None,
                },
                login,
                sender: smtp.from.clone(),
                return_path: smtp.return_path.clone(),
                unsubscribe: smtp.unsubscribe.clone(),
                timeout: self.timeout.duration(),
                connections_max: self.connections_max(),
                extra_roots,
            }),
            (login, extra_roots) => Err([login.err(), extra_roots.err()]
                .into_iter()
                .flatten()
                .collect()),
        }
    }

    fn connections_max(&self) -> usize {
        usize::try_from(self.concurrency).unwrap_or(usize::MAX)
    }
}

impl SmtpConfig {
    /// The name with its password, or what is missing.
    fn login(&self) -> Result<Option<Login>, String> {
        let (user, password) = match (&self.user, &self.password_file, &self.password) {
            (None, None, None) => return Ok(None),
            (_, Some(_), Some(_)) => {
                return Err("password: `password-file` is also set; set only one".to_owned());
            }
            (None, _, _) => return Err("user: is required when a password is set".to_owned()),
            (Some(_), None, None) => {
                return Err("password-file: is required when `user` is set".to_owned());
            }
            (Some(user), Some(path), None) => {
                let password = secrets::secret_of_file(path);
                (
                    user,
                    password.map_err(|reason| format!("password-file: {reason}"))?,
                )
            }
            (Some(user), None, Some(text)) => {
                let password = secrets::secret_of_text(&text.0);
                (
                    user,
                    password.map_err(|reason| format!("password: {reason}"))?,
                )
            }
        };
        let user = user.clone();
        Ok(Some(Login { user, password }))
    }
}
