//! `kind = "webhook"`: posts each effect as signed JSON.

use async_trait::async_trait;
use journey_types::Timestamp;

use crate::check::StageResult;
use crate::common_keys::{ALLOW_PRIVATE, HEADERS, SIGNATURE};
use crate::delivery::{Delivery, Try};
use crate::endpoint::Endpoint;
use crate::key::Key;
use crate::kind::{Kind, Settings};
use crate::preset::{Preset, field};
use crate::secrets::HiddenText;
use crate::settings::{SecretTable, SecretValue, settings};
use crate::setup::{Problems, Setup};
use crate::signature::SignatureScheme;
use crate::verdict::Attempt;
use crate::webhook::{Webhook, WebhookOptions};

pub(super) const KIND: Kind = Kind {
    example_name: "crm",
    takes_stream: true,
    takes_calls: true,
    takes_extras: true,
    ..Kind::new::<WebhookSettings>("webhook", DESCRIPTION, PRESETS)
};

const DESCRIPTION: &str = "A webhook connector delivers the messages of its channels, and steps such \
    as `call: { webhook: crm }`. Each request is a POST of JSON with the headers `Idempotency-Key` \
    (the effect ID, which is the same for all attempts) and `Journeyd-Signature` \
    (`t=<unix seconds>,v1=<hex of HMAC-SHA256 over \"<t>.<body>\">`).";

const PRESETS: &[Preset] =
    &[
        Preset::new("webhook", "Webhook", "Posts signed JSON to your service.").fields(&[
            field("url"),
            field("secret"),
            field("allow-private"),
        ]),
    ];

settings! {
    struct WebhookSettings {
        url: HiddenText = Key::new(
            "url",
            "URL",
            "The URL that receives the effects. Redirects are not followed. The path is never \
             logged or shown, so it can be a secret.",
        )
        .example(r#""https://crm.example.com/hooks""#)
        .destination(),
        secret: SecretValue = Key::new(
            "secret",
            "Signing secret",
            "The secret that signs requests, at least 16 bytes.",
        )
        .or_file("secret-file", r#""/etc/journeyd/crm.secret""#),
        signature: SignatureScheme = SIGNATURE.with_default(r#""journeyd""#),
        allow_private: bool = ALLOW_PRIVATE,
        headers: SecretTable = HEADERS,
    }
}

impl Settings for WebhookSettings {
    fn open(&self, setup: &Setup, problems: &mut Problems) -> Option<Box<dyn Endpoint>> {
        let secret = problems.secret(&self.secret);
        let headers = problems.headers(&self.headers);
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
