//! `journeyctl customer list`: who is inside a journey, and what each waits for.

use journey_client::{Client, Pages, wire};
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
    // One more than is shown tells whether there are more.
    let request = wire::ListCustomersRequest {
        workspace: workspace.to_owned(),
        page_size: u32::try_from(PAGE_SIZE.min(inside.limit + 1))?,
        journey: inside.journey,
        step: inside.step,
        ..Default::default()
    };
    let pages = Pages::new(request, |it| client.list_customers(it));
    let found = pages.until(|it| it.customers.len() > inside.limit).await?;
    let mut customers = found.customers;
    let has_more = customers.len() > inside.limit;
    customers.truncate(inside.limit);
    let json = json!({ "customers": customers, "has_more": has_more });
    let headings = ["customer", "instance", "step", "since", "waiting for"];
    let rows = customers.iter().flat_map(rows);
    output.print_list(&json, &headings, rows, "no customers are in the journey")?;
    if has_more {
        let n = customers.len();
        output.note(&format!(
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
