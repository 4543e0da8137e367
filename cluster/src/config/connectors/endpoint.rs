//! Opens the endpoint of a connector with the node's environment: proxy, CAs and AWS credentials.

use std::path::Path;
use std::sync::Arc;

use journey_backup::{RequestSigner, S3Credentials, S3Options};
use journey_delivery::{
    AwsAccess, AwsCredentials, AwsSigner, ConnectorEndpoint, HttpOptions, Setup,
    certificates_of_file,
};
use journey_transport::Proxy;

use super::ConnectorConfig;

impl ConnectorConfig {
    /// Reads the files of secrets and certificates, and creates the client. It sends no request.
    ///
    /// # Errors
    /// Every invalid setting, each after its key.
    pub(crate) fn open(
        &self,
        callback_url: Option<String>,
    ) -> Result<ConnectorEndpoint, Vec<String>> {
        let connections_max = usize::try_from(self.concurrency).unwrap_or(usize::MAX);
        let http = match &self.ca {
            Some(pem) => Ok(with_roots(Some(pem.clone().into_bytes()), connections_max)),
            None => http_options(self.ca_file.as_deref(), connections_max),
        };
        let (http, unreadable) = match http {
            Ok(http) => (http, None),
            Err(problem) => (with_roots(None, connections_max), Some(problem)),
        };
        let setup = Setup {
            timeout: self.timeout.duration(),
            http,
            callback_url,
            ca_file: self.ca_file.clone().filter(|_| unreadable.is_none()),
            is_stored: self.is_stored,
            aws_signer,
        };
        let opened = self.endpoint.open(&setup, self.lost_answer);
        match unreadable {
            None => opened,
            Some(problem) => Err([vec![problem], opened.err().unwrap_or_default()].concat()),
        }
    }
}

/// Reads `ca-file`, and the proxy from the environment.
pub(in crate::config) fn http_options(
    ca_file: Option<&Path>,
    connections_max: usize,
) -> Result<HttpOptions, String> {
    let extra_roots = ca_file.map(certificates_of_file).transpose();
    let extra_roots = extra_roots.map_err(|reason| format!("ca-file: {reason}"))?;
    Ok(with_roots(extra_roots, connections_max))
}

fn with_roots(extra_roots: Option<Vec<u8>>, connections_max: usize) -> HttpOptions {
    HttpOptions {
        extra_roots,
        proxy: Proxy::from_environment(std::env::vars_os()),
        connections_max,
    }
}

fn aws_signer(access: &AwsAccess<'_>) -> Result<AwsSigner, String> {
    let mut aws = match access.access_key {
        None => S3Options::from_environment(std::env::vars_os()),
        Some(key) => S3Options::from_environment([
            ("AWS_ACCESS_KEY_ID".into(), key.id.into()),
            ("AWS_SECRET_ACCESS_KEY".into(), key.secret.reveal().into()),
        ]),
    };
    aws.credentials = match access.credentials {
        AwsCredentials::Static => S3Credentials::Static,
        AwsCredentials::Role => S3Credentials::Role,
    };
    aws.credentials_file = access.credentials_file.map(Path::to_path_buf);
    aws.profile = access.profile.map(str::to_owned);
    aws.ca_file = access.ca_file.map(Path::to_path_buf);
    let signer = RequestSigner::new(&aws, access.service, access.region)?;
    let signer: AwsSigner = Arc::new(move |request| Box::pin(signer.clone().sign(request)));
    Ok(signer)
}
