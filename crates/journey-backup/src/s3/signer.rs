//! Signs requests to other AWS services with the same kinds of credentials as backups.

use bytes::Bytes;
use http::Request;
use object_store::aws::{AwsAuthorizer, AwsCredentialProvider};
use object_store::client::HttpRequestBody;

use super::crypto::Ring;
use super::http::Http;
use super::options::S3Options;

/// Adds AWS Signature Version 4 to requests. Cheap to clone.
#[derive(Clone)]
pub struct RequestSigner {
    credentials: AwsCredentialProvider,
    service: &'static str,
    region: String,
}

impl RequestSigner {
    /// Reads a static key. Role credentials are fetched for the first request, and again before
    /// they expire.
    ///
    /// # Errors
    /// The cause and the fix, if there are no credentials.
    pub fn new(options: &S3Options, service: &'static str, region: &str) -> Result<Self, String> {
        let builder = options.credentials_builder("")?.with_region(region);
        // `object_store` creates its credential providers only as part of a bucket's client.
        let builder = builder.with_bucket_name("unused");
        let http = Http::new(options.ca_file.as_deref())?;
        let client = builder.with_http_connector(http).build();
        let client = client.map_err(|error| error.to_string())?;
        Ok(Self {
            credentials: client.credentials().clone(),
            service,
            region: region.to_owned(),
        })
    }

    /// Signs the URL, the headers and the body.
    ///
    /// # Errors
    /// If role credentials cannot be fetched.
    pub async fn sign(self, request: Request<Bytes>) -> Result<Request<Bytes>, String> {
        let credential = self.credentials.get_credential().await;
        let credential = credential.map_err(|error| error.to_string())?;
        let body = request.body().clone();
        let mut request = request.map(HttpRequestBody::from);
        AwsAuthorizer::new(&credential, self.service, &self.region)
            .with_crypto(&Ring)
            .try_authorize(&mut request, None)
            .map_err(|error| error.to_string())?;
        Ok(request.map(|_| body))
    }
}

impl std::fmt::Debug for RequestSigner {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            formatter,
            "RequestSigner({}, {})",
            self.service, self.region
        )
    }
}
