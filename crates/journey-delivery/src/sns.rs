//! Verifies the messages of one Amazon SNS topic, and confirms its subscription.
//!
//! Any AWS customer can have SNS sign a message, and can own other hosts under `amazonaws.com`. A
//! message is therefore trusted only with the configured topic and a certificate from the regional
//! SNS host.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use http::Request;
use journey_types::Value;
use ring::signature::{
    RSA_PKCS1_2048_8192_SHA1_FOR_LEGACY_USE_ONLY, RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey,
};
use tokio::time::timeout;

use crate::error::EndpointError;
use crate::http_client::{HttpClient, HttpOptions};
use crate::limits::{SNS_CERTIFICATES_MAX, SNS_TIMEOUT};
use crate::provider::aws_host;

/// The signed fields of a notification, in order.
const NOTIFICATION_FIELDS: &[&str] = &[
    "Message",
    "MessageId",
    "Subject",
    "Timestamp",
    "TopicArn",
    "Type",
];
/// The signed fields of the other messages, in order.
const CONFIRMATION_FIELDS: &[&str] = &[
    "Message",
    "MessageId",
    "SubscribeURL",
    "Timestamp",
    "Token",
    "TopicArn",
    "Type",
];

/// An SNS topic that posts to a webhook.
pub struct SnsTopic {
    arn: String,
    /// `https://sns.REGION.amazonaws.com/`, with which every URL in a message must start.
    origin: String,
    client: HttpClient,
    /// Public keys by the file name of their certificate.
    keys: Mutex<BTreeMap<String, Vec<u8>>>,
    /// Allows one download at a time, because an unverified request can cause one.
    downloading: tokio::sync::Mutex<()>,
}

/// A verified message.
#[derive(Debug, PartialEq, Eq)]
pub enum SnsMessage<'m> {
    /// The published text.
    Notification(&'m str),
    /// The subscription is now confirmed.
    Subscribed,
    /// The subscription was deleted.
    Unsubscribed,
}

/// Why a message is not accepted.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnsError {
    /// It is not from the topic.
    #[error("{0}")]
    Unverified(&'static str),
    /// A request to SNS failed, so the sender should retry.
    #[error("the request to SNS failed: {0}")]
    Unavailable(String),
}

impl fmt::Debug for SnsTopic {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "SnsTopic({})", self.arn)
    }
}

impl SnsTopic {
    /// With `endpoint`, requests for the regional host go to that URL instead.
    ///
    /// # Errors
    /// If the ARN or the endpoint is invalid.
    pub fn new(
        arn: &str,
        endpoint: Option<&str>,
        http: &HttpOptions,
    ) -> Result<Self, EndpointError> {
        let host = match arn.split(':').collect::<Vec<_>>()[..] {
            ["arn", _, "sns", region, _, _] => aws_host("sns", region).ok(),
            _ => None,
        };
        let reason = "must be a topic's ARN, such as arn:aws:sns:eu-west-1:123456789012:receipts";
        let host = host.ok_or_else(|| EndpointError::setting("topic", reason))?;
        let origin = format!("https://{host}/");
        Ok(Self {
            arn: arn.to_owned(),
            client: HttpClient::new("endpoint", endpoint.unwrap_or(&origin), http)?,
            origin,
            keys: Mutex::default(),
            downloading: tokio::sync::Mutex::default(),
        })
    }

