//! `journeyctl customer find`: a lookup by address or identifier, or a scan by name or condition.

use std::process::ExitCode;

use journey_client::{Client, Pages, read_map, wire};
use journey_model::Normaliser;
use serde_json::json;

use crate::output::{Output, instant, remark};

pub(super) enum Query {
    Lookup(wire::FindCustomersRequest),
    Scan(wire::SearchCustomersRequest),
}

impl Query {
    pub(super) fn of(
        workspace: &str,
        query: Option<String>,
        name: Option<String>,
        condition: Option<String>,
    ) -> Self {
        let workspace = workspace.to_owned();
        match query {
            Some(query) => Self::Lookup(wire::FindCustomersRequest { workspace, query }),
            None => Self::Scan(wire::SearchCustomersRequest {
                workspace,
                name: name.unwrap_or_default(),
                condition: condition.unwrap_or_default(),
                ..Default::default()
            }),
        }
    }
}

pub(super) async fn run(
    client: &Client,
    query: Query,
    limit: usize,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let (mut customers, is_truncated, hint) = match query {
        Query::Lookup(request) => {
            let found = client.find_customers(request).await?;
            let hint = if found.index_behind {
                "; new addresses are still being indexed, so retry later or use --name"
            } else {
                "; to search names and parts of addresses, use --name"
            };
            (found.customers, found.truncated, hint.to_owned())
        }
        Query::Scan(request) => {
            let pages = Pages::new(request, |it| client.search_customers(it));
            let found = pages.until(|it| it.customers.len() > limit).await?;
            let error = Some(found.condition_error).filter(|it| !it.is_empty());
            let hint = error.map(|it| format!("; the condition failed for some customers: {it}"));
            (found.customers, false, hint.unwrap_or_default())
        }
    };
    let has_more = is_truncated || customers.len() > limit;
    customers.truncate(limit);
    let json = json!({ "customers": customers, "has_more": has_more });
    output.print_with(&json, || {
        if customers.is_empty() {
            return Ok(());
        }
        let rows: anyhow::Result<_> = customers.iter().map(row).collect();
        output.table(&["customer", "name", "email", "phone", "updated"], rows?)?;
        if has_more {
            let advice = if is_truncated {
                "use --name"
            } else {
                "raise --limit"
            };
            output.text(&format!(
                "showing the first {}; {advice} to show more",
                customers.len()
            ))?;
        }
        Ok(())
    })?;
    if customers.is_empty() {
        remark(format_args!("journeyctl: no customer matches{hint}"));
        return Ok(ExitCode::FAILURE);
    }
    Ok(ExitCode::SUCCESS)
}

fn row(customer: &wire::Customer) -> anyhow::Result<Vec<String>> {
    let traits = read_map(customer.traits.clone(), &customer.traits_json)?;
    let text = |name: &str| traits.get(name).and_then(Normaliser::text_of);
    let contact = [
        Normaliser::display_name(&traits),
        text("email"),
        text("phone"),
    ];
    let contact = contact.map(|it| it.unwrap_or_default().replace(char::is_control, " "));
    let id = [customer.customer_id.clone()].into_iter();
    Ok(id
        .chain(contact)
        .chain([instant(customer.updated_at.as_ref())])
        .collect())
}
