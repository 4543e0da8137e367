//! `kind = "twilio"`: sends SMS and WhatsApp messages, and reads status callbacks and replies.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{Method, Request, Response, Uri};
use journey_types::sms::{self, TEMPLATE_ID, TEXT_LENGTH_MAX, VARIABLE_PREFIX};
use journey_types::{Timestamp, Value, percent_encode, phone};
use ring::hmac;

use crate::callback::{Callback, CallbackError, CallbackItem, CallbackReply};
use crate::check::StageResult;
use crate::common_keys::ENDPOINT;
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::fault::Fault;
use crate::http_client::{HttpClient, HttpFault, protected_uri, retry_after_of};
use crate::inbound::{Inbound, Keyword, Medium};
use crate::key::{FORMAT_6, Key, ValueType};
use crate::kind::{Kind, Settings};
use crate::message_event::MessageEvent;
use crate::preset::{self, Preset};
use crate::probe::Probe;
use crate::said::shortened;
use crate::settings::{PlainValue, SecretValue, settings};
use crate::setup::{Problems, Setup};
use crate::signature::Secret;
use crate::verdict::{Attempt, AttemptClass};

pub(super) const KIND: Kind = Kind {
    channels: &["sms"],
    reply_path: Some("inbound"),
    ..Kind::new::<TwilioSettings>("twilio", DESCRIPTION, PRESETS)
};

const DESCRIPTION: &str = "A Twilio connector sends SMS, and WhatsApp messages on channels of the \
    kind \"whatsapp\". Point Twilio's webhook for incoming messages to \
    PUBLIC_URL/v1/connectors/NAME/inbound.";

const PRESETS: &[Preset] = &[
    Preset::new("twilio", "Twilio", "SMS and WhatsApp.").fields(&[
        preset::field("account-sid"),
        preset::field("auth-token"),
        preset::field("from"),
        preset::field("messaging-service-sid"),
    ]),
];

const API: &str = "https://api.twilio.com";
const WHATSAPP: &str = "whatsapp:";
/// The longest validity period that Twilio accepts, which is also its default.
const VALIDITY_SECONDS_MAX: i64 = 36_000;
/// Without this fragment, Twilio does not repeat a callback after a status 5xx or a read timeout.
const CALLBACK_RETRIES: &str = "#rc=5&rp=ct,rt,5xx";

/// The error codes for a recipient who has sent STOP, or has opted out of marketing in WhatsApp.
const OPTED_OUT: [&str; 2] = ["21610", "63033"];
/// The error codes that the HTTP status does not explain. 30006 is not a dead address: it also means
/// that a short code cannot reach the carrier.
const FAULTS: &[(Fault, &[&str])] = &[
    // An invalid number, a landline and a number that WhatsApp does not know.
    (
        Fault::DeadAddress,
        &["21211", "21614", "21635", "30005", "63024"],
    ),
    // A region that is not enabled, and a number that a trial has not verified.
    (Fault::Recipient, &["21408", "21608"]),
    // The account, the sender, the messaging service and the callback URL.
    (
        Fault::Account,
        &[
            "20003", "20005", "21212", "21603", "21606", "21609", "21659", "21660", "21701",
            "21703", "21704", "30002", "30034", "63007",
        ],
    ),
    // A full queue and a rate limit.
    (Fault::Speed, &["20429", "21611", "30001", "63018"]),
];

