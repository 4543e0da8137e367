//! `MessageService`. Test messages and the development inbox are local to the node that is called.

mod inbox;

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_node::connectors::{Delivery, test_delivery};
use journey_node::convert::workspace_id;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::message_service_server::MessageService;
use journey_types::http_request::{METHOD, METHODS};
use journey_types::{Channel, ContentId, InvalidId};
use tonic::{Request, Response, Status};

pub use self::inbox::Inbox;
use crate::access::caller_of;
use crate::audiences::may_see_personal_data;
use crate::audit::audit;
use crate::audit::subjects::Audited;
use crate::suppressions::admit_test_recipient;
use crate::transactional;

/// Marks the subject, so that nobody takes a test for a real message.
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
        audit(node, "SendTestMessage", &request).await?;
        admit_test_recipient(node, &workspace, &channel, &asked.address).await?;

        let mut rendered = asked.rendered.clone();
        if let Some(subject) = rendered.get_mut("subject") {
            subject.insert_str(0, TEST_PREFIX);
        }
        let delivery = Delivery {
            content: Some(asked.content.clone()),
            rendered,
            ..test_delivery(&workspace, &channel, asked.address.trim(), node.now())
        };
        let sent = node.send_test(&workspace, &channel, &delivery).await;
        let connector = sent.map_err(|error| ServerError::Precondition {
            reason: error.to_string(),
        })?;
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
    let needed = match needs_approval {
        true => "admin, because publishes need approval",
        false => "author or admin",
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

impl Audited for wire::SendTestMessageRequest {
    /// The audit chain cannot be erased, so it records no address.
    fn subject(&self) -> Option<String> {
        let workspace = match self.workspace.as_str() {
            "" => "default",
            named => named,
        };
        let (content, channel) = (&self.content, &self.channel);
        let method = self.rendered.get(METHOD);
        let method = method.filter(|it| METHODS.contains(&it.as_str()));
        let request = method.map_or_else(String::new, |it| format!(", as a {it} request"));
        Some(format!(
            "content {content} on {channel} in workspace {workspace}{request}"
        ))
    }
}
