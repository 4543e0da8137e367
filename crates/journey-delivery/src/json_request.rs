//! Single requests to an identity provider, which responds with JSON.

use std::time::Duration;

use bytes::Bytes;
use http::Request;
use http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE};
use serde_json::Value;

use crate::http_client::{HttpClient, HttpOptions};

/// A user who signs in waits for the response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The body of a POST request.
#[derive(Clone)]
pub struct PostedForm {
    /// The URL-encoded fields. Without any, the request is a GET.
    pub body: String,
    /// The value of the `Authorization` header.
    pub authorization: Option<String>,
}

impl std::fmt::Debug for PostedForm {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("PostedForm").finish_non_exhaustive()
    }
}

impl HttpOptions {
    /// Checks that a URL uses HTTPS, or HTTP on a loopback address.
    #[must_use]
    pub fn allows(url: &str) -> bool {
        crate::http_client::protected_uri(url).is_some()
    }

    /// Gets a URL, or posts a form to it. Returns the status and the body, which is null unless it is
    /// JSON.
    ///
    /// # Errors
    /// The reason why there is no response.
    pub async fn request_json(
        &self,
        url: &str,
        form: Option<PostedForm>,
    ) -> Result<(u16, Value), String> {
        let client = HttpClient::new("the URL", url, self).map_err(|error| error.to_string())?;
        let mut request = Request::get(client.uri.clone()).header(ACCEPT, "application/json");
        let mut body = Bytes::new();
        if let Some(form) = form {
            if !form.body.is_empty() {
                request = request
                    .method("POST")
                    .header(CONTENT_TYPE, "application/x-www-form-urlencoded");
            }
            if let Some(authorization) = form.authorization {
                request = request.header(AUTHORIZATION, authorization);
            }
            body = form.body.into();
        }
        let request = request.body(body).map_err(|error| error.to_string())?;
        let response = tokio::time::timeout(REQUEST_TIMEOUT, client.send(request))
            .await
            .map_err(|_| format!("no response in {} s", REQUEST_TIMEOUT.as_secs()))?
            .map_err(|fault| fault.reason)?;
        let json = serde_json::from_slice(response.body()).unwrap_or_default();
        Ok((response.status().as_u16(), json))
    }

    /// Gets the metadata of an OpenID Connect provider.
    ///
    /// # Errors
    /// When the provider does not respond with metadata for exactly this issuer.
    pub async fn discover(&self, issuer: &str) -> Result<Value, String> {
        let base = issuer.trim_end_matches('/');
        let url = format!("{base}/.well-known/openid-configuration");
        let response = self.request_json(&url, None).await;
        let (status, metadata) = response.map_err(|reason| format!("{url}: {reason}"))?;
        match metadata["issuer"].as_str() {
            Some(named) if named == issuer => Ok(metadata),
            Some(named) => Err(format!(
                "the provider's issuer is `{named}`, but auth.jwt.issuer is `{issuer}`"
            )),
            None => Err(format!("{url} returned HTTP {status} without metadata")),
        }
    }
}