settings! {
    struct TwilioSettings {
        account_sid: String = Key::new("account-sid", "Account SID", "The account's SID.")
            .example(r#""AC0123456789abcdef0123456789abcdef""#),
        auth_token: SecretValue = Key::new(
            "auth-token",
            "Auth token",
            "The account's auth token, which also verifies Twilio's callbacks.",
        )
        .or_file("auth-token-file", r#""/etc/journeyd/twilio.token""#),
        from: Option<String> = Key::new(
            "from",
            "Sender",
            "The sender: a phone number, a short code or an alphanumeric id. Required without a \
             messaging service.",
        )
        .example(r#""+14155550100""#),
        messaging_service_sid: Option<String> = Key::new(
            "messaging-service-sid",
            "Messaging service SID",
            "A messaging service, which chooses the sender from its pool.",
        )
        .example(r#""MG0123456789abcdef0123456789abcdef""#),
        whatsapp_replies: Option<BTreeMap<Keyword, String>> = Key::new(
            "whatsapp-replies",
            "WhatsApp replies",
            "The answers to the keywords `stop`, `start` and `help` on WhatsApp, where Twilio does \
             not answer them itself.",
        )
        .example(r#"{ help = "Corner shop. Reply STOP to opt out." }"#)
        .stored_since(FORMAT_6),
        endpoint: Option<String> = ENDPOINT.example(r#""https://api.twilio.com""#),
    }
}

impl PlainValue for BTreeMap<Keyword, String> {
    const TYPE: ValueType = ValueType::Toml;
}

impl Settings for TwilioSettings {
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>> {
        problems.note("account-sid", check_sid(&self.account_sid, "AC"));
        if let Some(sid) = &self.messaging_service_sid {
            problems.note("messaging-service-sid", check_sid(sid, "MG"));
        } else if self.from.as_ref().is_none_or(|it| it.trim().is_empty()) {
            problems.add("from", "is required without `messaging-service-sid`");
        }
        let auth_token = problems.secret(&self.auth_token);
        let endpoint = self.endpoint.as_deref().unwrap_or(API);
        let client = problems.check(HttpClient::new("endpoint", endpoint, &setup.http))?;
        // Twilio rejects a message whose callback URL is on a loopback address, as in `journeyd dev`.
        let is_local = |url: &str| url.starts_with("http:") && protected_uri(url).is_some();
        let callback_url = setup.callback_url.clone();
        Some(Box::new(Twilio {
            client,
            timeout: setup.timeout,
            account_sid: self.account_sid.clone(),
            auth_token: auth_token?,
            from: self.from.clone(),
            messaging_service_sid: self.messaging_service_sid.clone(),
            whatsapp_replies: self.whatsapp_replies.clone().unwrap_or_default(),
            callback_url: callback_url.filter(|url| !is_local(url) || is_local(endpoint)),
        }))
    }
}

fn check_sid(sid: &str, prefix: &str) -> Result<(), String> {
    let is_hex = |it: &str| it.len() == 32 && it.bytes().all(|it| it.is_ascii_hexdigit());
    if sid.strip_prefix(prefix).is_some_and(is_hex) {
        Ok(())
    } else {
        Err(format!("must be `{prefix}` and 32 hexadecimal digits"))
    }
}

struct Twilio {
    client: HttpClient,
    timeout: Duration,
    account_sid: String,
    auth_token: Secret,
    from: Option<String>,
    messaging_service_sid: Option<String>,
    whatsapp_replies: BTreeMap<Keyword, String>,
    callback_url: Option<String>,
}

impl std::fmt::Debug for Twilio {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Twilio").finish_non_exhaustive()
    }
}

#[async_trait]
impl Endpoint for Twilio {
    async fn deliver(&self, delivery: &Delivery, _: Try, now: Timestamp) -> Attempt {
        let mut form = match self.form_of(delivery) {
            Ok(form) => form,
            Err(reason) => return Attempt::failed_for_good(AttemptClass::Unaddressed, reason),
        };
        let deadlines = delivery.send_by.into_iter().chain(delivery.quiet_hours_at);
        if let Some(deadline) = deadlines.min() {
            let seconds = (deadline.since(now).ms() / 1000).min(VALIDITY_SECONDS_MAX);
            if seconds < 1 {
                // The dispatch gate defers or expires the message at the next attempt.
                let reason = "quiet hours begin or `send_by` passes; it was not sent".to_owned();
                return Attempt::failed_for_now(AttemptClass::Expired, reason);
            }
            form.push(("ValidityPeriod", seconds.to_string()));
        }
        let pairs = form.iter();
        let pairs = pairs.map(|(name, value)| format!("{name}={}", percent_encode(value)));
        let body = pairs.collect::<Vec<_>>().join("&");
        self.call(Method::POST, "", body, now).await
    }

    async fn check(&self, delivery: &Delivery, sends: bool, now: Timestamp) -> Vec<StageResult> {
        let list = self.call(Method::GET, "?PageSize=1", String::new(), now);
        let login = Probe::new("check `account-sid` and the auth token", list);
        let fix = "check `from`, the recipient's number and the account's geographic permissions";
        let send = sends.then(|| Probe::new(fix, self.deliver(delivery, Try::FIRST, now)));
        self.client.check_stages(Some(login), send).await
    }

    fn callback(&self, request: &Callback<'_>) -> Result<CallbackReply, CallbackError> {
        if !matches!(request.path, "status" | "inbound") {
            return Err(CallbackError::NotFound);
        }
        let form = Form::parse(request.body);
        self.verify(request, &form)?;
        let (item, reply) = if request.path == "status" {
            (
                receipt_of(&Form::parse(request.query.as_bytes()), &form),
                None,
            )
        } else {
            let inbound = inbound_of(&form)?;
            // Twilio itself answers keywords by SMS, and all those that have an `OptOutType`.
            let is_open = inbound.medium == Medium::WhatsApp && form.get("OptOutType").is_empty();
            let keyword = inbound.keyword.filter(|_| is_open);
            let reply = keyword.and_then(|it| self.whatsapp_replies.get(&it));
            (Some(CallbackItem::Inbound(inbound)), reply)
        };
        let escape = |text: &String| text.replace('&', "&amp;").replace('<', "&lt;");
        let message = reply.map(|it| format!("<Message>{}</Message>", escape(it)));
        Ok(CallbackReply {
            items: item.into_iter().collect(),
            content_type: "text/xml; charset=utf-8",
            body: format!("<Response>{}</Response>", message.unwrap_or_default()),
        })
    }
}

impl Twilio {
    /// The parameters of a message, or the reason why it cannot be sent.
    fn form_of(&self, delivery: &Delivery) -> Result<Vec<(&'static str, String)>, String> {
        let prefix = match Medium::of(delivery.channel_kind) {
            Medium::Sms => "",
            Medium::WhatsApp => WHATSAPP,
        };
        let mut form = vec![("To", format!("{prefix}{}", recipient_of(delivery)?))];
        if let Some(from) = field(delivery, "sender").or(self.from.as_deref()) {
            // A sender can also be a short code or a name.
            let from = phone::e164(from).unwrap_or_else(|| from.to_owned());
            form.push(("From", format!("{prefix}{from}")));
        }
        let service = self.messaging_service_sid.clone();
        form.extend(service.map(|sid| ("MessagingServiceSid", sid)));
        form.extend(content_of(delivery)?);
        if let (Some(url), Some(token)) = (&self.callback_url, &delivery.message_token) {
            let channel = delivery.channel.as_deref().unwrap_or_default();
            let query = format!("token={token}&channel={}", percent_encode(channel));
            form.push((
                "StatusCallback",
                format!("{url}/status?{query}{CALLBACK_RETRIES}"),
            ));
        }
        Ok(form)
    }

    /// Sends a request to the account's messages.
    async fn call(&self, method: Method, query: &str, body: String, now: Timestamp) -> Attempt {
        let path = format!(
            "2010-04-01/Accounts/{}/Messages.json{query}",
            self.account_sid
        );
        let login = [self.account_sid.as_bytes(), b":", self.auth_token.bytes()].concat();
        let request = Request::builder()
            .method(method)
            .uri(self.client.url_of(&path))
            .header(AUTHORIZATION, format!("Basic {}", STANDARD.encode(login)))
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Bytes::from(body));
        let response = match request {
            Ok(request) => self.client.send_within(request, self.timeout).await,
            Err(error) => Err(HttpFault::from(error)),
        };
        response.map_or_else(Attempt::from, |response| attempt_of(&response, now))
    }

    /// The signature covers the URL, with or without its port, and then the sorted parameters.
    fn verify(&self, request: &Callback<'_>, form: &Form) -> Result<(), CallbackError> {
        let signature = request.headers.get("x-twilio-signature");
        let signature = signature.and_then(|it| STANDARD.decode(it.as_bytes()).ok());
        let missing = CallbackError::Unverified("X-Twilio-Signature is missing or not base64");
        let signature = signature.ok_or(missing)?;
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, self.auth_token.bytes());
        let pairs = form.0.iter();
        let parameters: String = pairs
            .flat_map(|(name, value)| [name.as_str(), value.as_str()])
            .collect();
        let is_signed = |url: &str| {
            hmac::verify(&key, [url, &parameters].concat().as_bytes(), &signature).is_ok()
        };
        if is_signed(request.url) || other_port_form(request.url).is_some_and(|it| is_signed(&it)) {
            return Ok(());
        }
        Err(CallbackError::Unverified(
            "X-Twilio-Signature does not match; check the auth token, and that the URL in Twilio \
             starts with the node's public URL",
        ))
    }
}

/// The URL without its port, or with the default port if it has none.
fn other_port_form(url: &str) -> Option<String> {
    let uri: Uri = url.parse().ok()?;
    let (scheme, host, rest) = (uri.scheme_str()?, uri.host()?, uri.path_and_query()?);
    let port = match (uri.port_u16(), scheme) {
        (Some(_), _) => "",
        (None, "https") => ":443",
        (None, _) => ":80",
    };
    Some(format!("{scheme}://{host}{port}{rest}"))
}

fn field<'d>(delivery: &'d Delivery, name: &str) -> Option<&'d str> {
    let text = delivery.rendered.get(name)?.trim();
    (!text.is_empty()).then_some(text)
}

fn recipient_of(delivery: &Delivery) -> Result<String, &'static str> {
    // On another channel, the dispatch gate does not know the number and would miss its STOP.
    let has_default = delivery.channel_kind.address_trait() == Some("phone");
    if delivery.address.is_none() && !has_default {
        return Err(
            "the channel has no address; set `kind` or `address` for this channel in a policy",
        );
    }
    let of_trait = || delivery.traits.get("phone")?.as_text();
    let written = delivery.address.as_deref().or_else(of_trait);
    let written = written.ok_or("the customer has no phone number; set the trait `phone`")?;
    phone::e164(written).ok_or_else(|| match phone::read(written) {
        Some(_) => "the phone number has no country code; store it with one, as in +14155550123",
        None => "the phone number is invalid; store it as in +14155550123",
    })
}

