//! `kind = "smtp"`: sends email through a mail server, with provider presets and OAuth.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use async_trait::async_trait;
use journey_types::Timestamp;
use serde::Deserialize;

use crate::check::StageResult;
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::error::EndpointError;
use crate::http_client::HttpOptions;
use crate::kind::{Kind, Settings};
use crate::mail::MailOptions;
use crate::oauth::OAuthOptions;
use crate::provider::{Provider, ProviderOptions};
use crate::secrets::{HiddenText, password_of_file, secret_of_text};
use crate::setup::{Problems, Setup};
use crate::signature::Secret;
use crate::smtp::{Credential, Login, Smtp, SmtpOptions, SmtpTls};
use crate::verdict::Attempt;

const GOOGLE_TOKEN_URL: &str = "https://oauth2.googleapis.com/token";
const MICROSOFT_SCOPE: &str = "https://outlook.office365.com/.default";

pub(super) const KIND: Kind = Kind {
    channels: &["email"],
    is_mail: true,
    takes_extras: true,
    // A server that scans for spam responds late, and a timeout can send the email twice.
    timeout: Duration::from_secs(60),
    timeout_max: Duration::from_secs(600),
    ..Kind::new::<SmtpSettings>("smtp")
};

/// `cluster/config/node.toml` describes the keys.
#[derive(Debug, PartialEq, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct SmtpSettings {
    server: Option<String>,
    #[serde(default)]
    tls: SmtpTls,
    from: String,
    user: Option<String>,
    password_file: Option<PathBuf>,
    password: Option<HiddenText>,
    return_path: Option<String>,
    unsubscribe: Option<String>,
    feedback_id: Option<String>,
    dkim_selector: Option<String>,
    dns_server: Option<SocketAddr>,
    provider: Option<Provider>,
    oauth: Option<OAuthSettings>,
    message_stream: Option<String>,
    region: Option<String>,
    configuration_set: Option<String>,
}

/// `[connectors.<name>.oauth]`
#[derive(Debug, PartialEq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    expecting = "a table of its keys"
)]
struct OAuthSettings {
    client_id: String,
    client_secret_file: PathBuf,
    refresh_token_file: Option<PathBuf>,
    tenant: Option<String>,
    token_url: Option<String>,
    scope: Option<String>,
}

impl Settings for SmtpSettings {
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>> {
        let server = problems.check(self.server());
        let login = problems.check(self.login(setup));
        let options = SmtpOptions {
            server: server?,
            tls: self.tls,
            login: login?,
            mail: self.mail_options(),
            provider: self.provider.map(|provider| ProviderOptions {
                provider,
                configuration_set: self.configuration_set.clone(),
                message_stream: self.message_stream.clone(),
            }),
            timeout: setup.timeout,
            connections_max: setup.http.connections_max,
            extra_roots: setup.http.extra_roots.clone(),
        };
        problems.extend(options.problems());
        Some(Box::new(Smtp::new(options).ok()?))
    }

    fn mail(&self) -> Option<(MailOptions, Option<Provider>)> {
        Some((self.mail_options(), self.provider))
    }
}

#[async_trait]
impl Endpoint for Smtp {
    async fn deliver(&self, delivery: &Delivery, _: Try, now: Timestamp) -> Attempt {
        Self::deliver(self, delivery, now).await
    }

    async fn check(&self, delivery: &Delivery, sends: bool, now: Timestamp) -> Vec<StageResult> {
        Self::check(self, delivery, sends, now).await
    }
}

impl SmtpSettings {
    fn mail_options(&self) -> MailOptions {
        MailOptions {
            sender: self.from.clone(),
            return_path: self.return_path.clone(),
            unsubscribe: self.unsubscribe.clone(),
            feedback_id: self.feedback_id.clone(),
            dkim_selector: self.dkim_selector.clone(),
            dns_server: self.dns_server,
        }
    }

    fn server(&self) -> Result<String, EndpointError> {
        let preset_keys = [&self.region, &self.configuration_set, &self.message_stream];
        if self.provider.is_none() && preset_keys.iter().any(|it| it.is_some()) {
            let reason = "`region`, `configuration-set` and `message-stream` need a `provider`";
            return invalid("provider", reason);
        }
        match (&self.server, self.provider) {
            (Some(server), _) => Ok(server.clone()),
            (None, Some(provider)) => provider.smtp_host(self.region.as_deref()),
            (None, None) => invalid("server", "is required without a `provider`"),
        }
    }

