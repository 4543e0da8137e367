//! Verifies that a request comes from a sender who knows an endpoint's secret.
//!
//! Every signature covers a preamble followed by the body's bytes, and all but SendGrid's are HMACs.
//! A scheme says where the preamble, the time and the signatures are, and how a secret becomes a key.

use std::fmt;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderName, StatusCode};
use data_encoding::{BASE64_NOPAD, HEXLOWER_PERMISSIVE};
use journey_types::Timestamp;
use ring::hmac;
use ring::signature::{ECDSA_P256_SHA256_ASN1, UnparsedPublicKey};
use subtle::ConstantTimeEq as _;

use crate::error::HttpError;
use crate::limits::{
    URL_SECRET_SIZE_BYTES_MIN, WEBHOOK_SECRET_SIZE_BYTES_MIN, WEBHOOK_SECRETS_MAX,
};

/// The DER encoding of a P-256 public key, up to its point (RFC 5480).
const P256_KEY_PREFIX: &[u8] =
    b"\x30\x59\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07\x03\x42\x00";

/// The way in which a sender authenticates its requests.
#[derive(Debug, Clone)]
pub enum SignatureScheme {
    /// `Stripe-Signature: t=TIME,v1=HEX`, over `TIME.BODY`.
    Stripe,
    /// `X-Shopify-Hmac-SHA256: BASE64`, over the body.
    Shopify,
    /// `webhook-signature: v1,BASE64`, over `ID.TIME.BODY`.
    StandardWebhooks,
    /// `X-CIO-Signature: HEX`, over `v0:TIME:BODY`.
    CustomerIo,
    /// An HMAC of the body, in a header of the operator's choice.
    Hmac(HmacHeader),
    /// No signature: the last segment of the path is the secret.
    SecretUrl,
    /// `X-Twilio-Email-Event-Webhook-Signature: BASE64`, ECDSA over the time and the body.
    Sendgrid,
    /// An HMAC of a time and a token. All three are in the body.
    Mailgun,
}

/// A header that contains an HMAC of the body, in hexadecimal or Base64.
#[derive(Debug, Clone)]
pub struct HmacHeader {
    /// The header's name.
    pub name: HeaderName,
    /// The text before the signature, such as `sha256=`.
    pub prefix: String,
    /// The hash function.
    pub algorithm: hmac::Algorithm,
}

/// A scheme with its secrets.
#[derive(Clone)]
pub struct Verifier {
    scheme: SignatureScheme,
    keys: Vec<Vec<u8>>,
    tolerance: Duration,
}

/// The credentials in a request's headers or path.
#[derive(Default)]
pub(super) struct Proof {
    /// The signed text before the body.
    preamble: String,
    /// The signed time, in seconds since 1970.
    signed_at: Option<i64>,
    /// The decoded signatures, or the secret in the URL. One of them must be valid.
    candidates: Vec<Vec<u8>>,
}

impl Proof {
    pub(super) fn of_mailgun(time: &str, token: &str, signature: &str) -> Result<Self, HttpError> {
        Ok(Self {
            preamble: format!("{time}{token}"),
            signed_at: Some(seconds_of(time)?),
            candidates: Vec::from_iter(from_hex(signature)),
        })
    }
}

impl fmt::Debug for Verifier {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Verifier({:?})", self.scheme)
    }
}

impl Verifier {
    /// `secrets` has one secret per line. `tolerance` is the maximum difference between a signed
    /// time and the node's clock.
    ///
    /// # Errors
    /// The cause and the fix, which never quote a secret.
    pub fn new(
        scheme: SignatureScheme,
        secrets: &str,
        tolerance: Duration,
    ) -> Result<Self, String> {
        let lines = secrets.lines().map(str::trim);
        let secrets: Vec<&str> = lines.filter(|line| !line.is_empty()).collect();
        if !(1..=WEBHOOK_SECRETS_MAX).contains(&secrets.len()) {
            return Err(format!(
                "has {} secrets; write one, or {WEBHOOK_SECRETS_MAX} on separate lines during a \
                 rotation",
                secrets.len()
            ));
        }
        let keys = secrets.into_iter().map(|secret| scheme.key_of(secret));
        let keys = keys.collect::<Result<_, _>>()?;
        Ok(Self {
            scheme,
            keys,
            tolerance,
        })
    }

    /// Whether the sender holds back all later requests while it retries one.
    pub(super) const fn sender_keeps_order(&self) -> bool {
        matches!(self.scheme, SignatureScheme::CustomerIo)
    }

