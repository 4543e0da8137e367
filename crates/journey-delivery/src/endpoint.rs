//! What a connector delivers to, whatever its kind.

use journey_types::Timestamp;

use crate::check::StageResult;
use crate::delivery::{Delivery, Try};
use crate::ses::Ses;
use crate::smtp::Smtp;
use crate::verdict::Attempt;
use crate::webhook::Webhook;

/// One far end.
#[derive(Debug)]
pub enum Endpoint {
    /// Signed HTTP requests.
    Webhook(Box<Webhook>),
    /// Mails.
    Smtp(Box<Smtp>),
    /// Emails through the HTTP API of Amazon SES.
    Ses(Box<Ses>),
}

impl Try {
    /// The first attempt.
    pub const FIRST: Self = Self {
        number: 1,
        may_have_arrived: false,
    };
}

impl Endpoint {
    /// One attempt, judged.
    ///
    /// # Cancel safety
    /// Not safe: the far end may have the effect.
    pub async fn deliver(&self, delivery: &Delivery, this: Try, now: Timestamp) -> Attempt {
        match self {
            Self::Webhook(webhook) => webhook.deliver(delivery, this, now).await,
            Self::Smtp(smtp) => smtp.deliver(delivery, now).await,
            Self::Ses(ses) => ses.deliver(delivery, now).await,
        }
    }

    /// Tests the configuration on a new connection. `delivery` is sent only if `sends` is set.
    pub async fn check(
        &self,
        delivery: &Delivery,
        sends: bool,
        now: Timestamp,
    ) -> Vec<StageResult> {
        match self {
            Self::Webhook(webhook) => webhook.check(delivery, sends, now).await,
            Self::Smtp(smtp) => smtp.check(delivery, sends, now).await,
            Self::Ses(ses) => ses.check(delivery, sends, now).await,
        }
    }

    /// Whether it sends email.
    #[must_use]
    pub const fn is_mail(&self) -> bool {
        matches!(self, Self::Smtp(_) | Self::Ses(_))
    }
}