    fn login(&self, setup: &Setup) -> Result<Option<Login>, EndpointError> {
        let password = match (&self.password_file, &self.password) {
            (Some(_), Some(_)) => {
                return invalid("password", "`password-file` is also set; set only one");
            }
            (Some(path), None) => Some(secret_of(setup, "password-file", path)),
            (None, Some(text)) => {
                Some(secret_of_text(text.reveal()).or_else(|reason| invalid("password", &reason)))
            }
            (None, None) => None,
        };
        let credential = match (password, &self.oauth) {
            (Some(_), Some(_)) => return invalid("oauth", "a password is also set; set only one"),
            (Some(password), None) => password.map(Credential::Password),
            (None, Some(oauth)) => oauth.credential(self.provider, setup),
            (None, None) if self.user.is_some() => {
                return invalid("password-file", "is required when `user` is set");
            }
            (None, None) if self.provider.is_some() => {
                return invalid("password-file", "a provider needs a password, or `oauth`");
            }
            (None, None) => return Ok(None),
        };
        let user = match (
            &self.user,
            self.provider,
            &self.password_file,
            &self.password,
        ) {
            (Some(user), ..) => user.clone(),
            (None, Some(Provider::Sendgrid), ..) => "apikey".to_owned(),
            (None, Some(Provider::Resend), ..) => "resend".to_owned(),
            // Postmark's server token is both the user name and the password.
            (None, Some(Provider::Postmark), Some(path), _) => {
                password_of_file(path).or_else(|reason| invalid("password-file", &reason))?
            }
            (None, Some(Provider::Postmark), _, Some(text)) => text.reveal().to_owned(),
            (None, _, None, None) => return invalid("user", "is required with `oauth`"),
            (None, ..) => return invalid("user", "is required when a password is set"),
        };
        let credential = credential?;
        Ok(Some(Login { user, credential }))
    }
}

impl OAuthSettings {
    fn credential(
        &self,
        provider: Option<Provider>,
        setup: &Setup,
    ) -> Result<Credential, EndpointError> {
        let is_microsoft = provider == Some(Provider::Microsoft365);
        let is_gmail = provider == Some(Provider::Gmail);
        let token_url = match (&self.token_url, &self.tenant) {
            (_, Some(_)) if !is_microsoft => {
                return invalid("oauth.tenant", "applies only to `microsoft-365`; remove it");
            }
            (Some(url), _) => url.clone(),
            (None, Some(tenant)) => {
                format!("https://login.microsoftonline.com/{tenant}/oauth2/v2.0/token")
            }
            (None, None) if is_gmail => GOOGLE_TOKEN_URL.to_owned(),
            (None, None) if is_microsoft => {
                return invalid("oauth.tenant", "set it to the directory (tenant) ID");
            }
            (None, None) => return invalid("oauth.token-url", "is required for this server"),
        };
        let refresh_token = match &self.refresh_token_file {
            Some(path) => Some(secret_of(setup, "oauth.refresh-token-file", path)?),
            None if is_gmail => return invalid("oauth.refresh-token-file", "Gmail requires it"),
            None => None,
        };
        let default_scope = is_microsoft.then(|| MICROSOFT_SCOPE.to_owned());
        Ok(Credential::OAuth(Box::new(OAuthOptions {
            token_url,
            client_id: self.client_id.clone(),
            client_secret: secret_of(setup, "oauth.client-secret-file", &self.client_secret_file)?,
            refresh_token,
            scope: self.scope.clone().or(default_scope),
            http: HttpOptions {
                connections_max: 1,
                ..setup.http.clone()
            },
        })))
    }
}

fn secret_of(setup: &Setup, key: &'static str, path: &Path) -> Result<Secret, EndpointError> {
    setup.secret(path).or_else(|reason| invalid(key, &reason))
}

fn invalid<T>(key: &'static str, reason: &str) -> Result<T, EndpointError> {
    Err(EndpointError::setting(key, reason))
}