/// An approved template replaces the text and the image.
fn content_of(delivery: &Delivery) -> Result<Vec<(&'static str, String)>, String> {
    if let Some(sid) = field(delivery, TEMPLATE_ID) {
        check_sid(sid, "HX").map_err(|it| format!("the content's `{TEMPLATE_ID}` {it}"))?;
        let variables = delivery.rendered.iter().filter_map(|(name, value)| {
            // WhatsApp rejects line breaks, tabs and runs of spaces in a variable.
            let line = value.split_ascii_whitespace().collect::<Vec<_>>().join(" ");
            Some((name.strip_prefix(VARIABLE_PREFIX)?, line))
        });
        let variables: serde_json::Value = variables.collect();
        let variables = ("ContentVariables", variables.to_string());
        let form = [("ContentSid", sid.to_owned()), variables].into_iter();
        return Ok(form.filter(|(_, value)| value != "{}").collect());
    }
    let text = sms::text_of(&delivery.rendered);
    let length = text.encode_utf16().count();
    if length > TEXT_LENGTH_MAX {
        return Err(format!(
            "the text has {length} characters, and Twilio accepts {TEXT_LENGTH_MAX}; shorten it"
        ));
    }
    let image = field(delivery, "image").unwrap_or_default().to_owned();
    let mut form = vec![("Body", text), ("MediaUrl", image)];
    form.retain(|(_, value)| !value.is_empty());
    if form.is_empty() {
        Err("the message is empty; give it a `body`, `image` or `template_id`".to_owned())
    } else {
        Ok(form)
    }
}

