//! `kind = "ses"`: sends email through the API of Amazon SES.

use std::path::PathBuf;

use async_trait::async_trait;
use journey_types::Timestamp;

use crate::check::StageResult;
use crate::common_keys::ENDPOINT;
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::key::Key;
use crate::kind::{Kind, Settings};
use crate::mail::MailOptions;
use crate::preset::{Preset, field};
use crate::provider::Provider;
use crate::secrets::HiddenText;
use crate::ses::{Ses, SesOptions};
use crate::settings::{PlainValue, settings};
use crate::setup::{AwsAccess, AwsAccessKey, AwsCredentials, Problems, Setup};
use crate::verdict::Attempt;

pub(super) const KIND: Kind = Kind {
    channels: &["email"],
    is_mail: true,
    takes_extras: true,
    ..Kind::new::<SesSettings>("ses", DESCRIPTION, PRESETS)
};

const DESCRIPTION: &str = "An SES connector sends email through the HTTP API of Amazon SES.";

const PRESETS: &[Preset] =
    &[
        Preset::new("ses", "Amazon SES", "Sends over HTTPS with an access key.").fields(&[
            field("region"),
            field("access-key-id"),
            field("secret-access-key"),
            field("from"),
            field("configuration-set"),
            field("receipts.topic"),
        ]),
    ];

const OWN_KEY_ADVICE: &str = "a stored connector cannot use the node's AWS credentials; set \
                              `access-key-id` and `secret-access-key` instead";

settings! {
    struct SesSettings {
        region: String = Key::new("region", "Region", "The AWS region, such as eu-west-1.")
            .example(r#""eu-west-1""#)
            .destination(),
        mail: MailOptions,
        configuration_set: Option<String> = Key::new(
            "configuration-set",
            "Configuration set",
            "The configuration set that publishes the receipts to an SNS topic.",
        )
        .example(r#""receipts""#),
        endpoint: Option<String> = ENDPOINT.example(r#""https://email.eu-west-1.amazonaws.com""#),
        credentials: AwsCredentials = Key::new(
            "credentials",
            "Credentials",
            "\"static\" uses an access key. \"role\" uses the IAM role of the pod, the task or the \
             instance.",
        )
        .with_default(r#""static""#)
        .configured_only(OWN_KEY_ADVICE),
        credentials_file: Option<PathBuf> = Key::new(
            "credentials-file",
            "Credentials file",
            "An AWS shared credentials file. By default, the key is read from the AWS_* environment \
             variables.",
        )
        .example(r#""/etc/journeyd/aws.credentials""#),
        profile: Option<String> =
            Key::new("profile", "Profile", "The profile in the credentials file.")
                .example(r#""default""#)
                .configured_only(OWN_KEY_ADVICE),
        // Without these two, the signer would use the node's own credentials.
        access_key_id: Option<String> = Key::new(
            "access-key-id",
            "Access key ID",
            "The ID of the connector's own access key. Allow the actions ses:SendEmail and \
             ses:SendRawEmail.",
        )
        .example(r#""AKIAIOSFODNN7EXAMPLE""#)
        .required_if_stored(),
        secret_access_key: Option<HiddenText> =
            Key::new("secret-access-key", "Secret access key", "The secret of that access key.")
                .example(r#""…""#)
                .required_if_stored(),
    }
}

impl PlainValue for AwsCredentials {}

impl SesSettings {
    fn access_key(&self) -> Result<Option<AwsAccessKey<'_>>, &'static str> {
        let uses_node_credentials = self.credentials == AwsCredentials::Role
            || self.credentials_file.is_some()
            || self.profile.is_some();
        match (&self.access_key_id, &self.secret_access_key) {
            (None, None) => Ok(None),
            _ if uses_node_credentials => {
                Err("cannot be combined with a role, `credentials-file` or `profile`; set only one")
            }
            (Some(id), Some(secret)) => Ok(Some(AwsAccessKey { id, secret })),
            _ => Err("set it together with `secret-access-key`"),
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
            access_key: problems.note("access-key-id", self.access_key())?,
        });
        let ses = Ses::new(SesOptions {
            region: self.region.clone(),
            endpoint: self.endpoint.clone(),
            signer: problems.note("credentials", signer)?,
            configuration_set: self.configuration_set.clone(),
            mail: self.mail.clone(),
            timeout: setup.timeout,
            http: setup.http.clone(),
        });
        Some(Box::new(ses.map_err(|all| problems.extend(all)).ok()?))
    }

    fn mail(&self) -> Option<(MailOptions, Option<Provider>)> {
        Some((self.mail.clone(), Some(Provider::Ses)))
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
