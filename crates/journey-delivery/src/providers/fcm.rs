//! `kind = "fcm"`: sends push notifications through the HTTP v1 API of Firebase Cloud Messaging.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{Request, Response};
use journey_types::Timestamp;
use ring::rand::SystemRandom;
use ring::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;

use crate::check::StageResult;
use crate::common_keys::ENDPOINT;
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::fault::Fault;
use crate::http_client::{HttpClient, HttpFault, retry_after_of};
use crate::key::Key;
use crate::kind::{Kind, Settings};
use crate::oauth::TokenEndpoint;
use crate::preset::{Preset, field};
use crate::probe::Probe;
use crate::push::{DeadDevice, DeviceResult, Notification, json_web_token, send_to_devices};
use crate::said::shortened;
use crate::secrets::HiddenText;
use crate::settings::{SecretValue, settings};
use crate::setup::{Problems, Setup};
use crate::signature::Secret;
use crate::verdict::{Attempt, AttemptClass};

pub(super) const KIND: Kind = Kind {
    channels: &["push"],
    example_name: "push",
    ..Kind::new::<FcmSettings>("fcm", DESCRIPTION, PRESETS)
};

const DESCRIPTION: &str = "An FCM connector sends push notifications through Firebase Cloud \
    Messaging. See docs/channels/push.md.";

const PRESETS: &[Preset] = &[Preset::new(
    "firebase",
    "Firebase",
    "Push notifications for mobile apps.",
)
.fields(&[field("service-account").help("Paste the content of the JSON key file.")])];

const API_URL: &str = "https://fcm.googleapis.com";
const SCOPE: &str = "https://www.googleapis.com/auth/firebase.messaging";
const GRANT: &str = "urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer";
const KEY_FILE: &str = "service-account-file";
const KEY_FIX: &str = "create a new key in the Firebase console, and check this machine's clock";

/// The error codes that the HTTP status does not explain.
const FAULTS: &[(Fault, &[&str])] = &[
    (Fault::DeadAddress, &["UNREGISTERED"]),
    // A token of another project, and an iOS token without a valid APNs key. The device stays,
    // because a wrong service account gives these errors for every token.
    (
        Fault::Recipient,
        &["SENDER_ID_MISMATCH", "THIRD_PARTY_AUTH_ERROR"],
    ),
];

/// The longest lifetime that Google accepts for a signed token request.
const ASSERTION_LIFETIME_SECS: i64 = 3_600;

