//! `kind = "http"`: sends the request that a `call` step or a content has rendered.
//!
//! The operator owns the base URL and the credentials. A request cannot leave the base URL, and cannot
//! replace a header or a query parameter of the connector.

mod response;

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::header::{AUTHORIZATION, HeaderName, HeaderValue};
use http::{HeaderMap, Request};
use journey_types::http_request::{
    BODY, HEADERS, METHOD, METHODS, PATH, check_path, header_lines, is_reserved_header,
};
use journey_types::{Timestamp, percent_decode, percent_encode};
use ring::digest::{SHA256, digest};

use self::response::{Classifier, ResponseRule};
use crate::check::StageResult;
use crate::common_keys::{ALLOW_PRIVATE, HEADERS as HEADERS_KEY, SIGNATURE};
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::http_client::{HttpClient, HttpFault};
use crate::key::{FORMAT_6, Key, ValueType};
use crate::kind::{Kind, Settings};
use crate::preset::{Preset, field};
use crate::probe::Probe;
use crate::secrets::{HiddenText, password_of_file, secret_of_text};
use crate::settings::{PlainValue, SecretTable, SecretValue, settings};
use crate::setup::{Problems, Setup};
use crate::signature::{SignatureScheme, Signer};
use crate::verdict::Attempt;
use crate::webhook::IDEMPOTENCY_HEADER;
use crate::webhook::options::{check_header, check_url};

pub(super) const KIND: Kind = Kind {
    takes_calls: true,
    takes_requests: true,
    example_name: "api",
    ..Kind::new::<HttpSettings>("http", DESCRIPTION, PRESETS)
};

const DESCRIPTION: &str = "An HTTP connector sends the requests that journeys and contents write as \
    templates. See docs/channels/outbound-http.md.";

const PRESETS: &[Preset] = &[Preset::new(
    "api",
    "HTTP API",
    "Sends the requests that journeys define.",
)
.fields(&[field("url"), field("token"), field("allow-private")])];

