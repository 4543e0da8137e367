//! Validates the recipients, headers and attachments of a `SendMessageRequest`.

use std::collections::BTreeSet;

use data_encoding::HEXLOWER;
use journey_customer::messaging::{Address, AttachmentInfo, Envelope, NamedRecipient};
use journey_delivery::{Attachment, EmailExtras, check_email_address};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{Fingerprint, WorkspaceId};
use ring::digest::{SHA256, digest};

use super::status::hex;

/// Reads `to`.
pub(super) fn read_recipient(text: &str) -> Result<Option<String>, ServerError> {
    if text.is_empty() {
        return Ok(None);
    }
    if !Address::new(text).is_some_and(|it| it.is_phone()) {
        check_email_address(text).map_err(|reason| {
            let description = format!("{reason}; give one email address or phone number");
            ServerError::invalid("to", description)
        })?;
    }
    Ok(Some(text.trim().to_owned()))
}

/// Reads `cc`, `bcc`, `headers` and `attachments`. An address that is listed twice gets one copy.
pub(super) fn read_envelope(
    node: &Node,
    workspace: &WorkspaceId,
    asked: &wire::SendMessageRequest,
) -> Result<Envelope, ServerError> {
    let attachments = asked.attachments.iter().map(|it| Attachment {
        filename: it.filename.clone(),
        content_type: match it.content_type.as_str() {
            "" => Attachment::media_type_of(&it.filename),
            given => given,
        }
        .to_owned(),
        content_id: it.content_id.clone(),
        content: it.content.clone(),
    });
    let extras = EmailExtras {
        cc: asked.cc.clone(),
        bcc: asked.bcc.clone(),
        headers: asked.headers.clone(),
        attachments: attachments.collect(),
        ..EmailExtras::default()
    };
    extras
        .check()
        .map_err(|(field, reason)| ServerError::invalid(field, reason))?;
    let mut seen = BTreeSet::new();
    let [cc, bcc] = [&extras.cc, &extras.bcc].map(|addresses| {
        let all = addresses
            .iter()
            .filter_map(|it| recipient(node, workspace, it));
        all.filter(|it| seen.insert(it.id)).collect::<Vec<_>>()
    });
    let attachments = extras.attachments.into_iter().map(|it| AttachmentInfo {
        size_bytes: it.content.len() as u64,
        filename: it.filename,
        content_type: it.content_type,
        content_id: it.content_id,
    });
    Ok(Envelope {
        cc,
        bcc,
        headers: extras.headers,
        attachments: attachments.collect(),
        ..Envelope::default()
    })
}

/// Extends the fingerprint of a request by its envelope. A request without one keeps the
/// fingerprint that earlier releases have stored for it.
pub(super) fn extend_hash(
    node: &Node,
    hash: Fingerprint,
    asked: &wire::SendMessageRequest,
) -> Fingerprint {
    let headers = asked
        .headers
        .iter()
        .map(|(name, value)| format!("{name}:{value}\n"));
    let files = asked.attachments.iter().map(|it| {
        let content = HEXLOWER.encode(digest(&SHA256, &it.content).as_ref());
        format!(
            "{}\n{}\n{}\n{content}\n",
            it.filename, it.content_type, it.content_id
        )
    });
    let (cc, bcc) = (asked.cc.join("\n"), asked.bcc.join("\n"));
    let (headers, files): (String, String) = (headers.collect(), files.collect());
    let hash_text = hex(hash);
    let texts = [&hash_text, &asked.to, &cc, &bcc, &headers, &files].map(String::as_str);
    if texts[1..].iter().all(|it| it.is_empty()) {
        hash
    } else {
        Fingerprint::of_texts(node.cluster_key(), &texts)
    }
}

fn recipient(node: &Node, workspace: &WorkspaceId, text: &str) -> Option<NamedRecipient> {
    Some(NamedRecipient {
        address: text.trim().to_owned(),
        id: Address::new(text)?.id(node.cluster_key(), workspace),
        spellings: Vec::new(),
        is_own: false,
    })
}
