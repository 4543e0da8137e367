//! `journeyctl customer join-addresses`: joins existing `email:` profiles to their customers.

use std::process::ExitCode;

use journey_client::{Client, wire};
use journey_types::IdentifierKind;

use super::each_customer;
use crate::output::{Output, counted};

/// Profiles in one call, which is the API's limit.
const PROFILES_AT_ONCE: usize = 1_000;

pub(super) async fn run(
    client: &Client,
    workspace: &str,
    apply: bool,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let mut profiles = Vec::new();
    each_customer(client, workspace, String::new(), |customer| {
        let id = customer.customer_id;
        profiles.extend(id.starts_with(IdentifierKind::Email.prefix()).then_some(id));
        Ok(())
    })
    .await?;
    profiles.sort_unstable();
    let mut all = wire::JoinByAddressResponse::default();
    for ids in profiles.chunks(PROFILES_AT_ONCE) {
        let request = wire::JoinByAddressRequest {
            workspace: workspace.to_owned(),
            customer_ids: ids.to_vec(),
            apply,
        };
        all.joins
            .extend(client.join_by_address(request).await?.joins);
    }
    let pairs = all.joins.iter();
    let pairs = pairs.map(|join| format!("{} joins {}\n", join.profile_id, join.customer_id));
    let count = counted(all.joins.len(), "profile");
    let summary = if all.joins.is_empty() {
        "no email: profile has the address of another customer".to_owned()
    } else if apply {
        format!("joining {count} in the background")
    } else {
        format!("this is a preview; pass --apply to join {count}")
    };
    output.print(&all, pairs.chain([summary]).collect::<String>())?;
    Ok(ExitCode::SUCCESS)
}
