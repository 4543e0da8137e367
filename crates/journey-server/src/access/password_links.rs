//! Creates and emails the links with which users set their password.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use journey_node::access::token::Purpose;
use journey_node::access::user::User;
use journey_node::connectors::{ConfiguredConnector, DEV_INBOX, test_delivery};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_proto::v1 as wire;
use journey_types::{Channel, TimeSpan, WorkspaceId};
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};
use tonic::codegen::http::Uri;

use crate::limits::CONSOLE_ORIGIN_SIZE_BYTES_MAX;

/// The console's page for a new password.
const PATH: &str = "/console/password";
/// How long the result of a provider check is reused, since anybody can request a reset.
const CHECK_LIFETIME: Duration = Duration::from_secs(30);
/// A provider that responds more slowly counts as broken, because a user waits for the result.
const CHECK_TIMEOUT: Duration = Duration::from_secs(8);

/// Checks the scheme and host of a console. Returns `None` for empty text.
pub(super) fn checked_origin(text: &str) -> Result<Option<String>, ServerError> {
    let text = text.trim_end_matches('/');
    let uri = text.parse::<Uri>().unwrap_or_default();
    let parts = uri.scheme_str().zip(uri.authority());
    let is_origin = parts.is_some_and(|(scheme, host)| {
        matches!(scheme, "http" | "https") && text == format!("{scheme}://{host}")
    });
    if text.is_empty() || (is_origin && text.len() <= CONSOLE_ORIGIN_SIZE_BYTES_MAX) {
        return Ok(Some(text.to_owned()).filter(|it| !it.is_empty()));
    }
    let reason = "must be a scheme and a host, such as https://journeys.example.com";
    Err(ServerError::invalid("console_origin", reason))
}

pub(super) async fn create(
    node: &Node,
    user: &User,
    lifetime: TimeSpan,
) -> Result<wire::PasswordLink, ServerError> {
    let tokens = node.access().tokens();
    let token = tokens.issue(user, Purpose::PasswordLink, node.now(), lifetime);
    let token = token.await?;
    Ok(wire::PasswordLink {
        user: Some(user.to_wire()),
        url: format!("{}{PATH}?token={token}", user.console_origin),
        token,
        email_error: String::new(),
    })
}

/// The connector and the channel for emails to users, or why there are none.
fn route(node: &Node) -> Result<(String, Channel), String> {
    if RestoreHold::of(&node.metadata().current()).is_some() {
        return Err("the cluster is held after a restore".to_owned());
    }
    let channel = Channel::new("email").map_err(|error| error.to_string())?;
    let found = node.test_connector_of(&WorkspaceId::default_workspace(), &channel);
    // Other users can read the development inbox.
    let name = found.ok().map(|it| it.0).filter(|it| it != DEV_INBOX);
    let name = name.ok_or("no email provider is set up")?;
    Ok((name, channel))
}

/// Checks the email provider without sending. The result of a send must not be reported instead,
/// because it would reveal that the recipient is a user.
#[derive(Debug, Default)]
pub(super) struct ProviderCheck(Arc<Mutex<Option<CheckResult>>>);

#[derive(Debug)]
struct CheckResult {
    /// A change of the settings replaces the connector.
    connector: Weak<ConfiguredConnector>,
    expires_at: Instant,
    can_send: bool,
}

impl ProviderCheck {
    pub(super) async fn can_send(&self, node: &Arc<Node>) -> bool {
        let connector = route(node).map(|(name, _)| node.connectors().get(&*name).cloned());
        let Ok(Some(connector)) = connector else {
            return false;
        };
        let mut latest = Arc::clone(&self.0).lock_owned().await;
        let is_current = |it: &&CheckResult| {
            it.connector.as_ptr() == Arc::as_ptr(&connector) && Instant::now() < it.expires_at
        };
        if let Some(result) = latest.as_ref().filter(is_current) {
            return result.can_send;
        }
        let node = Arc::clone(node);
        // The result is also stored if the caller disconnects, so that the checks stay rare.
        let check = tokio::spawn(async move {
            let check = Box::pin(node.is_connector_reachable(&connector));
            let can_send = timeout(CHECK_TIMEOUT, check).await.unwrap_or(false);
            *latest = Some(CheckResult {
                connector: Arc::downgrade(&connector),
                expires_at: Instant::now() + CHECK_LIFETIME,
                can_send,
            });
            can_send
        });
        check.await.unwrap_or(false)
    }
}

/// Makes one attempt to send an email, and returns the reason of a failure.
pub(super) async fn send(node: &Node, to: &str, subject: &str, body: String) -> Result<(), String> {
    let (connector, channel) = route(node)?;
    let channel = node.catalog().policies.resolve(&channel);
    let mut delivery = test_delivery(&WorkspaceId::default_workspace(), channel, to, node.now());
    "user-account".clone_into(&mut delivery.journey);
    delivery.rendered = BTreeMap::from([
        ("subject".to_owned(), subject.to_owned()),
        ("body".to_owned(), body),
    ]);
    Box::pin(node.send_once(&connector, &delivery)).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_has_only_a_web_scheme_and_a_host() {
        let checked = |text| checked_origin(text).ok();
        assert_eq!(checked(""), Some(None));
        let origin = "http://[::1]:7702";
        assert_eq!(checked("http://[::1]:7702/"), Some(Some(origin.to_owned())));
        for text in [
            "a.example",
            "ftp://a",
            "https://a/b",
            "https://a?b",
            "https://a#b",
            "https://a b",
        ] {
            assert_eq!(checked(text), None, "{text}");
        }
    }
}
