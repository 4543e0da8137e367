//! `journeyctl customer find`: a lookup by address or identifier, or a scan by name or condition.

use std::process::ExitCode;

use journey_client::{Client, read_map, wire};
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
            let hint = match found.index_behind {
                true => "; new addresses are still being indexed, so retry later or use --name",
                false => "; to search names and parts of addresses, use --name",
            };
            (found.customers, found.truncated, hint.to_owned())
        }
        Query::Scan(request) => {
            let (customers, error) = scan(client, request, limit).await?;
            let hint = error.map(|it| format!("; the condition failed for some customers: {it}"));
            (customers, false, hint.unwrap_or_default())
        }
    };
    let has_more = is_truncated || customers.len() > limit;
    customers.truncate(limit);
    if output.is_json() {
        output.json(&json!({ "customers": customers, "has_more": has_more }))?;
    } else if !customers.is_empty() {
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
    }
    if customers.is_empty() {
        remark(format_args!("journeyctl: no customer matches{hint}"));
        return Ok(ExitCode::FAILURE);
    }
    Ok(ExitCode::SUCCESS)
}

/// Scans until more than `limit` customers match. Also returns the first error of the condition.
async fn scan(
    client: &Client,
    mut request: wire::SearchCustomersRequest,
    limit: usize,
) -> anyhow::Result<(Vec<wire::Customer>, Option<String>)> {
    let (mut customers, mut error) = (Vec::new(), None);
    loop {
        let page = client.search_customers(request.clone()).await?;
        customers.extend(page.customers);
        error = error.or(Some(page.condition_error).filter(|it| !it.is_empty()));
        if page.next_page_token.is_empty() || customers.len() > limit {
            return Ok((customers, error));
        }
        request.page_token = page.next_page_token;
    }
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