settings! {
    struct HttpSettings {
        url: HiddenText = Key::new(
            "url",
            "URL",
            "The base URL. A request can only add to its path and its query. Only its host is ever \
             shown.",
        )
        .example(r#""https://api.example.com/v1""#)
        .destination(),
        allow_private: bool = ALLOW_PRIVATE,
        token: Option<SecretValue> = Key::new(
            "token",
            "Bearer token",
            "A bearer token. Tokens that expire, such as those of OAuth, are not renewed.",
        )
        .or_file("token-file", r#""/etc/journeyd/api.token""#),
        username: Option<String> = Key::new(
            "username",
            "User name",
            "The user name for basic authentication, instead of a token.",
        )
        .example(r#""shop""#),
        password: Option<SecretValue> =
            Key::new("password", "Password", "The password for basic authentication.")
                .or_file("password-file", r#""/etc/journeyd/api.password""#)
                .keep_spaces(),
        headers: SecretTable = HEADERS_KEY,
        query: SecretTable =
            Key::new("query", "Query parameters", "Query parameters with secret values.")
                .or_file("query-files", "{}")
                .with_default("{}")
                .stored_since(FORMAT_6),
        idempotency_header: Option<String> = Key::new(
            "idempotency-header",
            "Idempotency header",
            "The header that carries the idempotency key. The default is Idempotency-Key.",
        )
        .example(r#""Idempotency-Key""#),
        secret: Option<SecretValue> = Key::new(
            "secret",
            "Signing secret",
            "The secret that signs requests, at least 16 bytes. Without it, they are not signed.",
        )
        .or_file("secret-file", r#""/etc/journeyd/api.secret""#),
        signature: Option<SignatureScheme> = SIGNATURE.example(r#""journeyd""#),
        test_path: Option<String> = Key::new(
            "test-path",
            "Test path",
            "A path that the connector test requests with GET to check the credentials.",
        )
        .example(r#""/me""#),
        responses: Option<Vec<ResponseRule>> = Key::new(
            "responses",
            "Response rules",
            "Rules that classify responses by `status`, `field`, `values` and `contains`. The \
             outcomes are \"success\", \"sent\", \"retry\", \"account-trouble\", \"bad-message\" \
             and \"dead-address\".",
        )
        .example(r#"[{ field = "ok", values = [false], outcome = "bad-message" }]"#)
        .stored_since(FORMAT_6),
    }
}

impl PlainValue for Vec<ResponseRule> {
    const TYPE: ValueType = ValueType::Toml;
}

impl Settings for HttpSettings {
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>> {
        let uri = problems.check(check_url(self.url.reveal(), self.allow_private));
        let headers = self.headers(problems);
        let of_url = uri.as_ref().and_then(http::Uri::query);
        let mut query: Vec<String> = of_url.map(str::to_owned).into_iter().collect();
        for (name, value) in self.query_parameters(problems) {
            let encoded = percent_encode(&value);
            query.push(format!("{}={encoded}", percent_encode(name)));
        }
        let name = self.idempotency_header.as_deref();
        let name = name.unwrap_or(IDEMPOTENCY_HEADER).parse::<HeaderName>();
        let idempotency_header = problems.note("idempotency-header", name);
        if let Some(path) = &self.test_path {
            problems.note("test-path", check_path(path));
        }
        let rules = self.responses.clone().unwrap_or_default();
        for (rule, number) in rules.iter().zip(1..) {
            let checked = rule.check().map_err(|it| format!("rule {number} {it}"));
            problems.note("responses", checked);
        }
        let signer = self.signer(problems);
        let uri = uri?;
        let classifier = Classifier::new(rules);
        let client = HttpClient::guarded(uri, self.allow_private, &setup.http);
        Some(Box::new(Http {
            client: problems.check(client)?,
            timeout: setup.timeout,
            headers,
            query: query.join("&"),
            idempotency_header: idempotency_header?,
            signer,
            test_path: self.test_path.clone(),
            classifier,
        }))
    }
}

impl HttpSettings {
    fn query_parameters(&self, problems: &mut Problems) -> Vec<(&str, String)> {
        let mut parameters = Vec::new();
        for (name, text) in &self.query.texts {
            parameters.push((name.as_str(), text.reveal().to_owned()));
        }
        for (name, path) in &self.query.files {
            let value = problems.note("query-files", password_of_file(path));
            parameters.extend(value.map(|value| (name.as_str(), value)));
        }
        parameters
    }

    fn headers(&self, problems: &mut Problems) -> HeaderMap {
        let mut listed = problems.headers(&self.headers);
        if let Some(value) = self.authorization(problems) {
            let name = AUTHORIZATION.to_string();
            if listed.iter().any(|(it, _)| it.eq_ignore_ascii_case(&name)) {
                problems.add("headers", "`Authorization` is also set by other keys");
            }
            listed.extend(
                problems
                    .note("token", secret_of_text(&value))
                    .map(|it| (name, it)),
            );
        }
        let mut headers = HeaderMap::new();
        for (written, secret) in &listed {
            let Some((name, value)) = problems.check(check_header(written, secret)) else {
                continue;
            };
            headers.insert(name, value);
        }
        headers
    }

    fn authorization(&self, problems: &mut Problems) -> Option<String> {
        let secret = match (&self.token, &self.password, &self.username) {
            (None, None, None) => return None,
            (Some(secret), None, None) | (None, Some(secret), _) => problems.secret(secret)?,
            (Some(token), ..) => {
                problems.add(token.key(), "set a token or a password, not both");
                return None;
            }
            (None, None, Some(_)) => {
                problems.add("password-file", "is required");
                return None;
            }
        };
        let secret = String::from_utf8_lossy(secret.bytes()).into_owned();
        if self.token.is_some() {
            return Some(format!("Bearer {}", secret.trim()));
        }
        let username = self.username.as_ref().ok_or("is required with a password");
        let login = format!("{}:{secret}", problems.note("username", username)?);
        Some(format!("Basic {}", STANDARD.encode(login)))
    }

    fn signer(&self, problems: &mut Problems) -> Option<Signer> {
        if self.signature.is_some() && self.secret.is_none() {
            problems.add("secret-file", "is required with `signature`");
        }
        let secret = problems.secret(self.secret.as_ref()?)?;
        problems.check(Signer::new(self.signature.unwrap_or_default(), &secret))
    }
}

struct Http {
    client: HttpClient,
    timeout: Duration,
    headers: HeaderMap,
    /// The encoded query of `url`, `query` and `query-files`.
    query: String,
    idempotency_header: HeaderName,
    signer: Option<Signer>,
    test_path: Option<String>,
    classifier: Classifier,
}

impl fmt::Debug for Http {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let host = self.client.uri.host().unwrap_or_default();
        write!(formatter, "Http({host})")
    }
}

#[async_trait]
impl Endpoint for Http {
    async fn deliver(&self, delivery: &Delivery, this: Try, now: Timestamp) -> Attempt {
        let request = match self.request(delivery, now) {
            Ok(request) => request,
            Err(reason) => return Attempt::bad_message(reason),
        };
        let sent = tokio::time::timeout(self.timeout, self.client.send_any_size(request)).await;
        match sent.unwrap_or_else(|_| Err(HttpFault::timed_out(self.timeout))) {
            Ok(response) => self.classifier.classify(response, delivery, this, now),
            Err(fault) => fault.into(),
        }
    }

    async fn check(&self, delivery: &Delivery, sends: bool, now: Timestamp) -> Vec<StageResult> {
        let get = self.test_path.as_ref().map(|path| {
            let fields = [(METHOD, "GET"), (PATH, path.as_str())];
            let fields = fields.map(|(name, text)| (name.to_owned(), text.to_owned()));
            Delivery {
                rendered: fields.into(),
                ..delivery.clone()
            }
        });
        let fix = "check `url`, `test-path` and the credentials";
        let login = get.as_ref();
        let login = login.map(|it| Probe::new(fix, self.deliver(it, Try::FIRST, now)));
        let fix = "send a content that has a `request` with `journeyctl message test`";
        let send = sends.then(|| Probe::new(fix, self.deliver(delivery, Try::FIRST, now)));
        self.client.check_stages(login, send).await
    }
}

impl Http {
    fn request(&self, delivery: &Delivery, now: Timestamp) -> Result<Request<Bytes>, String> {
        let field = |name: &str| match &delivery.input {
            Some(input) => input.field(name)?.as_text(),
            None => delivery.rendered.get(name).map(String::as_str),
        };
        let method = field(METHOD).filter(|it| METHODS.contains(it));
        let method = method.ok_or(if delivery.wants_result() {
            "an `http` connector needs a request; write `call: { http: …, request: … }`"
        } else {
            "an `http` connector needs a request; add `request` to the content's variant"
        })?;
        let body = Bytes::from(field(BODY).unwrap_or_default().to_owned());
        let request = Request::builder().method(method);
        let request = request.uri(self.url(field(PATH).unwrap_or_default())?);
        let request = request.body(body.clone());
        let mut request = request.map_err(|error| format!("the request is invalid: {error}"))?;
        let headers = request.headers_mut();
        let key = idempotency_key(&delivery.effect_id);
        headers.extend(header(self.idempotency_header.as_str(), &key));
        // Some servers reject a request that could have a body and states no length.
        if body.is_empty() && matches!(method, "POST" | "PUT" | "PATCH") {
            headers.extend(header("content-length", "0"));
        }
        for (name, value) in header_lines(field(HEADERS).unwrap_or_default()) {
            if is_reserved_header(name) || self.headers.contains_key(name) {
                return Err(format!("the header `{name}` belongs to the connector"));
            }
            let (name, value) =
                header(name, value).ok_or_else(|| format!("the header `{name}` is invalid"))?;
            headers.insert(name, value);
        }
        headers.extend(self.headers.clone());
        if let Some(signer) = &self.signer {
            signer.sign(headers, &key, &body, now);
        }
        Ok(request)
    }

    /// The base URL, followed by the request's path, the connector's query and the request's query.
    fn url(&self, path_and_query: &str) -> Result<String, String> {
        check_path(path_and_query).map_err(|error| error.to_string())?;
        let (path, query) = path_and_query
            .split_once('?')
            .unwrap_or((path_and_query, ""));
        if let Some(name) = names(query).find(|name| names(&self.query).any(|it| it == *name)) {
            return Err(format!(
                "the query parameter `{name}` belongs to the connector"
            ));
        }
        let uri = &self.client.uri;
        let scheme = uri.scheme_str().unwrap_or_default();
        let authority = uri.authority().map_or("", |it| it.as_str());
        let base = match path {
            "" => uri.path(),
            _ => uri.path().trim_end_matches('/'),
        };
        let mut url = format!("{scheme}://{authority}{base}{path}");
        let queries = [self.query.as_str(), query].into_iter();
        for (query, separator) in queries.filter(|it| !it.is_empty()).zip(["?", "&"]) {
            url.extend([separator, query]);
        }
        Ok(url)
    }
}

/// The decoded parameter names of a query, in lower case.
fn names(query: &str) -> impl Iterator<Item = String> {
    let pairs = query.split(['&', ';']).filter(|it| !it.is_empty());
    pairs.map(|pair| {
        let name = pair.split('=').next().unwrap_or_default();
        let name = percent_decode(name).unwrap_or_else(|| name.to_owned());
        name.to_lowercase()
    })
}

fn header(name: &str, value: &str) -> Option<(HeaderName, HeaderValue)> {
    let value = HeaderValue::from_bytes(value.as_bytes()).ok()?;
    Some((name.parse().ok()?, value))
}

/// A UUID, the form that most APIs accept. Unlike the effect id, it does not reveal the customer id.
fn idempotency_key(effect_id: &str) -> String {
    let hex = data_encoding::HEXLOWER.encode(digest(&SHA256, effect_id.as_bytes()).as_ref());
    let [a, b, c, d, e] = [0..8, 8..12, 13..16, 17..20, 20..32].map(|range| &hex[range]);
    format!("{a}-{b}-4{c}-8{d}-{e}")
}

#[cfg(test)]
mod tests;
