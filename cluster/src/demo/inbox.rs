//! Lets the shop's customers read the emails in the development inbox, so that receipts, opens,
//! clicks and conversions continue after the history.

use std::time::Duration;

use journey_client::{Client, ClientError, wire};
use journey_node::clock::SystemClock;
use journey_partition::Clock as _;
use journey_types::EffectId;
use parking_lot::Mutex;

use super::shop::{Message, Shop};

/// Interval between polls. Each reads the newest 50 emails at most, which bounds the cost at a high
/// `--rate`.
const POLL_INTERVAL: Duration = Duration::from_secs(3);
const TOKEN_HEADER: &str = "X-Journeyd-Message-Token";

/// Passes each new email to the shop. If emails go elsewhere, the list stays empty.
pub(super) async fn read(client: &Client, shop: &Mutex<Shop>) -> Result<(), ClientError> {
    let mut last_id = 0;
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let listed = client.list_inbox_emails(wire::ListInboxEmailsRequest::default());
        for email in listed.await?.emails.iter().rev() {
            if email.id > last_id {
                last_id = email.id;
                // The email may have been evicted, or its customer erased.
                if let Err(error) = read_one(client, email.id, shop).await {
                    tracing::debug!(%error, "the demo skipped an email");
                }
            }
        }
    }
}

async fn read_one(client: &Client, id: u64, shop: &Mutex<Shop>) -> anyhow::Result<()> {
    let found = client.get_inbox_email(wire::GetInboxEmailRequest { id });
    let mut headers = found.await?.email.unwrap_or_default().headers.into_iter();
    let Some(header) = headers.find(|it| it.name.eq_ignore_ascii_case(TOKEN_HEADER)) else {
        return Ok(());
    };
    let message_token = header.value;
    let sent = client.resolve_message_token(wire::ResolveMessageTokenRequest { message_token });
    let sent = sent.await?;
    let effect = sent.effect_id.parse::<EffectId>()?.sequence.to_string();
    let request = wire::ListMessagesRequest {
        workspace: sent.workspace,
        customer_id: sent.customer_id.clone(),
        ..Default::default()
    };
    let listed = client.list_messages(request).await?.messages;
    if let Some(listed) = listed.iter().find(|it| it.effect == effect) {
        let message = Message {
            customer: &sent.customer_id,
            effect_id: &sent.effect_id,
            content: &listed.content,
            channel: &listed.channel,
        };
        let mut shop = shop.lock();
        shop.confirm_delivery(&message, SystemClock.now());
        shop.receive(&message, SystemClock.now());
    }
    Ok(())
}
