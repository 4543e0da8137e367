//! The endpoint of the in-app inbox. It sends nothing: the customer's actor stores a message when
//! the message is settled. It has no configuration, so it is not among the providers.

use std::sync::Arc;

use async_trait::async_trait;
use journey_types::Timestamp;
use toml::Table;

use crate::check::StageResult;
use crate::delivery::{Delivery, Try};
use crate::endpoint::{ConnectorEndpoint, Endpoint, LostAnswer};
use crate::key::Key;
use crate::kind::{Kind, Settings};
use crate::settings::KeyGroup;
use crate::setup::{Problems, Setup};
use crate::verdict::{Attempt, AttemptClass};

static KIND: Kind = Kind::new::<InAppInbox>("inbox", "The in-app inbox.", &[]);

#[derive(Debug, PartialEq)]
struct InAppInbox;

impl KeyGroup for InAppInbox {
    fn keys() -> Vec<Key> {
        Vec::new()
    }

    fn read(_: &Table) -> Result<Self, String> {
        Ok(Self)
    }
}

impl Settings for InAppInbox {
    fn open(&self, _: &Setup, _: &mut Problems) -> Option<Box<dyn Endpoint>> {
        Some(Box::new(Self))
    }
}

#[async_trait]
impl Endpoint for InAppInbox {
    async fn deliver(&self, _: &Delivery, _: Try, _: Timestamp) -> Attempt {
        Attempt::delivered(AttemptClass::Delivered, None)
    }

    async fn check(&self, _: &Delivery, _: bool, _: Timestamp) -> Vec<StageResult> {
        Vec::new()
    }
}

impl ConnectorEndpoint {
    /// The endpoint of the built-in connector that serves inbox channels.
    #[must_use]
    pub fn inbox() -> Self {
        Self {
            kind: &KIND,
            is_stored: false,
            lost_answer: LostAnswer::Retry,
            client: Box::new(InAppInbox),
            redactor: Arc::default(),
        }
    }
}
