//! A link to a customer's privacy page. It is encrypted, not only signed, because URLs are logged.

use std::collections::BTreeSet;

use data_encoding::BASE64URL_NOPAD;
use journey_model::Normaliser;
use journey_node::cluster_secret::Secret;
use journey_node::convert::requested_customer;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_partition::Remembered;
use journey_proto::v1 as wire;
use journey_types::{CustomerKey, TimeSpan};
use journey_wire::timestamp_to_wire;
use serde::{Deserialize, Serialize};
use tonic::{Code, Status};

use crate::limits::{LINK_SIZE_BYTES_MAX, LINK_VALID_FOR_DEFAULT, LINK_VALID_FOR_MAX};

/// The encryption context of links.
const PLACE: &[u8] = b"own view 1";
/// Limits how much a caller's name lengthens a link. Most email addresses fit.
const ISSUER_SIZE_BYTES_MAX: usize = 64;

#[derive(Serialize, Deserialize)]
pub(super) struct Link {
    #[serde(rename = "w")]
    workspace: String,
    #[serde(rename = "c")]
    customer: String,
    /// The merged identifier in the request. It can later be split off or move to another customer.
    #[serde(rename = "n", default, skip_serializing_if = "Option::is_none")]
    named: Option<String>,
    /// The customer's latest fact when the link was created. A later erasure invalidates the link.
    #[serde(rename = "s")]
    sequence: u64,
    #[serde(rename = "e")]
    expires_at_ms: i64,
    #[serde(rename = "t")]
    pub(super) correctable: BTreeSet<String>,
    /// The name of the caller who created the link, for the audit log.
    #[serde(rename = "i", default, skip_serializing_if = "String::is_empty")]
    issuer: String,
}

pub(in crate::identity) async fn create_link(
    node: &Node,
    key: &CustomerKey,
    request: &wire::CreateLinkRequest,
    issuer: &str,
) -> Result<wire::CreateLinkResponse, Status> {
    let valid_for = match request.valid_for.as_str() {
        "" => Some(LINK_VALID_FOR_DEFAULT),
        text => TimeSpan::parse(text)
            .ok()
            .filter(|it| *it > TimeSpan::ZERO && *it <= LINK_VALID_FOR_MAX),
    };
    let valid_for = valid_for.ok_or_else(|| {
        ServerError::invalid(
            "valid_for",
            format!("must be a duration such as 2h, of at most {LINK_VALID_FOR_MAX}"),
        )
    })?;
    let state = node.person(key).await?.state;
    if state.unproved_members().any(|(id, _)| *id == key.customer) {
        let reason = format!(
            "{} has joined {}, who has not proved the address, so they may be two people; \
             create the link for that customer id, or split the two",
            key.customer, state.key.customer
        );
        return Err(ServerError::Precondition { reason }.into());
    }
    let mut correctable: BTreeSet<String> = request.correctable.iter().cloned().collect();
    if correctable.is_empty() {
        // Exclude email and phone, or anyone with the link could redirect the customer's messages.
        let catalog = node.catalog();
        let identifiers = catalog.within(&key.workspace).identity.identifiers.iter();
        let harmless =
            identifiers.filter(|(_, form)| matches!(form, Normaliser::Name | Normaliser::Address));
        correctable = harmless
            .map(|(name, _)| name.clone())
            .chain(["locale".to_owned()])
            .collect();
    }
    let expires_at = node.now().plus(valid_for);
    let link = Link {
        workspace: key.workspace.to_string(),
        customer: state.key.customer.to_string(),
        named: (*key != state.key).then(|| key.customer.to_string()),
        sequence: state.last_sequence.get(),
        expires_at_ms: expires_at.unix_ms(),
        correctable,
        issuer: issuer[..issuer.floor_char_boundary(ISSUER_SIZE_BYTES_MAX)].to_owned(),
    };
    let encrypted = Secret::of(node)
        .await?
        .of_links()
        .encrypt(PLACE, &serde_json::to_vec(&link).map_err(internal)?);
    let link = BASE64URL_NOPAD.encode(&encrypted);
    if link.len() > LINK_SIZE_BYTES_MAX {
        return Err(ServerError::invalid(
            "correctable",
            format!("makes the link longer than {LINK_SIZE_BYTES_MAX} bytes"),
        )
        .into());
    }
    Ok(wire::CreateLinkResponse {
        path: format!("/me/{link}"),
        link,
        expires_at: Some(timestamp_to_wire(expires_at)),
    })
}

impl Link {
    /// The subject of an audit entry. The expiry tells links apart without naming the customer.
    pub(super) fn audit_subject(&self) -> String {
        let issuer = match self.issuer.as_str() {
            "" => String::new(),
            name => format!(" from {name}"),
        };
        format!(
            "a customer of workspace {}, through the privacy link{issuer} that expires at {}",
            self.workspace,
            journey_types::Timestamp::from_unix_ms(self.expires_at_ms)
        )
    }

    pub(super) async fn open(node: &Node, text: &str) -> Result<Self, Status> {
        let encrypted = BASE64URL_NOPAD
            .decode(text.as_bytes())
            .map_err(|_| invalid())?;
        let opened = Secret::find(node)
            .await?
            .and_then(|secret| secret.of_links().decrypt(PLACE, encrypted));
        let link = opened.and_then(|bytes| serde_json::from_slice::<Self>(&bytes).ok());
        link.filter(|it| node.now().unix_ms() < it.expires_at_ms)
            .ok_or_else(invalid)
    }

    /// Loads the link's customer. A merge invalidates the link, so that a visitor's link cannot
    /// reveal a customer who logs in later.
    pub(super) async fn person(&self, node: &Node) -> Result<Remembered, Status> {
        let found = node
            .identifier(&requested_customer(&self.workspace, &self.customer)?)
            .await;
        let found = found.map_err(|status| {
            if status.code() == Code::NotFound {
                invalid()
            } else {
                status
            }
        })?;
        let forgotten = found.state.identity.erasure.forgotten;
        let is_hers = |named: &String| found.state.identifiers().any(|it| it.as_str() == named);
        let holds = found.state.is_person()
            && self.named.as_ref().is_none_or(is_hers)
            && forgotten.is_none_or(|(through, _)| through.get() <= self.sequence);
        holds.then_some(found).ok_or_else(invalid)
    }
}

/// One error for every cause, so that it reveals nothing about any customer.
fn invalid() -> Status {
    ServerError::Unauthenticated {
        reason: "this link is no longer valid; request a new one".to_owned(),
    }
    .into()
}
