//! `kind = "smtp"`: sends email through a mail server, with provider presets and OAuth.

use std::time::Duration;

use async_trait::async_trait;
use journey_types::Timestamp;

use crate::check::StageResult;
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::error::EndpointError;
use crate::http_client::HttpOptions;
use crate::key::Key;
use crate::kind::{Kind, Settings};
use crate::mail::MailOptions;
use crate::oauth::OAuthOptions;
use crate::preset::{Preset, PresetField, field};
use crate::provider::{Provider, ProviderOptions};
use crate::settings::{PlainValue, SecretValue, settings};
use crate::setup::{Problems, Setup};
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
    example_name: "mail",
    ..Kind::new::<SmtpSettings>("smtp", DESCRIPTION, PRESETS)
};

const DESCRIPTION: &str = "An SMTP connector sends email through one relay. Each concurrent email \
    has its own connection. An email that the server accepts but does not confirm within `timeout` \
    is sent twice. The connector slows down by itself when the provider throttles it.";

const USER: PresetField = field("user").required().help("");
const MAILBOX: PresetField = USER
    .label("Mailbox")
    .help("The email address of the account that sends.");
const PASSWORD: PresetField = field("password").required().help("");
const FROM: PresetField = field("from");
const RECEIPT_SECRET: PresetField = field("receipts.secret");

#[rustfmt::skip]
const PRESETS: &[Preset] = &[
    Preset::new("smtp", "SMTP server", "Any mail server or email provider.").fields(&[
        field("server").required().help("A host or host:port, such as smtp.example.com:587."),
        field("tls").help(""),
        field("user").help(""),
        field("password").help(""),
        FROM,
    ]),
    Preset::new("sendgrid", "SendGrid", "Uses an API key.").provider("sendgrid").fields(&[
        PASSWORD.label("API key").help("It needs the Mail Send permission."),
        FROM,
        RECEIPT_SECRET.help("The verification key of the signed event webhook. You can add it later."),
    ]),
    Preset::new("postmark", "Postmark", "Uses a server API token.").provider("postmark").fields(&[
        PASSWORD.label("Server API token").help("Enable SMTP for the server."),
        FROM,
        field("message-stream").help("For every purpose except service. Leave empty for broadcast."),
        RECEIPT_SECRET.help("Make up 32 random letters and digits, and append them to the receipt URL after a slash."),
    ]),
    Preset::new("mailgun", "Mailgun", "Uses the SMTP credentials of a domain.").provider("mailgun").fields(&[
        field("region").help("").choices(&[("us", "US"), ("eu", "EU")]),
        USER,
        PASSWORD,
        FROM,
        RECEIPT_SECRET.help("The webhook signing key. You can add it later."),
    ]),
    Preset::new("resend", "Resend", "Uses an API key.").provider("resend").fields(&[
        PASSWORD.label("API key").help("It needs sending access."),
        FROM,
        RECEIPT_SECRET.help("The signing secret of the webhook, which starts with whsec_. You can add it later."),
    ]),
    Preset::new("microsoft_365", "Microsoft 365", "Uses OAuth. Low daily limits.").provider("microsoft-365").fields(&[
        MAILBOX,
        field("oauth.tenant").required().help(""),
        field("oauth.client-id").required().help("An Entra application with the permission SMTP.SendAsApp."),
        field("oauth.client-secret").required().help(""),
        FROM,
    ]),
    Preset::new("gmail", "Gmail", "Uses an app password. Low daily limits.").provider("gmail").fields(&[
        MAILBOX,
        PASSWORD.label("App password"),
        FROM,
    ]),
    Preset::new("ses_smtp", "Amazon SES (SMTP)", "Uses the SMTP credentials of a region.").provider("ses").fields(&[
        field("region").required().help("Such as eu-west-1."),
        USER,
        PASSWORD,
        FROM,
        field("configuration-set").help("The set that publishes receipts to the SNS topic."),
        field("receipts.topic"),
    ]),
];

