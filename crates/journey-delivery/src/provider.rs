//! The known email providers: their hosts, limits and DNS records, and the headers that carry the
//! message token.

use journey_types::Rate;
use serde::Deserialize;

use crate::delivery::Delivery;
use crate::error::EndpointError;

/// The name of the message token in a provider's metadata. Postmark allows 20 characters.
pub(crate) const TOKEN_KEY: &str = "journeyd-token";
/// The Postmark stream for email that is not transactional. Every new server has it.
const BROADCAST_STREAM: &str = "broadcast";

/// Postmark's server for broadcast streams.
const POSTMARK_BROADCAST_HOST: &str = "smtp-broadcasts.postmarkapp.com";

/// An email provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Provider {
    /// Amazon SES.
    Ses,
    /// Twilio SendGrid.
    Sendgrid,
    /// Postmark.
    Postmark,
    /// Mailgun.
    Mailgun,
    /// Resend.
    Resend,
    /// Exchange Online.
    #[serde(rename = "microsoft-365")]
    Microsoft365,
    /// Gmail and Google Workspace.
    Gmail,
}

/// A provider with its settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderOptions {
    /// The provider.
    pub provider: Provider,
    /// The SES configuration set that publishes the receipts.
    pub configuration_set: Option<String>,
    /// The Postmark stream for every purpose except `service`.
    pub message_stream: Option<String>,
}

impl Provider {
    /// The name in the configuration.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ses => "ses",
            Self::Sendgrid => "sendgrid",
            Self::Postmark => "postmark",
            Self::Mailgun => "mailgun",
            Self::Resend => "resend",
            Self::Microsoft365 => "microsoft-365",
            Self::Gmail => "gmail",
        }
    }

    /// The SMTP host.
    ///
    /// # Errors
    /// If the region is missing, or the provider has no such region.
    pub fn smtp_host(self, region: Option<&str>) -> Result<String, EndpointError> {
        let invalid = |reason: &str| Err(EndpointError::setting("region", reason));
        let host = match (self, region) {
            (Self::Ses, region) => return aws_host("email-smtp", region.unwrap_or_default()),
            (Self::Mailgun, None | Some("us")) => "smtp.mailgun.org",
            (Self::Mailgun, Some("eu")) => "smtp.eu.mailgun.org",
            (Self::Mailgun, Some(_)) => return invalid("must be `us` or `eu` for Mailgun"),
            (_, Some(_)) => return invalid("applies only to `ses` and `mailgun`; remove it"),
            (Self::Sendgrid, None) => "smtp.sendgrid.net",
            (Self::Postmark, None) => "smtp.postmarkapp.com",
            (Self::Resend, None) => "smtp.resend.com",
            (Self::Microsoft365, None) => "smtp.office365.com",
            (Self::Gmail, None) => "smtp.gmail.com",
        };
        Ok(host.to_owned())
    }

    /// Whether the provider has a webhook for receipts.
    #[must_use]
    pub const fn has_receipts(self) -> bool {
        !matches!(self, Self::Microsoft365 | Self::Gmail)
    }

    /// The documented limit of concurrent connections, if it is below the connector's default.
    #[must_use]
    pub const fn connections_max(self) -> Option<u32> {
        match self {
            Self::Microsoft365 => Some(3),
            Self::Postmark => Some(10),
            Self::Ses | Self::Sendgrid | Self::Mailgun | Self::Resend | Self::Gmail => None,
        }
    }

    /// The documented rate limit, if it is the same for all accounts. Other rates are found by trial.
    #[must_use]
    pub fn rate(self) -> Option<Rate> {
        "30/m".parse().ok().filter(|_| self == Self::Microsoft365)
    }

    /// The host for emails in a broadcast stream, if `host` is the provider's other host.
    pub(crate) fn broadcast_host(self, host: &str) -> Option<&'static str> {
        let is_usual = self.smtp_host(None).is_ok_and(|it| it == host);
        (self == Self::Postmark && is_usual).then_some(POSTMARK_BROADCAST_HOST)
    }

    /// The domain that an SPF record includes to allow the provider.
    pub(crate) const fn spf_include(self) -> &'static str {
        match self {
            Self::Ses | Self::Resend => "amazonses.com",
            Self::Sendgrid => "sendgrid.net",
            Self::Postmark => "spf.mtasv.net",
            Self::Mailgun => "mailgun.org",
            Self::Microsoft365 => "spf.protection.outlook.com",
            Self::Gmail => "_spf.google.com",
        }
    }

    /// Whether the provider replaces the return path, so that SPF is checked for another domain.
    pub(crate) const fn has_bounce_domain(self) -> bool {
        !matches!(self, Self::Mailgun | Self::Microsoft365 | Self::Gmail)
    }

    /// The usual DKIM selectors. SES and Postmark generate one for each account.
    pub(crate) const fn dkim_selectors(self) -> &'static [&'static str] {
        match self {
            Self::Ses | Self::Postmark => &[],
            Self::Sendgrid => &["s1", "s2"],
            Self::Mailgun => &["smtp", "mx", "k1", "krs", "mailo", "pic", "s1", "pdk1"],
            Self::Resend => &["resend"],
            Self::Microsoft365 => &["selector1", "selector2"],
            Self::Gmail => &["google"],
        }
    }

    /// The fix for a rejected login.
    pub(crate) const fn login_fix(self) -> &'static str {
        match self {
            Self::Ses => "use the SMTP credentials of this region; an IAM access key does not work",
            Self::Sendgrid => "the password must be an API key with the Mail Send permission",
            Self::Postmark => "the password must be a server API token, with SMTP enabled",
            Self::Mailgun => "use the SMTP credentials of the domain, and check `region`",
            Self::Resend => "the password must be an API key with sending access",
            Self::Microsoft365 => {
                "enable SMTP AUTH for the mailbox, and grant the application SMTP.SendAsApp and \
                 access to the mailbox"
            }
            Self::Gmail => {
                "the refresh token must belong to `user` and have the scope https://mail.google.com/"
            }
        }
    }
}