settings! {
    struct FcmSettings {
        service_account: SecretValue =
            Key::new("service-account", "Service account key", "The JSON key of a service account.")
                .or_file(KEY_FILE, r#""/etc/journeyd/firebase.json""#),
        project_id: Option<String> = Key::new(
            "project-id",
            "Project ID",
            "The Firebase project. The default is the project of the service account.",
        )
        .example(r#""corner-shop""#),
        endpoint: Option<String> = ENDPOINT.example(r#""https://fcm.googleapis.com""#),
    }
}

/// The fields of a service account's JSON key.
#[derive(Deserialize)]
struct ServiceAccount {
    project_id: String,
    client_email: String,
    private_key: HiddenText,
    private_key_id: String,
    token_uri: String,
}

struct Fcm {
    account: ServiceAccount,
    key: RsaKeyPair,
    tokens: TokenEndpoint,
    client: HttpClient,
    send_url: String,
    timeout: Duration,
}

/// The access token and the times of one attempt.
struct Session {
    token: Secret,
    now: Timestamp,
    deadline: Instant,
}

impl Settings for FcmSettings {
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>> {
        let url = self.endpoint.as_deref().unwrap_or(API_URL);
        let client = problems.check(HttpClient::new("endpoint", url, &setup.http));
        let json = problems.secret(&self.service_account)?;
        // The parser's error is omitted, because it can quote the key.
        let reason = "is not the JSON key of a service account; create one in the Firebase console \
                      under Project settings, Service accounts";
        let (account, key) = problems.note(KEY_FILE, read_account(&json).ok_or(reason))?;
        let tokens = TokenEndpoint::new(KEY_FILE, &account.token_uri, &setup.http, None);
        let tokens = problems.check(tokens);
        let project = self.project_id.as_ref().unwrap_or(&account.project_id);
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-.:".contains(it);
        if project.is_empty() || !project.chars().all(is_allowed) {
            problems.add(
                "project-id",
                "must be a Firebase project id, such as `corner-shop`",
            );
        }
        let client = client?;
        Some(Box::new(Fcm {
            send_url: client.url_of(&format!("v1/projects/{project}/messages:send")),
            account,
            key,
            tokens: tokens?,
            client,
            timeout: setup.timeout,
        }))
    }
}

fn read_account(json: &Secret) -> Option<(ServiceAccount, RsaKeyPair)> {
    let account: ServiceAccount = serde_json::from_slice(json.bytes()).ok()?;
    let der = PrivatePkcs8KeyDer::from_pem_slice(account.private_key.reveal().as_bytes()).ok()?;
    Some((
        account,
        RsaKeyPair::from_pkcs8(der.secret_pkcs8_der()).ok()?,
    ))
}

#[async_trait]
impl Endpoint for Fcm {
    async fn deliver(&self, delivery: &Delivery, this: Try, now: Timestamp) -> Attempt {
        let session = match self.log_in(now).await {
            Ok(session) => session,
            Err(fault) => return fault.into(),
        };
        let notification = Notification::of(delivery, now);
        // A test message has an address, and so has a channel whose policy names a trait.
        if let Some(token) = &delivery.address {
            let result = self.send(token, &notification, &session).await;
            return result.unwrap_or_else(Attempt::from);
        }
        send_to_devices(&delivery.devices, &notification.tag, this, |device| {
            self.send(&device.token, &notification, &session)
        })
        .await
    }

    async fn check(&self, delivery: &Delivery, sends: bool, now: Timestamp) -> Vec<StageResult> {
        let login = Probe::new(KEY_FIX, async {
            self.tokens.forget().await;
            let session = self.log_in(now).await;
            session.map_or_else(Attempt::from, |_| Attempt::sent())
        });
        let fix = "pass a device's token to --to, and give the service account the role Firebase \
                   Cloud Messaging API Admin";
        let send = sends.then(|| Probe::new(fix, self.deliver(delivery, Try::FIRST, now)));
        self.client.check_stages(Some(login), send).await
    }
}

impl Fcm {
    async fn log_in(&self, now: Timestamp) -> Result<Session, HttpFault> {
        let deadline = Instant::now() + self.timeout;
        let token = timeout_at(deadline, self.tokens.token(|_| self.token_request(now))).await;
        let token = token.map_err(|_| HttpFault {
            class: AttemptClass::Timeout,
            reason: "the OAuth token endpoint did not answer in time".to_owned(),
        })??;
        Ok(Session {
            token,
            now,
            deadline,
        })
    }

    /// The form of the JWT bearer grant (RFC 7523).
    fn token_request(&self, now: Timestamp) -> String {
        let (account, now_secs) = (&self.account, now.unix_ms() / 1_000);
        let header = json!({ "alg": "RS256", "typ": "JWT", "kid": account.private_key_id });
        let claims = json!({
            "iss": account.client_email,
            "aud": account.token_uri,
            "scope": SCOPE,
            "iat": now_secs,
            "exp": now_secs + ASSERTION_LIFETIME_SECS,
        });
        let assertion = json_web_token(&header, &claims, |text| {
            let mut signature = vec![0; self.key.public().modulus_len()];
            let random = SystemRandom::new();
            let signed = self
                .key
                .sign(&RSA_PKCS1_SHA256, &random, text, &mut signature);
            signed.map(|()| signature)
        });
        // Signing fails only on a hardware fault. Google then rejects the request, which is retried.
        let assertion = assertion.unwrap_or_default();
        format!("grant_type={GRANT}&assertion={assertion}")
    }

    async fn send(
        &self,
        token: &str,
        notification: &Notification<'_>,
        session: &Session,
    ) -> DeviceResult {
        let message = message_of(token, notification, session.now);
        let response = match self.post(json!({ "message": message }), session).await {
            Ok(response) if response.status().is_success() => return Ok(Attempt::sent()),
            Ok(response) => response,
            Err(fault) => return Ok(fault.into()),
        };
        let error = FcmError::of(&response);
        let reason = error.reason;
        let is_invalid_token = error.code == "INVALID_ARGUMENT"
            && error.may_blame_token
            && self.rejects_token(token, session).await;
        let fault = Fault::of_code(FAULTS, &error.code);
        if is_invalid_token || fault == Some(Fault::DeadAddress) {
            let status = error.code;
            return Err(DeadDevice { status, reason });
        }
        if let Some(fault) = fault {
            let retry_after = retry_after_of(&response, session.now);
            return Ok(fault.attempt(&error.code, reason, retry_after));
        }
        if response.status() == http::StatusCode::UNAUTHORIZED {
            self.tokens.forget().await;
        }
        Ok(Attempt::of_error_status(&response, reason, session.now))
    }

    /// An invalid token and an oversized message have the same error code. A dry run without content
    /// tells them apart, so that one bad message cannot remove valid devices.
    async fn rejects_token(&self, token: &str, session: &Session) -> bool {
        let dry_run = json!({ "validate_only": true, "message": { "token": token } });
        self.post(dry_run, session).await.is_ok_and(|response| {
            ["INVALID_ARGUMENT", "UNREGISTERED"].contains(&FcmError::of(&response).code.as_str())
        })
    }

    async fn post(&self, body: Value, session: &Session) -> Result<Response<Bytes>, HttpFault> {
        let bearer = [b"Bearer ".as_slice(), session.token.bytes()].concat();
        let request = Request::post(&self.send_url)
            .header(AUTHORIZATION, bearer)
            .header(CONTENT_TYPE, "application/json")
            .body(Bytes::from(body.to_string()))?;
        let sent = timeout_at(session.deadline, self.client.send(request)).await;
        sent.unwrap_or_else(|_| Err(HttpFault::timed_out(self.timeout)))
    }
}

/// The message for Android, Apple's devices and browsers. FCM reads the part for the token's platform.
fn message_of(token: &str, it: &Notification<'_>, now: Timestamp) -> Value {
    let present = |fields: &[(&str, Option<&str>)]| -> Value {
        let fields = fields.iter();
        fields
            .filter_map(|(name, text)| Some((*name, (*text)?)))
            .collect()
    };
    let expires_at = now.unix_ms() / 1_000 + it.ttl_secs;
    let mut message = json!({
        "token": token,
        "notification": present(&[("title", it.title), ("body", it.body), ("image", it.image)]),
        "data": present(&[("link", it.link), ("message_token", it.message_token)]),
        "android": { "ttl": format!("{}s", it.ttl_secs), "notification": { "tag": it.tag } },
        "apns": {
            "headers": { "apns-collapse-id": it.tag, "apns-expiration": expires_at.to_string() },
        },
        "webpush": {
            "headers": { "TTL": it.ttl_secs.to_string() },
            "notification": { "tag": it.tag },
        },
    });
    if it.image.is_some() {
        // Lets the app's notification extension download the image.
        message["apns"]["payload"] = json!({ "aps": { "mutable-content": 1 } });
    }
    // FCM rejects any other link here, such as one that opens an app.
    if let Some(link) = it.link.filter(|link| link.starts_with("https://")) {
        message["webpush"]["fcm_options"] = json!({ "link": link });
    }
    message
}

/// An error response. A proxy's HTML page has no code.
struct FcmError {
    /// FCM's own code, or else the general status of Google's APIs.
    code: String,
    reason: String,
    /// False if the response blames other fields of the request.
    may_blame_token: bool,
}

impl FcmError {
    fn of(response: &Response<Bytes>) -> Self {
        let json: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let (error, status) = (&json["error"], response.status().as_u16());
        let details = || error["details"].as_array().into_iter().flatten();
        let code = details().find_map(|it| it["errorCode"].as_str());
        let code = code.or(error["status"].as_str()).unwrap_or_default();
        let violations = details().filter_map(|it| it["fieldViolations"].as_array());
        let message = error["message"].as_str().unwrap_or_default();
        Self {
            code: code.to_owned(),
            reason: shortened(format!("FCM answered HTTP {status} {code} {message}").as_bytes()),
            may_blame_token: violations
                .flatten()
                .all(|it| it["field"] == "message.token"),
        }
    }
}

impl fmt::Debug for Fcm {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Fcm({})", self.send_url)
    }
}
