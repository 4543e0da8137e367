//! `[inbound-webhooks.<name>]`: endpoints that receive webhooks on the public listener.
//!
//! The configuration has only the path of each secret, so it can be printed in diagnostics.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;

use journey_delivery::{HiddenText, Provider, SnsTopic};
use journey_http::{
    HmacHeader, MappedWebhook, ReceiptVerifier, ReceiptWebhook, SignatureScheme, Verifier,
    WebhookEndpoint, WebhookEndpoints,
};
use journey_model::LineDefaults;
use journey_types::limits::AUTHORED_ID_SIZE_BYTES_MAX;
use journey_types::{InboundWebhookId, SourceName, WorkspaceId};
use ring::hmac;
use serde::Deserialize;

use super::connectors::http_options;
use super::units::Millis;

/// The replay tolerance in the libraries of Stripe and Standard Webhooks.
const TOLERANCE_DEFAULT: Millis = Millis::new(5 * 60 * 1_000);
/// SendGrid, Mailgun and Customer.io retry for hours, and do not promise to sign a retry again.
const TOLERANCE_RETRIES: Millis = Millis::new(24 * 60 * 60 * 1_000);
/// Signed times have whole seconds. The maximum is far below the deduplication window, so a request
/// that is replayed within it is a duplicate.
const TOLERANCE_MS: RangeInclusive<u64> = 1_000..=24 * 60 * 60 * 1_000;
/// Keeps these sources apart from write keys, whose names cannot contain a colon.
const SOURCE_PREFIX: &str = "webhook:";