fn attempt_of(response: &Response<Bytes>, now: Timestamp) -> Attempt {
    if response.status().is_success() {
        return Attempt::sent();
    }
    let json: serde_json::Value = serde_json::from_slice(response.body()).unwrap_or_default();
    let Some(code) = json["code"].as_u64().map(|it| it.to_string()) else {
        // A proxy can answer with HTML.
        let reason = format!("Twilio answered with status {}", response.status());
        return Attempt::of_error_status(response, reason, now);
    };
    let message = without_numbers(json["message"].as_str().unwrap_or_default());
    let (code, reason) = (code.as_str(), format!("Twilio error {code}: {message}"));
    if OPTED_OUT.contains(&code) {
        return Attempt {
            events: vec![opted_out(code)],
            ..Attempt::bad_message(reason)
        };
    }
    match Fault::of_code(FAULTS, code) {
        Some(fault) => fault.attempt(code, reason, retry_after_of(response, now)),
        None => Attempt::of_error_status(response, reason, now),
    }
}

/// Twilio's errors quote phone numbers, and reasons are shown to people who may not see those.
fn without_numbers(message: &str) -> String {
    let is_number = |word: &str| word.bytes().filter(u8::is_ascii_digit).count() > 5;
    let words = message
        .split(' ')
        .map(|it| if is_number(it) { "…" } else { it });
    shortened(words.collect::<Vec<_>>().join(" ").as_bytes())
}

