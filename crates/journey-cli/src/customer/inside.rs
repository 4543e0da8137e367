//! `journeyctl customer list`: who is inside a journey, and what each waits for.

use journey_client::{Client, wire};
use serde_json::json;

use super::waits_for;
use crate::output::{Output, instant};

/// Customers of one page.
const PAGE_SIZE: usize = 500;

/// Whom the list is about.
#[derive(Debug)]
pub(super) struct Inside {
    pub(super) journey: String,
    /// Empty: at any step.
    pub(super) step: String,
    /// How many are shown at most.
    pub(super) limit: usize,
}

pub(super) async fn run(
    client: &Client,
    workspace: &str,
    inside: Inside,
    output: Output,
) -> anyhow::Result<()> {
    let mut customers: Vec<wire::Customer> = Vec::new();
    let mut page_token = String::new();
    // One more than is shown tells whether there are more.
    let n_max = inside.limit + 1;
    loop {
        let n_left = n_max - customers.len();
        let request = wire::ListCustomersRequest {
            workspace: workspace.to_owned(),
            page_size: u32::try_from(n_left.min(PAGE_SIZE))?,
            page_token,
            journey: inside.journey.clone(),
            step: inside.step.clone(),
            ..Default::default()
        };
        let page = client.list_customers(request).await?;
        customers.extend(page.customers);
        page_token = page.next_page_token;
        if page_token.is_empty() || customers.len() >= n_max {
            break;
        }
    }
    let has_more = customers.len() > inside.limit;
    customers.truncate(inside.limit);
    if output.is_json() {
        return output.json(&json!({ "customers": customers, "has_more": has_more }));
    }
    if customers.is_empty() {
        return output.text("no customers are in the journey");
    }
    let rows = customers.iter().flat_map(rows).collect();
    output.table(
        &["customer", "instance", "step", "since", "waiting for"],
        rows,
    )?;
    if has_more {
        let n = customers.len();
        output.text(&format!(
            "showing the first {n}; raise --limit to show more"
        ))?;
    }
    Ok(())
}

/// A line for each of a customer's instances there.
fn rows(customer: &wire::Customer) -> impl Iterator<Item = Vec<String>> {
    customer.inside.iter().map(|instance| {
        vec![
            customer.customer_id.clone(),
            instance.number.to_string(),
            instance.step.clone(),
            instant(instance.step_entered_at.as_ref()),
            waits_for(instance).to_owned(),
        ]
    })
}