impl ProviderOptions {
    /// The names become header values, so only the providers' own alphabet is accepted.
    pub(crate) fn check(&self) -> Result<(), EndpointError> {
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-_".contains(it);
        for (key, name, owner) in [
            ("configuration-set", &self.configuration_set, Provider::Ses),
            ("message-stream", &self.message_stream, Provider::Postmark),
        ] {
            let reason = match name {
                Some(_) if self.provider != owner => {
                    format!("applies only to `{}`; remove it", owner.name())
                }
                Some(name) if name.is_empty() || !name.chars().all(is_allowed) => {
                    "must consist of letters, digits, `-` and `_`".to_owned()
                }
                Some(_) | None => continue,
            };
            return Err(EndpointError::setting(key, reason));
        }
        Ok(())
    }

    /// Whether the email goes to a Postmark stream for broadcasts.
    pub(crate) fn is_broadcast(&self, delivery: &Delivery) -> bool {
        self.provider == Provider::Postmark && delivery.purpose != "service"
    }

    /// The provider's SMTP headers, each ended by CR LF. Resend has no SMTP metadata; its receipts
    /// return the token header that every email has.
    pub(crate) fn headers(&self, delivery: &Delivery) -> String {
        let metadata = delivery.message_token.as_ref().and_then(|token| {
            let json = format!(r#"{{"{TOKEN_KEY}":"{token}"}}"#);
            match self.provider {
                Provider::Ses => Some(format!("X-SES-MESSAGE-TAGS: {TOKEN_KEY}={token}")),
                Provider::Sendgrid => Some(format!(r#"X-SMTPAPI: {{"unique_args":{json}}}"#)),
                Provider::Postmark => Some(format!("X-PM-Metadata-{TOKEN_KEY}: {token}")),
                Provider::Mailgun => Some(format!("X-Mailgun-Variables: {json}")),
                Provider::Resend | Provider::Microsoft365 | Provider::Gmail => None,
            }
        });
        let set = self.configuration_set.as_ref();
        let set = set.map(|name| format!("X-SES-CONFIGURATION-SET: {name}"));
        let stream = self.message_stream.as_deref().unwrap_or(BROADCAST_STREAM);
        let stream =
            (self.is_broadcast(delivery)).then(|| format!("X-PM-Message-Stream: {stream}"));
        let headers = [metadata, set, stream].into_iter().flatten();
        headers.map(|header| header + "\r\n").collect()
    }
}

/// The host of an AWS service in a region.
pub(crate) fn aws_host(service: &str, region: &str) -> Result<String, EndpointError> {
    let is_allowed = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit() || it == '-';
    if !region.contains('-') || !region.chars().all(is_allowed) {
        let reason = "must be an AWS region, such as `eu-west-1`";
        return Err(EndpointError::setting("region", reason));
    }
    let suffix = if region.starts_with("cn-") { ".cn" } else { "" };
    Ok(format!("{service}.{region}.amazonaws.com{suffix}"))
}
