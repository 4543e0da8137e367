//! `kind = "ses"`: sends email through the API of Amazon SES.

use std::net::SocketAddr;
use std::path::PathBuf;

use async_trait::async_trait;
use journey_types::Timestamp;
use serde::Deserialize;

use crate::check::StageResult;
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::kind::{Kind, Settings};
use crate::mail::MailOptions;
use crate::provider::Provider;
use crate::ses::{Ses, SesOptions};
use crate::setup::{AwsAccess, AwsCredentials, Problems, Setup};
use crate::verdict::Attempt;

pub(super) const KIND: Kind = Kind {
    channels: &["email"],
    is_mail: true,
    takes_extras: true,
    ..Kind::new::<SesSettings>("ses")
};

/// `cluster/config/node.toml` describes the keys.
#[derive(Debug, PartialEq, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct SesSettings {
    region: String,
    from: String,
    return_path: Option<String>,
    unsubscribe: Option<String>,
    feedback_id: Option<String>,
    dkim_selector: Option<String>,
    dns_server: Option<SocketAddr>,
    configuration_set: Option<String>,
    endpoint: Option<String>,
    #[serde(default)]
    credentials: AwsCredentials,
    credentials_file: Option<PathBuf>,
    profile: Option<String>,
}

impl SesSettings {
    fn mail_options(&self) -> MailOptions {
        MailOptions {
            sender: self.from.clone(),
            return_path: self.return_path.clone(),
            unsubscribe: self.unsubscribe.clone(),
            feedback_id: self.feedback_id.clone(),
            dkim_selector: self.dkim_selector.clone(),
            dns_server: self.dns_server,
        }
    }
}

impl Settings for SesSettings {
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>> {
        let has_key = self.credentials_file.is_some() || self.profile.is_some();
        if self.credentials == AwsCredentials::Role && has_key {
            let reason = "a role uses no access key; remove `credentials-file` and `profile`";
            problems.add("credentials", reason);
            return None;
        }
        let signer = (setup.aws_signer)(&AwsAccess {
            service: "ses",
            region: &self.region,
            credentials: self.credentials,
            credentials_file: self.credentials_file.as_deref(),
            profile: self.profile.as_deref(),
            ca_file: setup.ca_file.as_deref(),
            secrets: setup.secrets.as_ref(),
        });
        let ses = Ses::new(SesOptions {
            region: self.region.clone(),
            endpoint: self.endpoint.clone(),
            signer: problems.note("credentials", signer)?,
            configuration_set: self.configuration_set.clone(),
            mail: self.mail_options(),
            timeout: setup.timeout,
            http: setup.http.clone(),
        });
        Some(Box::new(ses.map_err(|all| problems.extend(all)).ok()?))
    }

    fn mail(&self) -> Option<(MailOptions, Option<Provider>)> {
        Some((self.mail_options(), Some(Provider::Ses)))
    }
}

#[async_trait]
impl Endpoint for Ses {
    async fn deliver(&self, delivery: &Delivery, _: Try, now: Timestamp) -> Attempt {
        Self::deliver(self, delivery, now).await
    }

    async fn check(&self, delivery: &Delivery, sends: bool, now: Timestamp) -> Vec<StageResult> {
        Self::check(self, delivery, sends, now).await
    }
}
