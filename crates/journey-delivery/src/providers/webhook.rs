//! `kind = "webhook"`: posts each effect as signed JSON.

use std::collections::BTreeMap;
use std::path::PathBuf;

use async_trait::async_trait;
use journey_types::Timestamp;
use serde::Deserialize;

use crate::check::StageResult;
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::kind::{Kind, Settings};
use crate::secrets::HiddenText;
use crate::setup::{Problems, Setup};
use crate::signature::SignatureScheme;
use crate::verdict::Attempt;
use crate::webhook::{Webhook, WebhookOptions};

pub(super) const KIND: Kind = Kind {
    takes_calls: true,
    takes_extras: true,
    ..Kind::new::<WebhookSettings>("webhook")
};

/// `cluster/config/node.toml` describes the keys.
#[derive(Debug, PartialEq, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct WebhookSettings {
    url: HiddenText,
    secret_file: PathBuf,
    #[serde(default)]
    signature: SignatureScheme,
    #[serde(default)]
    allow_private: bool,
    #[serde(default)]
    headers: BTreeMap<String, HiddenText>,
    #[serde(default)]
    header_files: BTreeMap<String, PathBuf>,
}

impl Settings for WebhookSettings {
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>> {
        let secret = problems.note("secret-file", setup.secret(&self.secret_file));
        let headers = problems.headers(&self.headers, &self.header_files);
        let options = WebhookOptions {
            url: self.url.reveal().to_owned(),
            secret: secret?,
            signature: self.signature,
            headers,
            timeout: setup.timeout,
            allow_private: self.allow_private,
            connections_max: setup.http.connections_max,
            extra_roots: setup.http.extra_roots.clone(),
            proxy: setup.http.proxy.clone(),
        };
        problems.extend(options.problems());
        Some(Box::new(Webhook::new(options).ok()?))
    }
}

#[async_trait]
impl Endpoint for Webhook {
    async fn deliver(&self, delivery: &Delivery, this: Try, now: Timestamp) -> Attempt {
        Self::deliver(self, delivery, this, now).await
    }

    async fn check(&self, delivery: &Delivery, sends: bool, now: Timestamp) -> Vec<StageResult> {
        Self::check(self, delivery, sends, now).await
    }
}
