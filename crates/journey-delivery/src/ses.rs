//! Sends email through the HTTP API of Amazon SES, version 2.

mod check;
mod response;

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{Request, Response};
use journey_types::Timestamp;
use serde_json::json;
use tokio::time::timeout;

use crate::delivery::Delivery;
use crate::error::{EndpointError, noted};
use crate::http_client::{HttpClient, HttpFault, HttpOptions};
use crate::mail::{Mail, MailOptions, MailWriter};
use crate::provider::{Provider, ProviderOptions, TOKEN_KEY, aws_host};
use crate::verdict::{Attempt, AttemptClass};

/// A request with its signature, or the reason why there are no credentials.
pub type SignedRequest = Pin<Box<dyn Future<Output = Result<Request<Bytes>, String>> + Send>>;

/// Adds an AWS Signature Version 4 for the service `ses` to a request.
pub type AwsSigner = Arc<dyn Fn(Request<Bytes>) -> SignedRequest + Send + Sync>;

/// The settings of an SES connector.
#[derive(Clone)]
pub struct SesOptions {
    /// The AWS region.
    pub region: String,
    /// Replaces the regional URL.
    pub endpoint: Option<String>,
    /// Signs requests.
    pub signer: AwsSigner,
    /// The configuration set that publishes the receipts.
    pub configuration_set: Option<String>,
    /// The sender and the headers that the operator sets.
    pub mail: MailOptions,
    /// The timeout of one attempt.
    pub timeout: Duration,
    /// How the API is reached.
    pub http: HttpOptions,
}

/// An SES account in one region.
pub struct Ses {
    options: SesOptions,
    client: HttpClient,
    writer: MailWriter,
}

impl fmt::Debug for SesOptions {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "SesOptions({})", self.region)
    }
}

impl fmt::Debug for Ses {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Ses({})", self.options.region)
    }
}

impl Ses {
    /// Sends no request.
    ///
    /// # Errors
    /// Every invalid setting; at least one.
    pub fn new(options: SesOptions) -> Result<Self, Vec<EndpointError>> {
        let client = aws_host("email", &options.region).and_then(|host| {
            let url = options.endpoint.clone();
            let url = url.unwrap_or_else(|| format!("https://{host}"));
            HttpClient::new("endpoint", &url, &options.http)
        });
        let provider = ProviderOptions {
            provider: Provider::Ses,
            configuration_set: options.configuration_set.clone(),
            message_stream: None,
        };
        let mut problems = Vec::new();
        let client = noted(client, &mut problems);
        let writer = options.mail.writer(&mut problems);
        match (client, writer, noted(provider.check(), &mut problems)) {
            (Some(client), Some(writer), Some(())) => Ok(Self {
                options,
                client,
                writer,
            }),
            _ => Err(problems),
        }
    }

    /// Makes one attempt.
    ///
    /// # Cancel safety
    /// Not safe: SES may have accepted the email.
    pub async fn deliver(&self, delivery: &Delivery, now: Timestamp) -> Attempt {
        if delivery.is_late(now) {
            return Attempt::late();
        }
        let mail = match self.writer.write(delivery, now) {
            Ok(mail) => mail,
            Err(reason) => return Attempt::failed_for_good(AttemptClass::Unaddressed, reason),
        };
        let limit = self.options.timeout;
        match timeout(limit, self.send_email(&mail, delivery)).await {
            Ok(Ok(response)) => response::attempt_of(&response, Some(&mail)),
            Ok(Err(fault)) => fault.into(),
            Err(_) => HttpFault::timed_out(limit).into(),
        }
    }

    /// SES takes the sender from the `From` header.
    async fn send_email(
        &self,
        mail: &Mail,
        delivery: &Delivery,
    ) -> Result<Response<Bytes>, HttpFault> {
        let mut body = json!({
            "Destination": { "ToAddresses": [mail.recipient.as_str()] },
            "Content": { "Raw": { "Data": BASE64.encode(&mail.content) } },
        });
        if !mail.copies.is_empty() {
            let copies: Vec<_> = mail.copies.iter().map(|it| it.as_str()).collect();
            let (cc, bcc) = copies.split_at(delivery.extras.cc.len());
            body["Destination"]["CcAddresses"] = json!(cc);
            body["Destination"]["BccAddresses"] = json!(bcc);
        }
        if let Some(token) = &delivery.message_token {
            body["EmailTags"] = json!([{ "Name": TOKEN_KEY, "Value": token }]);
        }
        if let Some(name) = &self.options.configuration_set {
            body["ConfigurationSetName"] = json!(name);
        }
        if self.options.mail.return_path.is_some() {
            body["FeedbackForwardingEmailAddress"] = json!(mail.return_path);
        }
        let request = Request::post(self.client.url_of("v2/email/outbound-emails"))
            .header(CONTENT_TYPE, "application/json")
            .body(Bytes::from(body.to_string()))?;
        self.client.send(self.sign(request).await?).await
    }

    async fn sign(&self, request: Request<Bytes>) -> Result<Request<Bytes>, HttpFault> {
        let signed = (self.options.signer)(request).await;
        signed.map_err(|reason| HttpFault {
            class: AttemptClass::Unauthorized,
            reason: format!("there are no AWS credentials: {reason}"),
        })
    }
}
