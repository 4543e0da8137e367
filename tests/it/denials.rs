//! Asks whether a customer may be contacted, for the tests of opt-outs.

use journey_client::wire::contact_decision::Reason;
use journey_client::{Client, wire};

pub(crate) const POLICY: &str = "
policy: house
purposes: { marketing: { default: granted } }
channels: { email: { address: customer.traits.email }, push: { address: customer.traits.token } }
";

/// The first rule that denies a message.
pub(crate) async fn denial(
    client: &Client,
    customer: &str,
    channel: &str,
    purpose: &str,
) -> anyhow::Result<Reason> {
    let request = wire::CheckContactRequest {
        customer_id: customer.to_owned(),
        channels: vec![channel.to_owned()],
        purpose: purpose.to_owned(),
        ..Default::default()
    };
    let decision = client.check_contact(request).await?.decision;
    Ok(decision.unwrap_or_default().reason())
}
