//! The keys of `[connectors.<name>]` as they are written: those of every kind in one table, so that
//! each mistake is told with its line.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use journey_backup::S3Credentials;
use journey_delivery::{MailOptions, Provider, ProviderOptions};
use journey_types::WorkspaceId;
use serde::Deserialize;

use super::endpoint::{EndpointConfig, WebhookConfig, with_key};
use super::mail::{OAuthConfig, SesConfig, SmtpConfig, TlsConfig};
use super::{BreakerConfig, ConnectorConfig, ConnectorRate, HiddenText, RetryConfig};
use crate::config::Millis;
use crate::config::stream::StreamWebhookConfig;

/// How long one request may take where nothing is said.
const HTTP_TIMEOUT: Millis = Millis::new(10_000);
/// A server that looks for spam answers late, and a mail that it took without an answer goes out
/// again.
const SMTP_TIMEOUT: Millis = Millis::new(60_000);

/// All keys.
#[derive(Debug, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    expecting = "a table of its keys"
)]
pub(super) struct ConnectorKeys {
    /// What it is: `webhook`, `smtp` or `ses`.
    kind: ConnectorKind,
    /// Message channels it delivers, each by one connector only. Default: `email` of mail, none of
    /// a webhook, which then serves `call: { webhook: <name> }` alone.
    channels: Option<BTreeSet<String>>,
    /// Workspace whose effects it takes, default `default`.
    workspace: Option<String>,
    /// How long one attempt may take, from 100ms: of a webhook until its answer is read, to 60s,
    /// default 10s; of a mail until the server answers for it, to 10m, default 1m.
    timeout: Option<Millis>,
    /// Attempts under way at once, 1 to 256, default 16.
    concurrency: Option<u32>,
    /// Attempts in a span at most, such as `50/s`, `600/m`, `1000/h`. Default: no limit but the
    /// concurrency.
    rate: Option<ConnectorRate>,
    /// File with certificates in PEM that are trusted beside the public ones.
    ca_file: Option<PathBuf>,
    /// How often and how fast an effect is tried.
    #[serde(default)]
    retry: RetryConfig,
    /// When the endpoint is left alone.
    #[serde(default)]
    breaker: BreakerConfig,

    /// Where a webhook's effects are posted, `https://…` or `http://…`. Its path may be a secret;
    /// it is never logged.
    url: Option<HiddenText>,
    /// File with the secret that requests are signed with, at least 16 bytes; a line end at its end
    /// does not count.
    secret_file: Option<PathBuf>,
    /// Allows a webhook at addresses of your own network (private, loopback). Default false.
    allow_private: Option<bool>,
    /// Further headers of every request.
    headers: Option<BTreeMap<String, HiddenText>>,
    /// Further headers whose values are secrets, each in a file.
    header_files: Option<BTreeMap<String, PathBuf>>,
    /// Subscribes the webhook to the outbound stream.
    stream: Option<StreamWebhookConfig>,

    /// The mail server that takes mails for everybody, `host` or `host:port`.
    server: Option<String>,
    /// When TLS begins: `starttls` (default, port 587), `implicit` (465), or `none` (25), which
    /// goes to addresses of your own network only.
    tls: Option<TlsConfig>,
    /// The sender that readers see, `Corner shop <hello@shop.example>`; a content's `sender` goes
    /// first.
    from: Option<String>,
    /// Name to log in with. Default: no login.
    user: Option<String>,
    /// File with the password.
    password_file: Option<PathBuf>,
    /// The password itself, for the environment.
    password: Option<HiddenText>,
    /// Where reports of mails go that come back; `{effect}` in it names the effect. Default:
    /// `from`.
    return_path: Option<String>,
    /// Where readers unsubscribe, `https://…` or `mailto:…`, with `{customer}`, `{effect}` and
    /// `{purpose}`: in every mail but those of the purpose `service`. Default: nowhere.
    unsubscribe: Option<String>,

    // `cluster/config/node.toml` describes the keys of providers and of the SES API.
    provider: Option<Provider>,
    region: Option<String>,
    configuration_set: Option<String>,
    message_stream: Option<String>,
    oauth: Option<OAuthConfig>,
    endpoint: Option<String>,
    credentials: Option<S3Credentials>,
    credentials_file: Option<PathBuf>,
    profile: Option<String>,
}

/// What a connector is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ConnectorKind {
    /// Signed HTTP requests.
    Webhook,
    /// Mails.
    Smtp,
    /// Emails through the SES API.
    Ses,
}

impl ConnectorKind {
    const fn name(self) -> &'static str {
        match self {
            Self::Webhook => "webhook",
            Self::Smtp => "smtp",
            Self::Ses => "ses",
        }
    }
}

impl TryFrom<ConnectorKeys> for ConnectorConfig {
    type Error = String;

    fn try_from(mut keys: ConnectorKeys) -> Result<Self, String> {
        keys.reject_keys_of_other_kinds()?;
        let email = || BTreeSet::from(["email".to_owned()]);
        let (endpoint, channels, timeout) = match keys.kind {
            ConnectorKind::Webhook => (keys.webhook()?, BTreeSet::new(), HTTP_TIMEOUT),
            ConnectorKind::Smtp => (keys.smtp()?, email(), SMTP_TIMEOUT),
            ConnectorKind::Ses => (keys.ses()?, email(), HTTP_TIMEOUT),
        };
        let workspace = || WorkspaceId::default_workspace().to_string();
        Ok(Self {
            channels: keys.channels.unwrap_or(channels),
            workspace: keys.workspace.unwrap_or_else(workspace),
            timeout: keys.timeout.unwrap_or(timeout),
            concurrency: keys.concurrency.unwrap_or(16),
            rate: keys.rate,
            retry: keys.retry,
            breaker: keys.breaker,
            stream: keys.stream,
            endpoint,
        })
    }
}

