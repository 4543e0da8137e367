//! `[inbound-webhooks.<name>]`: endpoints that receive webhooks on the public listener.
//!
//! The configuration has only the path of each secret, so it can be printed in diagnostics.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;

use journey_http::{HmacHeader, SignatureScheme, Verifier, WebhookEndpoint, WebhookEndpoints};
use journey_model::LineDefaults;
use journey_types::limits::AUTHORED_ID_SIZE_BYTES_MAX;
use journey_types::{InboundWebhookId, SourceName, WorkspaceId};
use ring::hmac;
use serde::Deserialize;

use super::units::Millis;

/// The replay tolerance in the libraries of Stripe and Standard Webhooks.
const TOLERANCE_DEFAULT: Millis = Millis::new(5 * 60 * 1_000);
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
    secret_file: PathBuf,
    workspace: Option<String>,
    document: Option<String>,
    tolerance: Option<Millis>,
    header: Option<String>,
    prefix: Option<String>,
    algorithm: Option<Algorithm>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Preset {
    Stripe,
    Shopify,
    StandardWebhooks,
    Hmac,
    SecretUrl,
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
    fn endpoint(&self, name: &str) -> Result<WebhookEndpoint, String> {
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-_".contains(it);
        if !(1..=AUTHORED_ID_SIZE_BYTES_MAX).contains(&name.len()) || !name.chars().all(is_allowed)
        {
            return Err(format!(
                "the name is part of a URL; use 1 to {AUTHORED_ID_SIZE_BYTES_MAX} letters, digits, \
                 `-` or `_`"
            ));
        }
        let document = InboundWebhookId::new(self.document.as_deref().unwrap_or(name));
        let document = document.map_err(|error| {
            format!("{error}; set `document` to the id of an `inbound_webhook` document")
        })?;
        let workspace = match &self.workspace {
            Some(text) => WorkspaceId::new(text).map_err(|error| error.to_string())?,
            None => WorkspaceId::default_workspace(),
        };
        let source = SourceName::new(format!("{SOURCE_PREFIX}{name}"));
        let source = source.map_err(|error| error.to_string())?;
        let (scheme, tolerance) = (self.scheme()?, self.tolerance()?);
        // The error omits the path, which can be a secret that was pasted by mistake.
        let secrets = std::fs::read_to_string(&self.secret_file).map_err(|error| {
            format!("`secret-file` cannot be read: {error}; set it to the path of a text file")
        })?;
        let verifier = Verifier::new(scheme, &secrets, tolerance.duration());
        Ok(WebhookEndpoint {
            verifier: verifier.map_err(|problem| format!("`secret-file` {problem}"))?,
            document,
            defaults: LineDefaults { workspace, source },
        })
    }

    fn scheme(&self) -> Result<SignatureScheme, String> {
        let has_hmac_keys =
            self.header.is_some() || self.prefix.is_some() || self.algorithm.is_some();
        Ok(match self.verify {
            Preset::Hmac => SignatureScheme::Hmac(self.hmac_header()?),
            Preset::Stripe | Preset::Shopify | Preset::StandardWebhooks | Preset::SecretUrl
                if has_hmac_keys =>
            {
                let problem = "`header`, `prefix` and `algorithm` apply only to `verify = \"hmac\"`; \
                               remove them";
                return Err(problem.to_owned());
            }
            Preset::Stripe => SignatureScheme::Stripe,
            Preset::Shopify => SignatureScheme::Shopify,
            Preset::StandardWebhooks => SignatureScheme::StandardWebhooks,
            Preset::SecretUrl => SignatureScheme::SecretUrl,
        })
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
        let signs_time = matches!(self.verify, Preset::Stripe | Preset::StandardWebhooks);
        match self.tolerance {
            None => Ok(TOLERANCE_DEFAULT),
            Some(_) if !signs_time => Err("this sender signs no time; remove `tolerance`"),
            Some(tolerance) if TOLERANCE_MS.contains(&tolerance.get()) => Ok(tolerance),
            Some(_) => Err("`tolerance` must be from 1s to 24h"),
        }
    }
}

#[cfg(test)]
mod tests;
