//! `MessageService`. Test messages and the development inbox are local to the node that is called.

mod inbox;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_delivery::Delivery;
use journey_node::connectors::{TestSendError, test_delivery};
use journey_node::convert::workspace_id;
use journey_node::error::ServerError;
use journey_node::images;
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::message_service_server::MessageService;
use journey_types::http_request::{METHOD, METHODS};
use journey_types::{Channel, ChannelKind, ContentId, InvalidId, WorkspaceId};
use tonic::{Request, Response, Status};

pub use self::inbox::Inbox;
use crate::access::caller_of;
use crate::audiences::may_see_personal_data;
use crate::audit::audit_with;
use crate::suppressions::{admit_test_recipient, test_recipient_label};
use crate::transactional;

/// Marks a test message, so that nobody takes a test for a real message.
const TEST_PREFIX: &str = "[Test] ";

/// Implements `MessageService`.
pub(crate) struct MessageApi {
    pub(crate) node: Arc<Node>,
    pub(crate) inbox: Option<Arc<Inbox>>,
}

type Answer<T> = Result<Response<T>, Status>;

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl MessageService for MessageApi {
    async fn send_message(
        &self,
        request: Request<wire::SendMessageRequest>,
    ) -> Answer<wire::SendMessageResponse> {
        let scope = RequestScope::of(request.metadata())?;
        let mut sent = transactional::send(&self.node, scope, request.get_ref()).await?;
        sent.warnings = crate::message_links::of_send(&self.node, request.get_ref(), &sent.channel);
        if !may_see_personal_data(&request) {
            transactional::redact(&sent.reason, &mut sent.detail);
        }
        Ok(Response::new(sent))
    }

    async fn get_message_status(
        &self,
        request: Request<wire::GetMessageStatusRequest>,
    ) -> Answer<wire::GetMessageStatusResponse> {
        let scope = RequestScope::of(request.metadata())?;
        let mut found = transactional::status(&self.node, &scope, request.get_ref()).await?;
        if !may_see_personal_data(&request) {
            transactional::redact(&found.reason, &mut found.detail);
            for attempt in &mut found.attempts {
                transactional::redact(&attempt.reason, &mut attempt.detail);
            }
        }
        Ok(Response::new(found))
    }

    async fn send_test_message(
        &self,
        request: Request<wire::SendTestMessageRequest>,
    ) -> Answer<wire::SendTestMessageResponse> {
        let (node, asked) = (&self.node, request.get_ref());
        let workspace = workspace_id(&asked.workspace)
            .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
        let scope = RequestScope::of(request.metadata())?;
        scope.workspaces.admit(&workspace)?;
        let channel = validate(asked)?;
        if asked.rendered.contains_key(METHOD) {
            admit_http_request(node, &caller_of(&request).roles)?;
        }
        if let Some(hold) = RestoreHold::of(&node.metadata().current()) {
            return Err(hold.rejection("send a test message").into());
        }
        let failed = |error: TestSendError| ServerError::Precondition {
            reason: error.to_string(),
        };
        // A call above the limit is not audited, so that tests cannot flush the audit log.
        node.test_connector_of(&workspace, &channel)
            .map_err(failed)?;
        node.test_rate.admit(&workspace, node.now())?;
        let recipient = test_recipient_label(node, &workspace, &asked.address).await?;
        let subject = audit_subject(&workspace, asked, &recipient);
        audit_with(node, &request, Some(subject)).await?;
        admit_test_recipient(node, &workspace, &channel, &asked.address).await?;

        let resolved = node.catalog().within(&workspace).policies.resolve(&channel);
        let mut rendered = asked.rendered.clone();
        images::update_urls(node, &mut rendered);
        let delivery = Delivery {
            content: Some(asked.content.clone()),
            rendered: marked_as_test(rendered, resolved.kind),
            ..test_delivery(&workspace, resolved, asked.address.trim(), node.now())
        };
        let sent = node.send_test(&workspace, &channel, &delivery).await;
        let connector = sent.map_err(failed)?;
        Ok(Response::new(wire::SendTestMessageResponse { connector }))
    }

    async fn list_inbox_emails(
        &self,
        request: Request<wire::ListInboxEmailsRequest>,
    ) -> Answer<wire::ListInboxEmailsResponse> {
        let inbox = self.inbox.as_ref();
        let listed = inbox.map(|inbox| inbox.list(&request.get_ref().search));
        Ok(Response::new(listed.unwrap_or_default()))
    }

    async fn get_inbox_email(
        &self,
        request: Request<wire::GetInboxEmailRequest>,
    ) -> Answer<wire::GetInboxEmailResponse> {
        let id = request.get_ref().id;
        let found = match &self.inbox {
            Some(inbox) => inbox.read(&self.node, id).await?,
            None => None,
        };
        let found = found.ok_or_else(|| ServerError::NotFound {
            kind: "email",
            name: id.to_string(),
            hint: "a development inbox keeps only recent emails, and none of erased customers",
        })?;
        Ok(Response::new(found))
    }
}

