//! Downloads a small document over HTTPS, such as the keys of an identity provider.

use std::path::Path;
use std::time::Duration;

use http::{Request, StatusCode, Uri, header};
use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::Proxy;
use crate::dialer::client_tls;
use crate::limits::FILE_SIZE_BYTES_MAX;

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
    let (Some("https"), Some(host)) = (uri.scheme_str(), uri.host()) else {
        return Err(format!("`{url}` does not begin with https://"));
    };
    let mut config = client_tls(authorities, None).map_err(|error| error.to_string())?;
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    let bare = host.trim_start_matches('[').trim_end_matches(']');
    let name = ServerName::try_from(bare.to_owned()).map_err(|error| error.to_string())?;
    let stream = proxy.connect(bare, uri.port_u16().unwrap_or(443)).await;
    let stream = stream.map_err(|error| error.to_string())?;
    let connector = TlsConnector::from(std::sync::Arc::new(config));
    let stream = connector.connect(name, stream).await;
    let stream = stream.map_err(|error| error.to_string())?;
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream))
        .await
        .map_err(|error| error.to_string())?;
    let path = uri.path_and_query().map_or("/", |path| path.as_str());
    let authority = uri.authority().map_or(host, |authority| authority.as_str());
    let request = Request::get(path)
        .header(header::HOST, authority)
        .header(header::ACCEPT, "application/json")
        .body(Empty::<Bytes>::new())
        .map_err(|error| error.to_string())?;
    let exchange = async {
        let response = sender.send_request(request).await;
        let response = response.map_err(|error| error.to_string())?;
        if response.status() != StatusCode::OK {
            return Err(format!("it returned {}", response.status()));
        }
        let size_max = usize::try_from(FILE_SIZE_BYTES_MAX).unwrap_or(usize::MAX);
        let body = Limited::new(response.into_body(), size_max).collect().await;
        let body = body.map_err(|error| error.to_string())?.to_bytes();
        String::from_utf8(body.to_vec()).map_err(|_| "the response is not text".to_owned())
    };
    tokio::pin!(exchange);
    // The response only arrives while the connection future is polled.
    tokio::select! {
        response = &mut exchange => response,
        ended = connection => match ended {
            Ok(()) => exchange.await,
            Err(error) => Err(error.to_string()),
        },
    }
}

#[cfg(test)]
mod tests;
