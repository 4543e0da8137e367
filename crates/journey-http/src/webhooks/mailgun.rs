//! Mailgun's signature is in the body and does not cover the event. A node therefore accepts each
//! signature for only one event.

use std::collections::{HashMap, VecDeque};
use std::fmt;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Mutex, PoisonError};

use journey_types::{Timestamp, Value, json_of_map};

use super::verifier::{Proof, Verifier, unauthorized};
use crate::error::HttpError;
use crate::limits::MAILGUN_SIGNATURES_MAX;

/// The latest signatures with their events, as keyed hashes.
#[derive(Default)]
pub(super) struct UsedSignatures {
    hasher: RandomState,
    used: Mutex<(HashMap<u64, u64>, VecDeque<u64>)>,
}

impl fmt::Debug for UsedSignatures {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("UsedSignatures(…)")
    }
}

impl UsedSignatures {
    /// A retry with the same event is accepted.
    pub(super) fn verify(
        &self,
        verifier: &Verifier,
        body: &Value,
        now: Timestamp,
    ) -> Result<(), HttpError> {
        let [time, token, signature] = ["timestamp", "token", "signature"].map(|name| {
            let value = body.field("signature").and_then(|it| it.field(name));
            value.and_then(Value::as_text).unwrap_or_default()
        });
        verifier.verify(&Proof::of_mailgun(time, token, signature)?, &[], now)?;
        let Some(Value::Map(event)) = body.field("event-data") else {
            return Ok(());
        };
        let signed = self.hasher.hash_one(format!("{time}{token}"));
        let event = self.hasher.hash_one(json_of_map(event));
        let mut used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        let (events, order) = &mut *used;
        let first_event = *events.entry(signed).or_insert_with(|| {
            order.push_back(signed);
            event
        });
        if order.len() > MAILGUN_SIGNATURES_MAX
            && let Some(oldest) = order.pop_front()
        {
            events.remove(&oldest);
        }
        if first_event != event {
            let message = "this signature was already used for another event";
            return Err(unauthorized("signature_reused", message));
        }
        Ok(())
    }
}