/// A bounce that opts the address out, as if the STOP had arrived here.
fn opted_out(code: &str) -> MessageEvent {
    MessageEvent::new("message_bounced", "opted_out")
        .with("cause", Value::text("opted_out"))
        .with("permanent", Value::Bool(true))
        .with("status", Value::text(code))
        .with("reason", Value::text("the recipient has sent STOP"))
}

/// The parameters of a form or a query, in the order in which Twilio signs them.
struct Form(BTreeSet<(String, String)>);

impl Form {
    fn parse(encoded: &[u8]) -> Self {
        Self(form_urlencoded::parse(encoded).into_owned().collect())
    }

    /// Empty if the parameter is missing.
    fn get(&self, name: &str) -> &str {
        let found = self.0.iter().find(|(it, _)| it == name);
        found.map_or("", |(_, value)| value)
    }
}

/// `None` for a status that is not final, and for a message of another system.
fn receipt_of(query: &Form, form: &Form) -> Option<CallbackItem> {
    let (status, code) = (form.get("MessageStatus"), form.get("ErrorCode"));
    let reason = match code {
        "" => format!("Twilio reports the message as {status}"),
        "63016" => "Twilio error 63016: 24 hours after the customer's last message, WhatsApp \
                    requires an approved template; set `template_id`"
            .to_owned(),
        _ => format!("Twilio error {code}: the message is {status}"),
    };
    let event = match status {
        "delivered" | "read" => MessageEvent::delivered(),
        "undelivered" | "failed" | "canceled" if OPTED_OUT.contains(&code) => opted_out(code),
        "undelivered" | "failed" | "canceled" => {
            let fault = Fault::of_code(FAULTS, code).unwrap_or(Fault::Message);
            fault.receipt(code, &reason)
        }
        _ => return None,
    };
    let given = |name| Some(query.get(name).to_owned()).filter(|it| !it.is_empty());
    Some(CallbackItem::Receipt {
        message_token: given("token")?,
        channel: given("channel"),
        event,
    })
}

fn inbound_of(form: &Form) -> Result<Inbound, CallbackError> {
    let [id, from, to, text, button] =
        ["MessageSid", "From", "To", "Body", "ButtonPayload"].map(|name| form.get(name));
    // A status callback at this URL would otherwise be an empty reply from the company's number.
    if id.is_empty() || from.is_empty() || !matches!(form.get("SmsStatus"), "" | "received") {
        return Err(CallbackError::Malformed(
            "the request is not an incoming message with `MessageSid` and `From`",
        ));
    }
    let medium = if from.starts_with(WHATSAPP) {
        Medium::WhatsApp
    } else {
        Medium::Sms
    };
    let is_button = !button.is_empty() || !form.get("ButtonText").is_empty();
    let keyword = match form.get("OptOutType") {
        "STOP" => Some(Keyword::Stop),
        "START" => Some(Keyword::Start),
        "HELP" => Some(Keyword::Help),
        // A button's label is translated, and its payload is not.
        _ => Keyword::of(text, medium, is_button)
            .or_else(|| Keyword::of(button, medium, true).filter(|it| *it == Keyword::Stop)),
    };
    let media = form
        .0
        .iter()
        .filter(|(name, _)| name.starts_with("MediaUrl"));
    let media = media.map(|(_, url)| Value::text(url.as_str()));
    let properties = [
        ("text", Value::text(text)),
        ("button", Value::text(button)),
        ("media", Value::List(media.collect())),
        ("to", Value::text(to.trim_start_matches(WHATSAPP))),
    ];
    Ok(Inbound {
        id: id.to_owned(),
        address: from.trim_start_matches(WHATSAPP).to_owned(),
        medium,
        keyword,
        properties: properties.map(|(name, it)| (name.to_owned(), it)).into(),
    })
}