    /// Extracts the credentials, so that a request without any is rejected before its body is read.
    pub(super) fn proof_in(
        &self,
        headers: &HeaderMap,
        url_secret: Option<&str>,
    ) -> Result<Proof, HttpError> {
        let untimed = |candidates| Proof {
            candidates,
            ..Proof::default()
        };
        match (&self.scheme, url_secret) {
            (SignatureScheme::SecretUrl, secret) => {
                let secret = secret.unwrap_or_default().as_bytes();
                Ok(untimed(vec![secret.to_vec()]))
            }
            (_, Some(_)) => {
                let message = "this webhook's path ends with its name; remove the rest";
                Err(HttpError::new(StatusCode::NOT_FOUND, "not_found", message))
            }
            (SignatureScheme::Stripe, None) => stripe_proof(headers),
            (SignatureScheme::StandardWebhooks, None) => standard_proof(headers),
            (SignatureScheme::CustomerIo, None) => customer_io_proof(headers),
            (SignatureScheme::Sendgrid, None) => sendgrid_proof(headers),
            (SignatureScheme::Mailgun, None) => Ok(Proof::default()),
            (SignatureScheme::Shopify, None) => {
                let text = header(headers, &["x-shopify-hmac-sha256", "shopify-hmac-sha256"])?;
                Ok(untimed(Vec::from_iter(from_base64(text))))
            }
            (SignatureScheme::Hmac(HmacHeader { name, prefix, .. }), None) => {
                let text = header(headers, &[name.as_str()])?;
                let text = text.trim_prefix(prefix.as_str()).trim();
                let decoded = from_hex(text).into_iter().chain(from_base64(text));
                Ok(untimed(decoded.collect()))
            }
        }
    }

    /// Computes one HMAC per secret, however many signatures the request has, and compares them in
    /// constant time.
    pub(super) fn verify(
        &self,
        proof: &Proof,
        body: &[u8],
        now: Timestamp,
    ) -> Result<(), HttpError> {
        let is_offered = |expected: &[u8]| {
            let mut candidates = proof.candidates.iter();
            candidates.any(|it| it.as_slice().ct_eq(expected).into())
        };
        let is_valid = self.keys.iter().any(|key| {
            if matches!(self.scheme, SignatureScheme::Sendgrid) {
                let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_ASN1, key);
                let signed = [proof.preamble.as_bytes(), body].concat();
                return (proof.candidates.iter()).any(|it| key.verify(&signed, it).is_ok());
            }
            let Some(algorithm) = self.scheme.algorithm() else {
                return is_offered(key);
            };
            let mut context = hmac::Context::with_key(&hmac::Key::new(algorithm, key));
            context.update(proof.preamble.as_bytes());
            context.update(body);
            is_offered(context.sign().as_ref())
        });
        if !is_valid {
            let message = "the signature or the URL does not match this webhook's secret; check the \
                           secret, and that no proxy changes the body";
            return Err(unauthorized("signature_invalid", message));
        }
        let now_seconds = now.unix_ms() / 1_000;
        let skew_seconds = proof.signed_at.map_or(0, |it| it.abs_diff(now_seconds));
        if skew_seconds > self.tolerance.as_secs() {
            let message = format!(
                "the signed time differs from the node's clock by {skew_seconds} s, and at most {} s \
                 are allowed; check both clocks, and sign each retry again",
                self.tolerance.as_secs()
            );
            return Err(unauthorized("signature_expired", &message));
        }
        Ok(())
    }
}

impl SignatureScheme {
    fn algorithm(&self) -> Option<hmac::Algorithm> {
        match self {
            Self::Stripe
            | Self::Shopify
            | Self::StandardWebhooks
            | Self::CustomerIo
            | Self::Mailgun => Some(hmac::HMAC_SHA256),
            Self::Hmac(header) => Some(header.algorithm),
            Self::SecretUrl | Self::Sendgrid => None,
        }
    }

