//! Downloads a small document over HTTPS, such as the keys of an identity provider.

use std::path::Path;
use std::time::Duration;

use http::{Request, StatusCode, Uri, header};
use tokio::time::timeout;

use crate::dialer::client_tls;
use crate::limits::FILE_SIZE_BYTES_MAX;
use crate::{OutboundClient, OutboundOptions, Proxy, read_body};

/// Timeout of the whole download.
const FETCH_MAX: Duration = Duration::from_secs(10);

/// Downloads an `https://` URL as text. Does not follow redirects.
///
/// # Errors
/// A message that describes the failure.
///
/// # Cancel safety
/// Safe.
pub async fn fetch(url: &str, authorities: Option<&Path>, proxy: &Proxy) -> Result<String, String> {
    let fetched = timeout(FETCH_MAX, get(url, authorities, proxy)).await;
    fetched.unwrap_or_else(|_| Err(format!("no answer in {} s", FETCH_MAX.as_secs())))
}

async fn get(url: &str, authorities: Option<&Path>, proxy: &Proxy) -> Result<String, String> {
    let uri: Uri = url
        .parse()
        .map_err(|_| format!("`{url}` is not a valid URL"))?;
    if uri.scheme_str() != Some("https") {
        return Err(format!("`{url}` does not begin with https://"));
    }
    let client = OutboundClient::new(OutboundOptions {
        guard: None,
        tls: client_tls(authorities, None).map_err(|error| error.to_string())?,
        proxy: proxy.clone(),
        idle_connections_max: 0,
        connect_max: None,
    });
    let request = Request::get(uri)
        .header(header::ACCEPT, "application/json")
        .body(String::new())
        .map_err(|error| error.to_string())?;
    let response = client
        .send(request)
        .await
        .map_err(|error| error.to_string())?;
    if response.status() != StatusCode::OK {
        return Err(format!("it returned {}", response.status()));
    }
    let size_bytes_max = usize::try_from(FILE_SIZE_BYTES_MAX).unwrap_or(usize::MAX);
    let body = read_body(response.into_body(), size_bytes_max)
        .await
        .map_err(|error| error.to_string())?;
    String::from_utf8(body.into()).map_err(|_| "the response is not text".to_owned())
}

#[cfg(test)]
mod tests;
