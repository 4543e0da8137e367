//! `journeyctl customer explain`: why a customer is in a journey or not, what was sent, what comes
//! next.

use journey_client::{Client, wire};
use journey_types::terminal_line;

use crate::output::{Output, instant};

pub(super) async fn run(
    client: &Client,
    workspace: &str,
    customer: String,
    journey: Option<String>,
    output: Output,
) -> anyhow::Result<()> {
    let request = wire::ExplainCustomerRequest {
        workspace: workspace.to_owned(),
        customer_id: customer.clone(),
        read: None,
        journey: journey.unwrap_or_default(),
    };
    let answer = client.explain_customer(request).await?;
    output.print_with(&answer, || print(&answer, &customer, output))
}

fn print(
    answer: &wire::ExplainCustomerResponse,
    customer: &str,
    output: Output,
) -> anyhow::Result<()> {
    if let Some(status) = answer.global_holdout.as_ref().filter(|it| it.held_out) {
        output.text(&status.text)?;
    }
    if answer.journeys.is_empty() && answer.contacts.is_empty() {
        return output.text(&format!(
            "no journey activity for {customer}; add `--journey JOURNEY` to see why the customer \
             did not enter"
        ));
    }
    for journey in &answer.journeys {
        let title = match journey.title.as_str() {
            "" => String::new(),
            title => format!(" ({title})"),
        };
        let state = journey.state.replace('_', " ");
        output.text(&format!("{}{title}: {state}", journey.journey))?;
        for sentence in &journey.sentences {
            output.text(&format!("  {}", terminal_line(sentence)))?;
        }
    }
    if !answer.contacts.is_empty() {
        output.text("contacts by other tools:")?;
    }
    for sentence in &answer.contacts {
        output.text(&format!("  {}", terminal_line(sentence)))?;
    }
    let since = instant(answer.complete_since.as_ref());
    output.text(&format!("Covers all activity since {since}."))
}
