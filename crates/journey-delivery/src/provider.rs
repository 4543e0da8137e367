//! The known email providers: their hosts, and the headers that carry the message token.

use serde::Deserialize;

use crate::delivery::Delivery;
use crate::error::EndpointError;

/// The name of the message token in a provider's metadata. Postmark allows 20 characters.
pub(crate) const TOKEN_KEY: &str = "journeyd-token";
/// The Postmark stream for email that is not transactional. Every new server has it.
const BROADCAST_STREAM: &str = "broadcast";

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
        let is_broadcast = self.provider == Provider::Postmark && delivery.purpose != "service";
        let stream = self.message_stream.as_deref().unwrap_or(BROADCAST_STREAM);
        let stream = is_broadcast.then(|| format!("X-PM-Message-Stream: {stream}"));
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
