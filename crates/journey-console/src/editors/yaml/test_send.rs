//! Sends a previewed message to a test recipient.

use journey_client::Client;
use journey_client::wire::SendTestMessageRequest;
use journey_dry_run::Preview;
use maud::{Html, html};

use crate::shell::fault::Fault;

/// The form's fields for a test message.
#[derive(Debug, Default)]
pub(crate) struct TestSend {
    /// The value of the pressed button.
    pub(crate) variant: String,
    /// The recipient's address.
    pub(crate) to: String,
}

impl TestSend {
    pub(crate) fn recipient_field(to: &str) -> Html {
        html! { p { label { "Test recipient "
            input name="to" value=(to) placeholder="Email address or phone number";
        } } }
    }

    pub(super) fn button(preview: &Preview, action: &str) -> Html {
        html! {
            button name="test" value=(name_of(preview)) formaction=(action) formmethod="post" {
                "Send test"
            }
        }
    }

    /// Returns the confirmation, or the reason why nothing was sent.
    pub(crate) async fn send(
        &self,
        client: &Client,
        previews: &[Preview],
    ) -> Result<String, String> {
        if self.to.trim().is_empty() {
            return Err("Enter a test recipient first.".to_owned());
        }
        let preview = previews.iter().find(|it| name_of(it) == self.variant);
        let preview = preview.ok_or("The content has changed. Check the preview and try again.")?;
        let Some(composed) = &preview.composed else {
            return Err("The message cannot be rendered for this customer.".to_owned());
        };
        let request = SendTestMessageRequest {
            workspace: preview.workspace.to_string(),
            channel: preview.channel.clone(),
            address: self.to.clone(),
            content: preview.content.clone(),
            rendered: composed.clone(),
        };
        let sent = client.send_test_message(request).await;
        let connector = sent
            .map_err(|error| Fault::from(error).text().to_owned())?
            .connector;
        Ok(format!(
            "Test message sent through the connector {connector}."
        ))
    }
}

/// Identifies a variant on a page.
pub(crate) fn name_of(preview: &Preview) -> String {
    let (content, channel) = (&preview.content, &preview.channel);
    format!("{content}:{channel}:{}", preview.position)
}
