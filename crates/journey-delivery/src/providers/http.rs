//! `kind = "http"`: sends the request that a `call` step or a content has rendered.
//!
//! The operator owns the base URL and the credentials. A request cannot leave the base URL, and cannot
//! replace a header or a query parameter of the connector.

mod response;

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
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
use serde::Deserialize;

use self::response::{Classifier, ResponseRule};
use crate::check::StageResult;
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::http_client::{HttpClient, HttpFault};
use crate::kind::{Kind, Settings};
use crate::probe::Probe;
use crate::secrets::{HiddenText, password_of_file, secret_of_text};
use crate::setup::{Problems, Setup};
use crate::signature::{SignatureScheme, Signer};
use crate::verdict::Attempt;
use crate::webhook::IDEMPOTENCY_HEADER;
use crate::webhook::options::{check_header, check_url};

pub(super) const KIND: Kind = Kind {
    takes_calls: true,
    takes_requests: true,
    ..Kind::new::<HttpSettings>("http")
};

/// A value in `headers` counts as a secret if the header's name contains one of these.
const SECRET_HEADER_WORDS: [&str; 5] = ["auth", "cookie", "key", "secret", "token"];

/// `cluster/config/node.toml` describes the keys.
#[derive(Debug, PartialEq, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct HttpSettings {
    url: HiddenText,
    #[serde(default)]
    allow_private: bool,
    token_file: Option<PathBuf>,
    token: Option<HiddenText>,
    username: Option<String>,
    password_file: Option<PathBuf>,
    password: Option<HiddenText>,
    #[serde(default)]
    headers: BTreeMap<String, HiddenText>,
    #[serde(default)]
    header_files: BTreeMap<String, PathBuf>,
    #[serde(default)]
    query_files: BTreeMap<String, PathBuf>,
    idempotency_header: Option<String>,
    secret_file: Option<PathBuf>,
    signature: Option<SignatureScheme>,
    test_path: Option<String>,
    #[serde(default)]
    responses: Vec<ResponseRule>,
}

impl Settings for HttpSettings {
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>> {
        let uri = problems.check(check_url(self.url.reveal(), self.allow_private));
        let mut secrets = Vec::new();
        let headers = self.headers(&mut secrets, problems);
        let of_url = uri.as_ref().and_then(http::Uri::query);
        let mut query: Vec<String> = of_url.map(str::to_owned).into_iter().collect();
        for (name, path) in &self.query_files {
            if let Some(value) = problems.note("query-files", password_of_file(path)) {
                let encoded = percent_encode(&value);
                query.push(format!("{}={encoded}", percent_encode(name)));
                secrets.extend([value, encoded]);
            }
        }
        let name = self.idempotency_header.as_deref();
        let name = name.unwrap_or(IDEMPOTENCY_HEADER).parse::<HeaderName>();
        let idempotency_header = problems.note("idempotency-header", name);
        if let Some(path) = &self.test_path {
            problems.note("test-path", check_path(path));
        }
        for (rule, number) in self.responses.iter().zip(1..) {
            let checked = rule.check().map_err(|it| format!("rule {number} {it}"));
            problems.note("responses", checked);
        }
        let signer = self.signer(setup, problems);
        let uri = uri?;
        let classifier = Classifier::new(self.responses.clone(), secrets, uri.path());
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
    /// Returns the connector's headers, and adds their secret parts to `secrets`.
    fn headers(&self, secrets: &mut Vec<String>, problems: &mut Problems) -> HeaderMap {
        let mut listed = problems.headers(&self.headers, &self.header_files);
        if let Some(value) = self.authorization(secrets, problems) {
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
            let mut words = SECRET_HEADER_WORDS.iter();
            if self.header_files.contains_key(written) || words.any(|it| name.as_str().contains(it))
            {
                // An echo may lack the scheme, such as `Bearer`.
                let text = String::from_utf8_lossy(secret.bytes());
                secrets.extend(text.rsplit(' ').next().map(str::to_owned));
            }
            headers.insert(name, value);
        }
        headers
    }

    fn authorization(&self, secrets: &mut Vec<String>, problems: &mut Problems) -> Option<String> {
        let has_token = self.token_file.is_some() || self.token.is_some();
        let has_password = self.password_file.is_some() || self.password.is_some();
        if has_token && (has_password || self.username.is_some()) {
            problems.add("token-file", "set a token or a password, not both");
            return None;
        }
        let (key, file, text) = match has_token {
            true => ("token", &self.token_file, &self.token),
            false if has_password || self.username.is_some() => {
                ("password", &self.password_file, &self.password)
            }
            false => return None,
        };
        let secret = problems.secret(key, file.as_deref(), text.as_ref())?;
        let secret = String::from_utf8_lossy(secret.bytes()).into_owned();
        if has_token {
            return Some(format!("Bearer {}", secret.trim()));
        }
        let username = self.username.as_ref().ok_or("is required with a password");
        let login = format!("{}:{secret}", problems.note("username", username)?);
        secrets.push(secret);
        Some(format!("Basic {}", STANDARD.encode(login)))
    }

    fn signer(&self, setup: &Setup, problems: &mut Problems) -> Option<Signer> {
        if self.signature.is_some() && self.secret_file.is_none() {
            problems.add("secret-file", "is required with `signature`");
        }
        let secret = problems.note("secret-file", setup.secret(self.secret_file.as_ref()?))?;
        problems.check(Signer::new(self.signature.unwrap_or_default(), &secret))
    }
}

struct Http {
    client: HttpClient,
    timeout: Duration,
    headers: HeaderMap,
    /// The encoded query of `url` and `query-files`.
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