impl ConnectorKeys {
    fn webhook(&mut self) -> Result<EndpointConfig, String> {
        Ok(EndpointConfig::Webhook(WebhookConfig {
            url: required("url", self.url.take())?,
            secret_file: required("secret-file", self.secret_file.take())?,
            allow_private: self.allow_private.unwrap_or_default(),
            ca_file: self.ca_file.take(),
            headers: self.headers.take().unwrap_or_default(),
            header_files: self.header_files.take().unwrap_or_default(),
        }))
    }

    fn smtp(&mut self) -> Result<EndpointConfig, String> {
        let preset_keys = [&self.region, &self.configuration_set, &self.message_stream];
        if self.provider.is_none() && preset_keys.iter().any(|it| it.is_some()) {
            let keys = "`region`, `configuration-set` and `message-stream`";
            return Err(format!("{keys} need a `provider`"));
        }
        let server = match (self.server.take(), self.provider) {
            (None, Some(provider)) => {
                let host = provider.smtp_host(self.region.as_deref());
                host.map_err(|problem| with_key(&problem))?
            }
            (server, _) => required("server", server)?,
        };
        Ok(EndpointConfig::Smtp(Box::new(SmtpConfig {
            server,
            tls: self.tls.unwrap_or_default(),
            mail: self.mail()?,
            provider: self.provider.map(|provider| ProviderOptions {
                provider,
                configuration_set: self.configuration_set.take(),
                message_stream: self.message_stream.take(),
            }),
            user: self.user.take(),
            password_file: self.password_file.take(),
            password: self.password.take(),
            oauth: self.oauth.take(),
            ca_file: self.ca_file.take(),
        })))
    }

    fn ses(&mut self) -> Result<EndpointConfig, String> {
        Ok(EndpointConfig::Ses(SesConfig {
            region: required("region", self.region.take())?,
            endpoint: self.endpoint.take(),
            credentials: self.credentials.unwrap_or_default(),
            credentials_file: self.credentials_file.take(),
            profile: self.profile.take(),
            configuration_set: self.configuration_set.take(),
            mail: self.mail()?,
            ca_file: self.ca_file.take(),
        }))
    }

    fn mail(&mut self) -> Result<MailOptions, String> {
        Ok(MailOptions {
            sender: required("from", self.from.take())?,
            return_path: self.return_path.take(),
            unsubscribe: self.unsubscribe.take(),
        })
    }

    fn reject_keys_of_other_kinds(&self) -> Result<(), String> {
        use ConnectorKind::{Ses, Smtp, Webhook};
        let keys: [(&str, bool, &[ConnectorKind]); _] = [
            ("url", self.url.is_some(), &[Webhook]),
            ("secret-file", self.secret_file.is_some(), &[Webhook]),
            ("allow-private", self.allow_private.is_some(), &[Webhook]),
            ("headers", self.headers.is_some(), &[Webhook]),
            ("header-files", self.header_files.is_some(), &[Webhook]),
            ("stream", self.stream.is_some(), &[Webhook]),
            ("server", self.server.is_some(), &[Smtp]),
            ("tls", self.tls.is_some(), &[Smtp]),
            ("from", self.from.is_some(), &[Smtp, Ses]),
            ("user", self.user.is_some(), &[Smtp]),
            ("password-file", self.password_file.is_some(), &[Smtp]),
            ("password", self.password.is_some(), &[Smtp]),
            ("return-path", self.return_path.is_some(), &[Smtp, Ses]),
            ("unsubscribe", self.unsubscribe.is_some(), &[Smtp, Ses]),
            ("provider", self.provider.is_some(), &[Smtp]),
            ("oauth", self.oauth.is_some(), &[Smtp]),
            ("message-stream", self.message_stream.is_some(), &[Smtp]),
            ("region", self.region.is_some(), &[Smtp, Ses]),
            (
                "configuration-set",
                self.configuration_set.is_some(),
                &[Smtp, Ses],
            ),
            ("endpoint", self.endpoint.is_some(), &[Ses]),
            ("credentials", self.credentials.is_some(), &[Ses]),
            ("credentials-file", self.credentials_file.is_some(), &[Ses]),
            ("profile", self.profile.is_some(), &[Ses]),
        ];
        let mut foreign = (keys.iter())
            .filter(|(_, is_set, kinds)| *is_set && !kinds.contains(&self.kind))
            .map(|(key, _, kinds)| (format!("`{key}`"), kinds[0]))
            .peekable();
        let Some(&(_, other)) = foreign.peek() else {
            return Ok(());
        };
        let of_other = foreign.filter(|(_, kind)| *kind == other);
        Err(format!(
            "a connector of kind `{}` has no {}; that is for kind `{}`",
            self.kind.name(),
            of_other.map(|(key, _)| key).collect::<Vec<_>>().join(", "),
            other.name()
        ))
    }
}

fn required<T>(key: &str, value: Option<T>) -> Result<T, String> {
    value.ok_or_else(|| format!("missing field `{key}`"))
}
