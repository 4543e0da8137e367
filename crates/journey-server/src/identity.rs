//! Merges, splits, erasures and exports. Any node can coordinate a call: it sends commands to the
//! customers' partition leaders and polls until they are applied.

mod by_address;
mod deletion;
mod erasures;
mod export;
mod import;
mod privacy_page;

use std::sync::Arc;

use journey_customer::kernel::{CustomerState, RelayBody};
use journey_node::convert::requested_customer;
use journey_node::error::ServerError;
use journey_node::identity::relay::until;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::identity_service_server::IdentityService;
use journey_types::CustomerKey;
use tonic::{Request, Response, Status};

pub(crate) use self::by_address::join_if_new;
pub use self::deletion::erase_customer;
pub(crate) use self::privacy_page::PrivacyPageApi;
use crate::access::caller_of;
use crate::audit::audit;

pub(crate) struct IdentityApi(pub(crate) Arc<Node>);

type Answer<T> = Result<Response<T>, Status>;

impl IdentityApi {
    /// The requested customer's key, if the caller is authorized for it.
    fn admit<M>(
        request: &Request<M>,
        workspace: &str,
        id: &str,
    ) -> Result<CustomerKey, ServerError> {
        let key = requested_customer(workspace, id)?;
        RequestScope::of(request.metadata())?
            .workspaces
            .admit(&key.workspace)?;
        Ok(key)
    }

    async fn audited(
        &self,
        request: &Request<wire::IdentifierRequest>,
    ) -> Result<CustomerKey, ServerError> {
        let key = Self::admit(
            request,
            &request.get_ref().workspace,
            &request.get_ref().customer_id,
        )?;
        audit(&self.0, request).await?;
        Ok(key)
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl IdentityService for IdentityApi {
    async fn merge(&self, request: Request<wire::MergeRequest>) -> Answer<wire::Person> {
        let asked = request.get_ref();
        let one = Self::admit(&request, &asked.workspace, &asked.customer_id)?;
        let other = asked
            .other_id
            .parse()
            .map_err(|error| ServerError::invalid("other_id", format!("{error}")))?;
        audit(&self.0, &request).await?;
        merge(&self.0, &one, &one.beside(&other))
            .await
            .map(Response::new)
    }

    async fn join_by_address(
        &self,
        request: Request<wire::JoinByAddressRequest>,
    ) -> Answer<wire::JoinByAddressResponse> {
        Self::admit(&request, &request.get_ref().workspace, "anybody")?;
        audit(&self.0, &request).await?;
        by_address::join(&self.0, request.get_ref())
            .await
            .map(Response::new)
    }

    async fn split(&self, request: Request<wire::IdentifierRequest>) -> Answer<wire::Person> {
        let (node, key) = (&self.0, self.audited(&request).await?);
        let person = node.person(&key).await?.state;
        node.ask(&key, by_address::split_request(&person, &key.customer))
            .await?;
        let split = until("the split", || async {
            let state = node.identifier(&key).await?.state;
            Ok(state
                .identity
                .link
                .as_ref()
                .is_none_or(|it| !it.is_leaving)
                .then(|| person_to_wire(&state)))
        });
        split.await.map(Response::new)
    }

    async fn erase(&self, request: Request<wire::IdentifierRequest>) -> Answer<wire::Person> {
        let key = self.audited(&request).await?;
        erasures::erase(&self.0, &key).await.map(Response::new)
    }

    async fn readmit(&self, request: Request<wire::IdentifierRequest>) -> Answer<wire::Person> {
        let key = self.audited(&request).await?;
        self.0.identifier(&key).await?;
        self.0.ask(&key, RelayBody::Readmit).await?;
        Ok(Response::new(person_to_wire(
            &self.0.person(&key).await?.state,
        )))
    }

    async fn get_erasures(
        &self,
        request: Request<wire::GetErasuresRequest>,
    ) -> Answer<wire::GetErasuresResponse> {
        let is_forwarded = RequestScope::of(request.metadata())?.is_forwarded;
        erasures::status(&self.0, is_forwarded, &request.get_ref().backups)
            .await
            .map(Response::new)
    }

    async fn export(
        &self,
        request: Request<wire::IdentifierRequest>,
    ) -> Answer<wire::PortableExport> {
        let key = self.audited(&request).await?;
        export::export(&self.0, &self.0.person(&key).await?)
            .await
            .map(Response::new)
    }

    async fn import(&self, request: Request<wire::ImportRequest>) -> Answer<wire::Person> {
        let asked = request.get_ref();
        let workspace = Self::admit(&request, &asked.workspace, "anybody")?.workspace;
        audit(&self.0, &request).await?;
        let key = import::import(&self.0, workspace, asked).await?;
        Ok(Response::new(person_to_wire(
            &self.0.person(&key).await?.state,
        )))
    }

    async fn create_link(
        &self,
        request: Request<wire::CreateLinkRequest>,
    ) -> Answer<wire::CreateLinkResponse> {
        let asked = request.get_ref();
        let key = Self::admit(&request, &asked.workspace, &asked.customer_id)?;
        audit(&self.0, &request).await?;
        privacy_page::create_link(&self.0, &key, asked, &caller_of(&request).name)
            .await
            .map(Response::new)
    }
}

async fn merge(
    node: &Node,
    one: &CustomerKey,
    other: &CustomerKey,
) -> Result<wire::Person, Status> {
    let (mut weaker, mut stronger) = (
        node.person(one).await?.state,
        node.person(other).await?.state,
    );
    if stronger.key.customer.is_weaker_than(&weaker.key.customer) {
        std::mem::swap(&mut weaker, &mut stronger);
    }
    let member = &weaker.key.customer;
    node.ask(
        &stronger.key,
        RelayBody::merge(&stronger.key.customer, member),
    )
    .await?;
    until("the merge", || async {
        let person = node.person(&stronger.key).await?.state;
        if person.key.customer == *member || person.identifiers().any(|it| it == member) {
            return Ok(Some(person_to_wire(&person)));
        }
        let is_awaited = person.identity.merges.awaited.contains_key(member);
        let since = person
            .timeline_items(&[])
            .into_iter()
            .filter(|it| it.sequence > stronger.last_sequence);
        match since
            .rev()
            .find(|it| !is_awaited && it.kind == "identity" && !it.field("reason").is_empty())
        {
            Some(declined) => Err(ServerError::Precondition {
                reason: declined.text,
            }
            .into()),
            None => Ok(None),
        }
    })
    .await
}

fn person_to_wire(state: &CustomerState) -> wire::Person {
    wire::Person {
        customer_id: state.key.customer.to_string(),
        identifiers: state.identifiers().map(ToString::to_string).collect(),
    }
}
