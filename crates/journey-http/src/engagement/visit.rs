//! One request for a tracked link: whether a machine made it, and its event.

use std::collections::BTreeMap;

use axum::extract::Request;
use axum::http::Method;
use data_encoding::HEXLOWER;
use journey_customer::messaging::engagement::{CLICKED, EMAIL, MachineReason, OPENED, SOURCE};
use journey_types::{CustomerEvent, InvalidId, TimeSpan, Timestamp, Value};
use ring::digest::{SHA256, digest};
use tokio::time::Instant;

use crate::message::ResolvedMessage;

/// Visits of one link in the same period share an event id. Anyone with the link can repeat a
/// request, and must not be able to fill the customer's history.
const DEDUPLICATION_PERIOD: TimeSpan = TimeSpan::from_hours(1);

/// Lower-case parts of the user agents of crawlers, link previews and security gateways.
const MACHINE_AGENTS: [&str; 13] = [
    "bot/",
    "bot-",
    "bot;",
    "crawler",
    "spider",
    "scanner",
    "preview",
    "headless",
    "barracuda",
    "mimecast",
    "proofpoint",
    "existence discovery",
    // Gmail's prefetch. `GoogleImageProxy` alone is a real open.
    "chrome/42.0.2311.135",
];

/// A request for the pixel or for a redirect.
#[derive(Debug)]
pub(super) struct Visit {
    /// The target of a click; `None` for an open.
    target: Option<String>,
    machine: Option<MachineReason>,
    at: Instant,
}

impl Visit {
    pub(super) fn of(request: &Request, target: Option<String>) -> Self {
        let header = |name: &str| {
            let value = request.headers().get(name);
            String::from_utf8_lossy(value.map_or(&[][..], |it| it.as_bytes())).to_ascii_lowercase()
        };
        let purposes = ["sec-purpose", "purpose"].map(header);
        let is_prefetch = purposes.iter().any(|it| it.contains("prefetch"));
        let machine = if request.method() == Method::HEAD || is_prefetch {
            Some(MachineReason::Prefetch)
        } else {
            is_machine(&header("user-agent"), target.is_some()).then_some(MachineReason::UserAgent)
        };
        Self {
            target,
            machine,
            at: Instant::now(),
        }
    }

    pub(super) fn repeats(&self, other: &Self) -> bool {
        self.target == other.target && self.machine.is_some() == other.machine.is_some()
    }

    pub(super) fn event(
        &self,
        message_token: &str,
        message: &ResolvedMessage,
        now: Timestamp,
    ) -> Result<CustomerEvent, InvalidId> {
        let occurred_at = now.minus(TimeSpan::from_duration(self.at.elapsed()));
        let period = occurred_at.unix_ms() / DEDUPLICATION_PERIOD.ms();
        let target = self.target.as_deref();
        let visit = format!("{message_token} {period} {}", target.unwrap_or_default());
        let id = HEXLOWER.encode(&digest(&SHA256, visit.as_bytes()).as_ref()[..16]);
        let mut properties = BTreeMap::new();
        properties.extend(target.map(|it| ("url".to_owned(), Value::text(it))));
        let effect_id = message.effect_id.as_ref().map(ToString::to_string);
        properties.extend(effect_id.map(|it| ("effect_id".to_owned(), Value::Text(it))));
        let mut event = CustomerEvent {
            customer: message.customer.clone(),
            source: SOURCE.parse()?,
            id: id.parse()?,
            name: target.map_or(OPENED, |_| CLICKED).parse()?,
            occurred_at,
            channel: Some(EMAIL.to_owned()),
            device: None,
            properties,
        };
        if let Some(reason) = self.machine {
            reason.mark(&mut event);
        }
        Ok(event)
    }
}

/// Marks all visits of an email as a scanner's if they include clicks on different links.
pub(super) fn mark_burst(visits: &mut [Visit]) {
    let mut targets = visits.iter().filter_map(|it| it.target.as_ref());
    let first = targets.next();
    if targets.any(|it| Some(it) != first) {
        for visit in visits {
            visit.machine.get_or_insert(MachineReason::Burst);
        }
    }
}

/// A person clicks in a browser, but opens an email in any mail client. Apple's privacy proxy sends
/// only `Mozilla/5.0`.
fn is_machine(agent: &str, is_click: bool) -> bool {
    let is_browser = agent.starts_with("mozilla/") || agent.starts_with("opera/");
    let is_mail_client = ["outlook", "office", "mail"]
        .iter()
        .any(|it| agent.contains(it));
    agent == "mozilla/5.0"
        || MACHINE_AGENTS.iter().any(|it| agent.contains(it))
        || !(is_browser || (is_mail_client && !is_click))
}

#[cfg(test)]
mod tests;
