//! `journeyctl suppression list`

use std::collections::BTreeMap;
use std::process::ExitCode;

use journey_client::wire;

use super::calls::Calls;
use super::{channel_name, reason_name};
use crate::output::{Output, instant};

pub(super) async fn run(
    calls: &Calls,
    lookup: Option<String>,
    filter: &wire::SuppressionFilter,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let is_lookup = lookup.is_some();
    let mut entries: Vec<wire::AddressEntry> = Vec::new();
    calls
        .list(lookup, filter, |page| entries.extend(page))
        .await?;
    entries.sort_by(|one, other| one.address.cmp(&other.address));
    output.print_with(&BTreeMap::from([("entries", &entries)]), || {
        let rows: Vec<Vec<String>> = entries.iter().flat_map(rows_of).collect();
        if rows.is_empty() {
            output.text("No suppressions found.")?;
        } else {
            output.table(&["address", "channel", "reason", "since", "id"], rows)?;
        }
        if is_lookup {
            let customers = entries.first().map(|it| it.customer_ids.join(", "));
            let customers = customers.filter(|it| !it.is_empty());
            let customers = customers.as_deref().unwrap_or("none");
            output.text(&format!("\nCustomers with this address: {customers}"))?;
        }
        Ok(())
    })?;
    Ok(ExitCode::SUCCESS)
}

fn rows_of(entry: &wire::AddressEntry) -> impl Iterator<Item = Vec<String>> {
    let address = match entry.address.as_str() {
        "" => "(hashed)",
        address => address,
    };
    entry.suppressions.iter().map(move |suppression| {
        vec![
            address.to_owned(),
            channel_name(suppression).to_owned(),
            reason_name(suppression),
            instant(suppression.since.as_ref()),
            entry.address_id.clone(),
        ]
    })
}