/// A test request can call any path with the connector's credentials, so the caller must be able to
/// publish that request alone.
fn admit_http_request(node: &Node, roles: &BTreeSet<wire::Role>) -> Result<(), ServerError> {
    let needs_approval = node.access().wants_approval();
    let may_publish = roles.contains(&wire::Role::Author) && !needs_approval;
    if may_publish || roles.contains(&wire::Role::Admin) {
        return Ok(());
    }
    let needed = if needs_approval {
        "admin, because publishes need approval"
    } else {
        "author or admin"
    };
    let reason = format!("a test message with an HTTP request needs the role {needed}");
    Err(ServerError::Forbidden { reason })
}

/// Checks a test message and returns its channel.
fn validate(request: &wire::SendTestMessageRequest) -> Result<Channel, ServerError> {
    let invalid = |field, error: InvalidId| ServerError::invalid(field, error.to_string());
    ContentId::new(&request.content).map_err(|error| invalid("content", error))?;
    if request.address.trim().is_empty() {
        let description = "is empty; give the recipient, such as ann@example.org";
        return Err(ServerError::invalid("address", description));
    }
    if request.rendered.is_empty() {
        let description = "is empty; give the message's fields, such as `subject` and `body`";
        return Err(ServerError::invalid("rendered", description));
    }
    Channel::new(&request.channel).map_err(|error| invalid("channel", error))
}

/// Marks the text that the recipient sees first. An email without a subject gets one.
fn marked_as_test(
    mut fields: BTreeMap<String, String>,
    kind: ChannelKind,
) -> BTreeMap<String, String> {
    let is_set = |name: &&str| fields.get(*name).is_some_and(|it| !it.trim().is_empty());
    let mut marked: Vec<&str> = ["subject", "title"].into_iter().filter(is_set).collect();
    if matches!(kind, ChannelKind::Sms | ChannelKind::WhatsApp) || marked.is_empty() {
        if kind == ChannelKind::Email {
            marked.push("subject");
        } else {
            marked.extend(Some("body").filter(is_set));
        }
    }
    for name in marked {
        let text = fields.entry(name.to_owned()).or_default();
        text.insert_str(0, TEST_PREFIX);
    }
    fields
}

fn audit_subject(
    workspace: &WorkspaceId,
    test: &wire::SendTestMessageRequest,
    recipient: &str,
) -> String {
    let (content, channel) = (&test.content, &test.channel);
    let method = test.rendered.get(METHOD);
    let method = method.filter(|it| METHODS.contains(&it.as_str()));
    let request = method.map_or_else(String::new, |it| format!(", as a {it} request"));
    format!("content {content} on {channel} in workspace {workspace}{request}, to {recipient}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_message_is_marked_on_every_kind_of_channel() {
        for (kind, names, expected) in [
            (ChannelKind::Email, &["subject", "body"][..], "subject"),
            (ChannelKind::Email, &["title", "body"], "title"),
            (ChannelKind::Email, &["body"], "subject"),
            (ChannelKind::Sms, &["body"], "body"),
            (ChannelKind::WhatsApp, &["title", "body"], "body title"),
            (ChannelKind::Push, &["title", "body"], "title"),
            (ChannelKind::Other, &["body"], "body"),
        ] {
            let fields = names.iter().map(|it| ((*it).to_owned(), "Hi".to_owned()));
            let mut fields = marked_as_test(fields.collect(), kind);
            fields.retain(|_, text| text.starts_with("[Test]"));
            let marked: Vec<String> = fields.into_keys().collect();
            assert_eq!(marked.join(" "), expected, "{kind:?} {names:?}");
        }
    }
}