settings! {
    struct SmtpSettings {
        provider: Option<Provider> = Key::new(
            "provider",
            "Provider",
            "A preset that sets the server and adds the message token to the provider's metadata: \
             \"ses\", \"sendgrid\", \"postmark\", \"mailgun\", \"resend\", \"microsoft-365\" or \
             \"gmail\". The default `concurrency` is 3 for \"microsoft-365\" and 10 for \
             \"postmark\". The default `rate` is \"30/m\" for \"microsoft-365\". See \
             docs/channels/email.md.",
        )
        .example(r#""sendgrid""#)
        .destination()
        .preset_only(),
        region: Option<String> = Key::new(
            "region",
            "Region",
            "For \"ses\": the AWS region. For \"mailgun\": \"us\" (the default) or \"eu\".",
        )
        .example(r#""eu-west-1""#)
        .destination()
        .preset_only(),
        configuration_set: Option<String> = Key::new(
            "configuration-set",
            "Configuration set",
            "For \"ses\": the configuration set that publishes the receipts.",
        )
        .example(r#""receipts""#)
        .preset_only(),
        message_stream: Option<String> = Key::new(
            "message-stream",
            "Message stream",
            "For \"postmark\": the message stream for every purpose except `service`. The default \
             is \"broadcast\".",
        )
        .example(r#""broadcast""#)
        .preset_only(),
        server: Option<String> = Key::new(
            "server",
            "Server",
            "The mail server, as host or host:port. Required without `provider`.",
        )
        .example(r#""smtp.example.com""#)
        .destination(),
        tls: SmtpTls = Key::new(
            "tls",
            "Encryption",
            "The TLS mode. The default port is 587 with STARTTLS, 465 with implicit TLS and 25 \
             without TLS, which is allowed only for addresses in your own network.",
        )
        .choices(&[
            ("starttls", "STARTTLS (port 587)"),
            ("implicit", "TLS (port 465)"),
            ("none", "None (private network only)"),
        ])
        .with_default(r#""starttls""#)
        .destination(),
        user: Option<String> = Key::new(
            "user",
            "User name",
            "User name. Without credentials, the node does not log in. \"sendgrid\", \"postmark\" \
             and \"resend\" need none.",
        )
        .example(r#""shop""#)
        .preset_only(),
        password: Option<SecretValue> = Key::new("password", "Password", "The password.")
            .or_file("password-file", r#""/etc/journeyd/mail.password""#)
            .keep_spaces()
            .preset_only(),
        mail: MailOptions,
        oauth: Option<OAuthSettings>,
    }
}

settings! {
    struct OAuthSettings {
        client_id: String = Key::new(
            "oauth.client-id",
            "Client ID",
            "The id of the OAuth client. The connector then logs in with OAuth 2.0 (XOAUTH2) \
             instead of a password, and `user` is the mailbox.",
        )
        .example(r#""00000000-0000-0000-0000-000000000000""#)
        .preset_only(),
        client_secret: SecretValue =
            Key::new("oauth.client-secret", "Client secret", "The client's secret.")
                .or_file("oauth.client-secret-file", r#""/etc/journeyd/oauth.secret""#)
                .preset_only(),
        refresh_token: Option<SecretValue> = Key::new(
            "oauth.refresh-token",
            "Refresh token",
            "A refresh token. Required for \"gmail\". Without it, the client credentials grant is \
             used.",
        )
        .or_file("oauth.refresh-token-file", r#""/etc/journeyd/oauth.refresh-token""#)
        .preset_only(),
        tenant: Option<String> = Key::new(
            "oauth.tenant",
            "Tenant ID",
            "For \"microsoft-365\": the directory (tenant) ID.",
        )
        .example(r#""shop.onmicrosoft.com""#)
        .destination()
        .preset_only(),
        token_url: Option<String> = Key::new(
            "oauth.token-url",
            "Token URL",
            "The token endpoint. \"microsoft-365\" and \"gmail\" have a default.",
        )
        .example(r#""https://login.example.com/token""#)
        .destination()
        .preset_only(),
        scope: Option<String> = Key::new(
            "oauth.scope",
            "Scope",
            "The requested scope. \"microsoft-365\" has a default.",
        )
        .example(r#""https://outlook.office365.com/.default""#)
        .preset_only(),
    }
}

impl PlainValue for Provider {}

impl PlainValue for SmtpTls {}

impl Settings for SmtpSettings {
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>> {
        let server = problems.check(self.server());
        let login = problems.check(self.login(setup));
        let options = SmtpOptions {
            server: server?,
            tls: self.tls,
            login: login?,
            mail: self.mail.clone(),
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
        Some((self.mail.clone(), self.provider))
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
        let credential = match (&self.password, &self.oauth) {
            (Some(_), Some(_)) => return invalid("oauth", "a password is also set; set only one"),
            (Some(password), None) => password.load().map(Credential::Password),
            (None, Some(oauth)) => oauth.credential(self.provider, setup),
            (None, None) if self.user.is_some() => {
                return invalid("password-file", "is required when `user` is set");
            }
            (None, None) if self.provider.is_some() => {
                return invalid("password-file", "a provider needs a password, or `oauth`");
            }
            (None, None) => return Ok(None),
        };
        let user = match (&self.user, self.provider, &self.password) {
            (Some(user), ..) => user.clone(),
            (None, Some(Provider::Sendgrid), ..) => "apikey".to_owned(),
            (None, Some(Provider::Resend), ..) => "resend".to_owned(),
            // Postmark's server token is both the user name and the password.
            (None, Some(Provider::Postmark), Some(password)) => {
                let text = String::from_utf8(password.load()?.bytes().to_vec());
                text.or_else(|_| invalid(password.key(), "is not UTF-8 text"))?
            }
            (None, _, None) => return invalid("user", "is required with `oauth`"),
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
        let refresh_token = match &self.refresh_token {
            Some(token) => Some(token.load()?),
            None if is_gmail => return invalid("oauth.refresh-token-file", "Gmail requires it"),
            None => None,
        };
        let default_scope = is_microsoft.then(|| MICROSOFT_SCOPE.to_owned());
        Ok(Credential::OAuth(Box::new(OAuthOptions {
            token_url,
            client_id: self.client_id.clone(),
            client_secret: self.client_secret.load()?,
            refresh_token,
            scope: self.scope.clone().or(default_scope),
            http: HttpOptions {
                connections_max: 1,
                ..setup.http.clone()
            },
        })))
    }
}

fn invalid<T>(key: &'static str, reason: &str) -> Result<T, EndpointError> {
    Err(EndpointError::setting(key, reason))
}