/// `[inbound-webhooks.<name>]`, whose keys are described in `cluster/config/node.toml`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    expecting = "a table of its keys"
)]
pub struct InboundWebhookConfig {
    verify: Preset,
    secret_file: Option<PathBuf>,
    /// The secret of a stored connector's webhook.
    #[serde(skip)]
    stored_secret: Option<HiddenText>,
    workspace: Option<String>,
    document: Option<String>,
    tolerance: Option<Millis>,
    header: Option<String>,
    prefix: Option<String>,
    algorithm: Option<Algorithm>,
    topic: Option<String>,
    endpoint: Option<String>,
    ca_file: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Preset {
    Stripe,
    Shopify,
    StandardWebhooks,
    Hmac,
    SecretUrl,
    Ses,
    Sendgrid,
    Postmark,
    Mailgun,
    Resend,
    CustomerIo,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Algorithm {
    Sha1,
    Sha256,
    Sha512,
}

/// Reads the secrets, and returns the endpoints or the first problem of each invalid one.
pub(crate) fn endpoints(
    configs: &BTreeMap<String, InboundWebhookConfig>,
) -> Result<WebhookEndpoints, Vec<String>> {
    let (mut endpoints, mut problems) = (WebhookEndpoints::new(), Vec::new());
    for (name, config) in configs {
        match config.endpoint(name) {
            Ok(endpoint) => drop(endpoints.insert(name.clone(), endpoint)),
            Err(problem) => problems.push(format!("inbound-webhooks.{name}: {problem}")),
        }
    }
    if problems.is_empty() {
        Ok(endpoints)
    } else {
        Err(problems)
    }
}

impl InboundWebhookConfig {
    /// The endpoint for the receipts of a stored connector, which has a secret or an SNS topic.
    pub(crate) fn stored_endpoint(
        provider: Provider,
        workspace: &WorkspaceId,
        credential: &str,
    ) -> Result<WebhookEndpoint, String> {
        let verify = toml::Table::from_iter([("verify".to_owned(), provider.name().into())]);
        let mut config: Self = (verify.try_into()).map_err(|_| "the provider posts no receipts")?;
        config.workspace = Some(workspace.to_string());
        if provider == Provider::Ses {
            config.topic = Some(credential.to_owned());
        } else {
            config.stored_secret = Some(credential.to_owned().into());
        }
        config.receipts(provider)
    }

    /// Whether it receives the receipts of this provider for this workspace.
    pub(crate) fn receives(&self, provider: Provider, workspace: &WorkspaceId) -> bool {
        self.provider() == Some(provider) && self.workspace().is_ok_and(|it| it == *workspace)
    }

    const fn provider(&self) -> Option<Provider> {
        match self.verify {
            Preset::Ses => Some(Provider::Ses),
            Preset::Sendgrid => Some(Provider::Sendgrid),
            Preset::Postmark => Some(Provider::Postmark),
            Preset::Mailgun => Some(Provider::Mailgun),
            Preset::Resend => Some(Provider::Resend),
            Preset::Stripe
            | Preset::Shopify
            | Preset::StandardWebhooks
            | Preset::CustomerIo
            | Preset::Hmac
            | Preset::SecretUrl => None,
        }
    }

    fn workspace(&self) -> Result<WorkspaceId, String> {
        match &self.workspace {
            Some(text) => WorkspaceId::new(text).map_err(|error| error.to_string()),
            None => Ok(WorkspaceId::default_workspace()),
        }
    }

    fn endpoint(&self, name: &str) -> Result<WebhookEndpoint, String> {
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-_".contains(it);
        if !(1..=AUTHORED_ID_SIZE_BYTES_MAX).contains(&name.len()) || !name.chars().all(is_allowed)
        {
            return Err(format!(
                "the name is part of a URL; use 1 to {AUTHORED_ID_SIZE_BYTES_MAX} letters, digits, \
                 `-` or `_`"
            ));
        }
        if let Some(provider) = self.provider() {
            return self.receipts(provider);
        }
        let document = InboundWebhookId::new(self.document.as_deref().unwrap_or(name));
        let document = document.map_err(|error| {
            format!("{error}; set `document` to the id of an `inbound_webhook` document")
        })?;
        let workspace = self.workspace()?;
        let source = SourceName::new(format!("{SOURCE_PREFIX}{name}"));
        let source = source.map_err(|error| error.to_string())?;
        Ok(WebhookEndpoint::Mapped(Box::new(MappedWebhook {
            verifier: self.verifier(self.scheme()?.ok_or("`verify` has no secret")?)?,
            document,
            defaults: LineDefaults { workspace, source },
        })))
    }

    fn receipts(&self, provider: Provider) -> Result<WebhookEndpoint, String> {
        if self.document.is_some() {
            return Err("a provider's receipts need no document; remove `document`".to_owned());
        }
        let verifier = match self.scheme()? {
            Some(scheme) => ReceiptVerifier::Key(self.verifier(scheme)?),
            None => ReceiptVerifier::Sns(Box::new(self.topic()?)),
        };
        let webhook = ReceiptWebhook::new(provider, verifier, self.workspace()?);
        Ok(WebhookEndpoint::Receipts(webhook))
    }

    fn topic(&self) -> Result<SnsTopic, String> {
        self.tolerance()?;
        if self.secret_file.is_some() {
            return Err("SNS signs with a certificate; remove `secret-file`".to_owned());
        }
        let arn = self.topic.as_deref();
        let arn = arn.ok_or("set `topic` to the ARN of the SNS topic")?;
        let http = http_options(self.ca_file.as_deref(), 1)?;
        let topic = SnsTopic::new(arn, self.endpoint.as_deref(), &http);
        topic.map_err(|problem| problem.with_key())
    }

    fn verifier(&self, scheme: SignatureScheme) -> Result<Verifier, String> {
        let tolerance = self.tolerance()?;
        if self.topic.is_some() || self.endpoint.is_some() || self.ca_file.is_some() {
            let problem = "`topic`, `endpoint` and `ca-file` apply only to `verify = \"ses\"`; \
                           remove them";
            return Err(problem.to_owned());
        }
        if let Some(secret) = &self.stored_secret {
            return Verifier::new(scheme, secret.reveal(), tolerance.duration());
        }
        let path = self.secret_file.as_ref();
        let path = path.ok_or("set `secret-file` to the path of the file with the secret")?;
        // The error omits the path, which can be a secret that was pasted by mistake.
        let secrets = journey_event_files::read_text(path).map_err(|error| {
            format!("`secret-file` cannot be read: {error}; set it to the path of a text file")
        })?;
        let verifier = Verifier::new(scheme, &secrets, tolerance.duration());
        verifier.map_err(|problem| format!("`secret-file` {problem}"))
    }

    /// `None` for SNS, which has no secret.
    fn scheme(&self) -> Result<Option<SignatureScheme>, String> {
        let has_hmac_keys =
            self.header.is_some() || self.prefix.is_some() || self.algorithm.is_some();
        if has_hmac_keys && self.verify != Preset::Hmac {
            let problem = "`header`, `prefix` and `algorithm` apply only to `verify = \"hmac\"`; \
                           remove them";
            return Err(problem.to_owned());
        }
        Ok(Some(match self.verify {
            Preset::Hmac => SignatureScheme::Hmac(self.hmac_header()?),
            Preset::Stripe => SignatureScheme::Stripe,
            Preset::CustomerIo => SignatureScheme::CustomerIo,
            Preset::Shopify => SignatureScheme::Shopify,
            Preset::StandardWebhooks | Preset::Resend => SignatureScheme::StandardWebhooks,
            Preset::SecretUrl | Preset::Postmark => SignatureScheme::SecretUrl,
            Preset::Sendgrid => SignatureScheme::Sendgrid,
            Preset::Mailgun => SignatureScheme::Mailgun,
            Preset::Ses => return Ok(None),
        }))
    }

    fn hmac_header(&self) -> Result<HmacHeader, &'static str> {
        let name = self.header.as_ref().and_then(|it| it.parse().ok());
        Ok(HmacHeader {
            name: name.ok_or("set `header` to the name of the header that has the signature")?,
            prefix: self.prefix.clone().unwrap_or_default(),
            algorithm: match self.algorithm {
                Some(Algorithm::Sha1) => hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
                Some(Algorithm::Sha256) | None => hmac::HMAC_SHA256,
                Some(Algorithm::Sha512) => hmac::HMAC_SHA512,
            },
        })
    }

    fn tolerance(&self) -> Result<Millis, &'static str> {
        use Preset::{CustomerIo, Mailgun, Resend, Sendgrid, StandardWebhooks, Stripe};
        let signs_time = [
            Stripe,
            StandardWebhooks,
            Sendgrid,
            Mailgun,
            Resend,
            CustomerIo,
        ]
        .contains(&self.verify);
        match self.tolerance {
            None if [Sendgrid, Mailgun, CustomerIo].contains(&self.verify) => Ok(TOLERANCE_RETRIES),
            None => Ok(TOLERANCE_DEFAULT),
            Some(_) if !signs_time => Err("this sender signs no time; remove `tolerance`"),
            Some(tolerance) if TOLERANCE_MS.contains(&tolerance.get()) => Ok(tolerance),
            Some(_) => Err("`tolerance` must be from 1s to 24h"),
        }
    }
}

#[cfg(test)]
mod tests;