    fn key_of(&self, secret: &str) -> Result<Vec<u8>, String> {
        let is_url_safe = |it: char| it.is_ascii_alphanumeric() || "-_".contains(it);
        let key = match self {
            // Stripe's secrets also start with `whsec_`, but the whole text is the key.
            Self::Stripe | Self::Shopify | Self::CustomerIo | Self::Hmac(_) | Self::Mailgun => {
                secret.as_bytes().to_vec()
            }
            Self::Sendgrid => from_base64(secret)
                .and_then(|der| Some(der.strip_prefix(P256_KEY_PREFIX)?.to_vec()))
                .ok_or("has no P-256 public key in Base64; copy the webhook's verification key")?,
            Self::StandardWebhooks => from_base64(secret.trim_prefix("whsec_"))
                .ok_or("has a secret that is not Base64 after `whsec_`; copy it from the sender")?,
            Self::SecretUrl => {
                if secret.len() < URL_SECRET_SIZE_BYTES_MIN || !secret.chars().all(is_url_safe) {
                    return Err(format!(
                        "needs secrets of at least {URL_SECRET_SIZE_BYTES_MIN} letters, digits, `-` \
                         or `_`; create one with `openssl rand -hex 32`"
                    ));
                }
                secret.as_bytes().to_vec()
            }
        };
        if key.len() < WEBHOOK_SECRET_SIZE_BYTES_MIN {
            return Err(format!(
                "has a secret of less than {WEBHOOK_SECRET_SIZE_BYTES_MIN} bytes; use a longer one"
            ));
        }
        Ok(key)
    }
}

/// During a rotation, the header has one `v1` for each secret.
fn stripe_proof(headers: &HeaderMap) -> Result<Proof, HttpError> {
    let items = header(headers, &["stripe-signature"])?
        .split(',')
        .map(str::trim);
    let time = items.clone().find_map(|it| it.strip_prefix("t="));
    let time = time.unwrap_or_default();
    let signatures = items.filter_map(|it| from_hex(it.strip_prefix("v1=")?));
    Ok(Proof {
        preamble: format!("{time}."),
        signed_at: Some(seconds_of(time)?),
        candidates: signatures.collect(),
    })
}

/// Svix, which many senders use, has its own names for the same headers.
fn standard_proof(headers: &HeaderMap) -> Result<Proof, HttpError> {
    let items = header(headers, &["webhook-signature", "svix-signature"])?.split(' ');
    let id = header(headers, &["webhook-id", "svix-id"])?;
    let time = header(headers, &["webhook-timestamp", "svix-timestamp"])?;
    let signatures = items.filter_map(|it| from_base64(it.strip_prefix("v1,")?));
    Ok(Proof {
        preamble: format!("{id}.{time}."),
        signed_at: Some(seconds_of(time)?),
        candidates: signatures.collect(),
    })
}

fn customer_io_proof(headers: &HeaderMap) -> Result<Proof, HttpError> {
    let signature = header(headers, &["x-cio-signature"])?;
    let time = header(headers, &["x-cio-timestamp"])?;
    Ok(Proof {
        preamble: format!("v0:{time}:"),
        signed_at: Some(seconds_of(time)?),
        candidates: Vec::from_iter(from_hex(signature)),
    })
}

fn sendgrid_proof(headers: &HeaderMap) -> Result<Proof, HttpError> {
    let signature = header(headers, &["x-twilio-email-event-webhook-signature"])?;
    let time = header(headers, &["x-twilio-email-event-webhook-timestamp"])?;
    Ok(Proof {
        preamble: time.to_owned(),
        signed_at: Some(seconds_of(time)?),
        candidates: Vec::from_iter(from_base64(signature)),
    })
}

/// The first of these headers that the request has.
fn header<'h>(headers: &'h HeaderMap, names: &[&str]) -> Result<&'h str, HttpError> {
    let found = names.iter().find_map(|it| headers.get(*it)?.to_str().ok());
    found.ok_or_else(|| {
        let message = format!(
            "the request lacks the header `{}`; check `verify` in this webhook's configuration",
            names[0]
        );
        unauthorized("signature_missing", &message)
    })
}

fn seconds_of(time: &str) -> Result<i64, HttpError> {
    time.parse().map_err(|_| {
        let message = "the signature's time is missing or invalid; send whole seconds since 1970";
        unauthorized("signature_invalid", message)
    })
}

fn from_hex(text: &str) -> Option<Vec<u8>> {
    HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()
}

fn from_base64(text: &str) -> Option<Vec<u8>> {
    let unpadded = text.trim_end_matches('=');
    BASE64_NOPAD.decode(unpadded.as_bytes()).ok()
}

pub(super) fn unauthorized(code: &str, message: &str) -> HttpError {
    HttpError::new(StatusCode::UNAUTHORIZED, code, message)
}
