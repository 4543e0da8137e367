//! The development inbox: the newest emails that this node's SMTP listener received, in memory.

use std::collections::BTreeMap;

use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::{TimeSpan, Timestamp};
use journey_wire::timestamp_from_wire;
use parking_lot::Mutex;
use prost::Message as _;
use tonic::{Code, Status};

use crate::suppressions::token::resolve;

/// A few minutes of the demo's traffic.
const EMAILS_MAX: usize = 1_000;
/// Bounds the memory if the emails are large.
const SIZE_BYTES_MAX: usize = 32 << 20;
/// Emails in a list: about two screens.
const LISTED_MAX: usize = 50;
/// Emails in one erasure check. Each takes a few reads, so a full inbox is checked in 20 steps.
const CHECKED_AT_ONCE: usize = 50;
/// A test message can contain customer data, but has no token that would reveal an erasure.
const UNTRACED_LIFETIME: TimeSpan = TimeSpan::from_ms(15 * 60 * 1_000);
/// The header in which the SMTP connector sends the message token.
const TOKEN_HEADER: &str = "X-Journeyd-Message-Token";

/// The emails that a development node has caught.
#[derive(Debug, Default)]
pub struct Inbox {
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    emails: BTreeMap<u64, wire::InboxEmail>,
    size_bytes: usize,
    last_id: u64,
    /// The erasure check continues at this id.
    next_checked: u64,
}

impl Inbox {
    /// Stores an email under the next id, and evicts the oldest emails if the inbox is full.
    pub fn add(&self, mut email: wire::InboxEmail) {
        let mut state = self.state.lock();
        state.last_id += 1;
        email.id = state.last_id;
        state.size_bytes += email.encoded_len();
        state.emails.insert(email.id, email);
        while (state.emails.len() > EMAILS_MAX || state.size_bytes > SIZE_BYTES_MAX)
            && let Some((_, oldest)) = state.emails.pop_first()
        {
            state.size_bytes -= oldest.encoded_len();
        }
    }

    /// Checks the next emails in turn, and removes those of erased customers.
    ///
    /// # Errors
    /// When a partition's leader is unavailable. The next call continues with the following emails.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn remove_erased(&self, node: &Node) -> Result<(), Status> {
        let mut outcome = Ok(());
        for id in self.next_to_check() {
            if let Err(status) = self.read(node, id).await {
                outcome = Err(status);
            }
        }
        outcome
    }

    pub(super) fn list(&self, search: &str) -> wire::ListInboxEmailsResponse {
        let search = search.trim().to_lowercase();
        let contains = |text: &str| search.is_empty() || text.to_lowercase().contains(&search);
        let state = self.state.lock();
        let found = state.emails.values().rev();
        let found = found.filter(|email| contains(&email.recipient) || contains(&email.subject));
        wire::ListInboxEmailsResponse {
            enabled: true,
            total: found.clone().count() as u64,
            emails: found.take(LISTED_MAX).map(summary).collect(),
        }
    }

    /// Returns an email with its customer. An email that must not be kept is removed instead.
    pub(super) async fn read(
        &self,
        node: &Node,
        id: u64,
    ) -> Result<Option<wire::GetInboxEmailResponse>, Status> {
        let Some(email) = self.state.lock().emails.get(&id).cloned() else {
            return Ok(None);
        };
        let message = match token_of(&email) {
            None if is_expired(&email, node.now()) => None,
            None => Some(wire::ResolveMessageTokenResponse::default()),
            Some(message_token) => {
                let request = wire::ResolveMessageTokenRequest { message_token };
                let scope = RequestScope::default();
                match Box::pin(resolve(node, &scope, &request)).await {
                    Ok(message) => Some(message),
                    Err(status) if status.code() == Code::NotFound => None,
                    Err(status) => return Err(status),
                }
            }
        };
        let Some(message) = message else {
            self.remove(id);
            return Ok(None);
        };
        Ok(Some(wire::GetInboxEmailResponse {
            email: Some(email),
            workspace: message.workspace,
            customer_id: message.customer_id,
        }))
    }

    fn remove(&self, id: u64) {
        let mut state = self.state.lock();
        if let Some(email) = state.emails.remove(&id) {
            state.size_bytes -= email.encoded_len();
        }
    }

    /// Goes from newer to older emails, so that arriving emails cannot prolong a round.
    fn next_to_check(&self) -> Vec<u64> {
        let mut state = self.state.lock();
        let older = state.emails.range(..state.next_checked).rev();
        let newer = state.emails.range(state.next_checked..).rev();
        let ids = older.chain(newer).map(|(id, _)| *id);
        let ids: Vec<u64> = ids.take(CHECKED_AT_ONCE).collect();
        state.next_checked = ids.last().copied().unwrap_or_default();
        ids
    }
}

fn summary(email: &wire::InboxEmail) -> wire::InboxEmail {
    wire::InboxEmail {
        id: email.id,
        received_at: email.received_at,
        sender: email.sender.clone(),
        recipient: email.recipient.clone(),
        subject: email.subject.clone(),
        ..Default::default()
    }
}

fn token_of(email: &wire::InboxEmail) -> Option<String> {
    let mut headers = email.headers.iter();
    let header = headers.find(|it| it.name.eq_ignore_ascii_case(TOKEN_HEADER))?;
    Some(header.value.clone())
}

fn is_expired(email: &wire::InboxEmail, now: Timestamp) -> bool {
    let received_at = email.received_at.as_ref().map(timestamp_from_wire);
    received_at.is_none_or(|at| at < now.minus(UNTRACED_LIFETIME))
}

#[cfg(test)]
mod tests;