    /// Verifies a message. If it asks for a subscription, the subscription is confirmed.
    ///
    /// # Errors
    /// See [`SnsError`].
    pub async fn receive<'m>(&self, message: &'m Value) -> Result<SnsMessage<'m>, SnsError> {
        let received = async {
            self.verify(message).await?;
            match text(message, "Type") {
                "Notification" => Ok(SnsMessage::Notification(text(message, "Message"))),
                "SubscriptionConfirmation" => {
                    let path = text(message, "SubscribeURL").strip_prefix(&self.origin);
                    let reason = "SubscribeURL is not at the topic's regional SNS host";
                    self.get(path.ok_or(SnsError::Unverified(reason))?).await?;
                    Ok(SnsMessage::Subscribed)
                }
                "UnsubscribeConfirmation" => Ok(SnsMessage::Unsubscribed),
                _ => Err(SnsError::Unverified("the message has an unknown Type")),
            }
        };
        let received = timeout(SNS_TIMEOUT, received).await;
        received.unwrap_or_else(|_| Err(SnsError::Unavailable("it timed out".to_owned())))
    }

    async fn verify(&self, message: &Value) -> Result<(), SnsError> {
        if text(message, "TopicArn") != self.arn {
            return Err(SnsError::Unverified(
                "the message is not from this webhook's topic; check `topic`, and turn off raw \
                 message delivery",
            ));
        }
        let algorithm = match text(message, "SignatureVersion") {
            "1" => &RSA_PKCS1_2048_8192_SHA1_FOR_LEGACY_USE_ONLY,
            "2" => &RSA_PKCS1_2048_8192_SHA256,
            _ => return Err(SnsError::Unverified("SignatureVersion must be 1 or 2")),
        };
        let name = self.certificate_name(text(message, "SigningCertURL"));
        let reason = "SigningCertURL is not a certificate at the topic's regional SNS host";
        let key = self.key(name.ok_or(SnsError::Unverified(reason))?).await?;
        let signature = BASE64.decode(text(message, "Signature"));
        let signed = signed_text(message);
        UnparsedPublicKey::new(algorithm, key)
            .verify(signed.as_bytes(), &signature.unwrap_or_default())
            .map_err(|_| SnsError::Unverified("the signature does not match the message"))
    }

    /// A path or a query is rejected, because the same host serves an API that can echo input.
    fn certificate_name<'u>(&self, url: &'u str) -> Option<&'u str> {
        let name = url.strip_prefix(&self.origin)?;
        let mut stem = name.strip_suffix(".pem")?.chars();
        stem.all(|it| it.is_ascii_alphanumeric() || it == '-')
            .then_some(name)
    }

    async fn key(&self, name: &str) -> Result<Vec<u8>, SnsError> {
        let keys = || self.keys.lock().unwrap_or_else(PoisonError::into_inner);
        let cached = || keys().get(name).cloned();
        if let Some(key) = cached() {
            return Ok(key);
        }
        let _downloading = self.downloading.lock().await;
        if let Some(key) = cached() {
            return Ok(key);
        }
        let key = public_key_of(&self.get(name).await?);
        let key = key.ok_or_else(|| SnsError::Unavailable("it sent no certificate".to_owned()))?;
        let mut keys = keys();
        if keys.len() >= SNS_CERTIFICATES_MAX {
            keys.clear();
        }
        keys.insert(name.to_owned(), key.clone());
        Ok(key)
    }

    async fn get(&self, path: &str) -> Result<Bytes, SnsError> {
        let request = Request::get(self.client.url_of(path)).body(Bytes::new());
        let request =
            request.map_err(|_| SnsError::Unverified("the message has an invalid URL"))?;
        let response = self.client.send(request).await;
        let response = response.map_err(|fault| SnsError::Unavailable(fault.reason))?;
        if !response.status().is_success() {
            let reason = format!("it returned HTTP {}", response.status().as_u16());
            return Err(SnsError::Unavailable(reason));
        }
        Ok(response.into_body())
    }
}

fn text<'m>(message: &'m Value, name: &str) -> &'m str {
    let value = message.field(name).and_then(Value::as_text);
    value.unwrap_or_default()
}

/// A field that is absent or null is not signed.
fn signed_text(message: &Value) -> String {
    let fields = match text(message, "Type") {
        "Notification" => NOTIFICATION_FIELDS,
        _ => CONFIRMATION_FIELDS,
    };
    let line = |name: &&str| Some(format!("{name}\n{}\n", message.field(name)?.as_text()?));
    fields.iter().filter_map(line).collect()
}

fn public_key_of(pem: &[u8]) -> Option<Vec<u8>> {
    let (_, pem) = x509_parser::pem::parse_x509_pem(pem).ok()?;
    let certificate = pem.parse_x509().ok()?;
    Some(certificate.public_key().subject_public_key.data.to_vec())
}
