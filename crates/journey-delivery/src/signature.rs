//! The signature of a request, in the form that receivers know from Stripe.
//!
//! `Journeyd-Signature: t=<unix seconds>,v1=<hex>`, where `hex` is HMAC-SHA256 over `<unix
//! seconds>.<body>` with the connector's secret. A receiver recomputes it, compares in constant
//! time and rejects requests older than a few minutes. A retry has a new signature and the same
//! `Idempotency-Key`.
//!
//! A connector can use the headers of Standard Webhooks instead.

use std::fmt;
use std::fmt::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use http::{HeaderMap, HeaderValue};
use journey_types::Timestamp;
use ring::digest::{SHA256, digest};
use ring::hmac;
use serde::Deserialize;

use crate::error::EndpointError;
use crate::limits::{SECRET_SIZE_BYTES_MAX, SECRET_SIZE_BYTES_MIN};

/// The name of the signature header.
pub const SIGNATURE_HEADER: &str = "journeyd-signature";

/// Bytes that are never shown.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(Vec<u8>);

impl Secret {
    /// The content of a secret file, without the line end that editors leave.
    ///
    /// # Errors
    /// If the secret is empty or too large.
    pub fn from_file_content(content: &[u8]) -> Result<Self, EndpointError> {
        let mut bytes = content;
        while let [head @ .., b'\n' | b'\r'] = bytes {
            bytes = head;
        }
        let refused = |reason: String| Err(EndpointError::Secret { reason });
        if bytes.is_empty() {
            return refused("is empty".to_owned());
        }
        if bytes.len() > SECRET_SIZE_BYTES_MAX {
            return refused(format!("is longer than {SECRET_SIZE_BYTES_MAX} bytes"));
        }
        Ok(Self(bytes.to_vec()))
    }

    /// Checks that it is long enough to sign with.
    ///
    /// # Errors
    /// If the secret is too short.
    pub fn check_for_signing(&self) -> Result<(), EndpointError> {
        if self.0.len() < SECRET_SIZE_BYTES_MIN {
            return Err(EndpointError::Secret {
                reason: format!(
                    "has {} bytes, at least {SECRET_SIZE_BYTES_MIN} are needed; generate one, for \
                     example with `head -c 32 /dev/urandom | base64`",
                    self.0.len()
                ),
            });
        }
        Ok(())
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Secret(…)")
    }
}

/// The header's value for a body that is sent at an instant.
#[must_use]
pub fn sign(secret: &Secret, at: Timestamp, body: &[u8]) -> String {
    let unix_secs = at.unix_ms() / 1_000;
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret.bytes());
    let mut context = hmac::Context::with_key(&key);
    context.update(unix_secs.to_string().as_bytes());
    context.update(b".");
    context.update(body);
    let mut value = format!("t={unix_secs},v1=");
    for byte in context.sign().as_ref() {
        write!(value, "{byte:02x}").expect("writing to a String cannot fail");
    }
    value
}

/// The values of a connector's key `signature`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SignatureScheme {
    /// The header `Journeyd-Signature`.
    #[default]
    Journeyd,
    /// The headers `webhook-id`, `webhook-timestamp` and `webhook-signature`.
    StandardWebhooks,
}

/// Signs outbound requests.
#[derive(Debug, Clone)]
pub(crate) struct Signer {
    scheme: SignatureScheme,
    key: Secret,
}

impl Signer {
    /// A Standard Webhooks secret is base64, optionally after `whsec_`.
    pub(crate) fn new(scheme: SignatureScheme, secret: &Secret) -> Result<Self, EndpointError> {
        let key = match scheme {
            SignatureScheme::Journeyd => secret.clone(),
            SignatureScheme::StandardWebhooks => {
                let text = String::from_utf8_lossy(secret.bytes());
                let text = text
                    .trim()
                    .trim_start_matches("whsec_")
                    .trim_end_matches('=');
                let decoded = STANDARD_NO_PAD.decode(text);
                Secret(decoded.map_err(|_| {
                    EndpointError::Secret {
                        reason: "is not base64, as Standard Webhooks requires; generate one with \
                             `echo whsec_$(head -c 32 /dev/urandom | base64)`"
                            .to_owned(),
                    }
                })?)
            }
        };
        key.check_for_signing()?;
        Ok(Self { scheme, key })
    }

    /// Adds the signature's headers. `idempotency_key` is the same for every attempt.
    pub(crate) fn sign(
        &self,
        headers: &mut HeaderMap,
        idempotency_key: &str,
        body: &[u8],
        now: Timestamp,
    ) {
        let mut insert = |name: &'static str, value: String| {
            let value = HeaderValue::try_from(value).expect("a signature is visible ASCII");
            headers.insert(name, value);
        };
        if self.scheme == SignatureScheme::Journeyd {
            insert(SIGNATURE_HEADER, sign(&self.key, now, body));
            return;
        }
        // The specification forbids a full stop in the id, and a customer id may contain one.
        let hash = digest(&SHA256, idempotency_key.as_bytes());
        let id = format!("msg_{}", URL_SAFE_NO_PAD.encode(hash));
        let unix_secs = now.unix_ms() / 1_000;
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.key.bytes());
        let mut context = hmac::Context::with_key(&key);
        context.update(format!("{id}.{unix_secs}.").as_bytes());
        context.update(body);
        let signature = STANDARD.encode(context.sign());
        insert("webhook-id", id);
        insert("webhook-timestamp", unix_secs.to_string());
        insert("webhook-signature", format!("v1,{signature}"));
    }
}

#[cfg(test)]
mod tests;
