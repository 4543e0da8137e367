//! What a connector delivers to, by its kind.

use std::collections::BTreeMap;
use std::path::PathBuf;

use journey_delivery::{
    Endpoint, EndpointError, MailOptions, Provider, Ses, SesOptions, Smtp, SmtpOptions, Webhook,
    WebhookOptions,
};

use super::mail::{SesConfig, SmtpConfig};
use super::{ConnectorConfig, HiddenText, secrets};

/// The far end of a connector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EndpointConfig {
    /// `kind = "webhook"`
    Webhook(WebhookConfig),
    /// `kind = "smtp"`
    Smtp(Box<SmtpConfig>),
    /// `kind = "ses"`
    Ses(SesConfig),
}

impl EndpointConfig {
    /// Its kind as it is written.
    pub(crate) const fn kind(&self) -> &'static str {
        match self {
            Self::Webhook(_) => "webhook",
            Self::Smtp(_) => "smtp",
            Self::Ses(_) => "ses",
        }
    }

    /// The settings that all email connectors share.
    pub(crate) fn mail(&self) -> Option<&MailOptions> {
        match self {
            Self::Webhook(_) => None,
            Self::Smtp(smtp) => Some(&smtp.mail),
            Self::Ses(ses) => Some(&ses.mail),
        }
    }

    /// The email provider, if it is a known one.
    pub(crate) fn provider(&self) -> Option<Provider> {
        match self {
            Self::Webhook(_) => None,
            Self::Smtp(smtp) => smtp.provider.as_ref().map(|it| it.provider),
            Self::Ses(_) => Some(Provider::Ses),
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

/// What an endpoint is made of.
#[derive(Debug)]
pub(crate) enum EndpointOptions {
    /// Signed HTTP requests.
    Webhook(WebhookOptions),
    /// Mails.
    Smtp(SmtpOptions),
    /// Emails through the SES API.
    Ses(SesOptions),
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
            Self::Ses(options) => {
                let ses = Ses::new(options).map_err(|mut problems| problems.swap_remove(0))?;
                Endpoint::Ses(Box::new(ses))
            }
        })
    }

    /// Everything that is wrong, each problem after the key that it comes from.
    pub(super) fn problems(&self) -> Vec<String> {
        let problems = match self {
            Self::Webhook(options) => options.problems(),
            Self::Smtp(options) => options.problems(),
            Self::Ses(options) => Ses::new(options.clone()).err().unwrap_or_default(),
        };
        problems.iter().map(with_key).collect()
    }
}

pub(in crate::config) fn with_key(problem: &EndpointError) -> String {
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
            EndpointConfig::Smtp(smtp) => smtp.options(self).map(EndpointOptions::Smtp),
            EndpointConfig::Ses(ses) => Ok(EndpointOptions::Ses(
                ses.options(self).map_err(|problem| vec![problem])?,
            )),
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

    pub(super) fn connections_max(&self) -> usize {
        usize::try_from(self.concurrency).unwrap_or(usize::MAX)
    }
}
