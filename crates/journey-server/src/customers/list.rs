//! `ListCustomers`: the customers of a workspace, a segment, a journey or a report.

use futures::future::BoxFuture;
use journey_analysis::customer::waits::instance_to_wire;
use journey_analysis::requests::admitted_workspace;
use journey_analysis::segments;
use journey_customer::kernel::{CustomerState, Projection, is_usable_unrecorded};
use journey_customer::messaging::ConsentReader;
use journey_expression::Expression;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_transport::CallChannel;
use journey_types::{ConditionId, WorkspaceId};
use tonic::{Request, Response, Status};

use super::inside::{self, Place};
use super::recipients::Recipients;
use super::{customer_to_wire, service};
use crate::pages::{self, Found, Selection, Source};

pub(super) async fn list(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListCustomersRequest,
) -> Result<wire::ListCustomersResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    let published = node.catalog();
    let catalog = published.serving(&workspace);
    let recipients = request.message.as_ref();
    let recipients = recipients.map(|it| Recipients::of(node, &workspace, it));
    let selection = Members {
        request,
        recipients: recipients.transpose()?,
        consent: ConsentReader::new(&published, node.cluster_key(), &workspace),
        workspace,
        segment: match request.segment.as_str() {
            "" => None,
            segment => Some((
                segments::condition_of(&catalog, segment)?,
                &segments::segment_named(&catalog, segment)?.condition,
            )),
        },
        place: inside::place_of(&catalog, request)?,
    };
    let (customers, next_page_token) = pages::page(
        node,
        scope,
        &selection,
        request.page_size,
        &request.page_token,
    )
    .await?;
    Ok(wire::ListCustomersResponse {
        customers,
        next_page_token,
    })
}

struct Members<'r> {
    request: &'r wire::ListCustomersRequest,
    consent: ConsentReader<'r>,
    workspace: WorkspaceId,
    segment: Option<(ConditionId, &'r Expression)>,
    place: Option<Place>,
    recipients: Option<Recipients<'r>>,
}

impl Members<'_> {
    /// The segment's condition, if it must be evaluated because a sweep is recording members.
    fn unrecorded_segment(&self, is_sweeping: bool) -> Option<&Expression> {
        let (_, condition) = self.segment?;
        (is_sweeping && is_usable_unrecorded(condition)).then_some(condition)
    }
}

impl Selection for Members<'_> {
    type Item = wire::Customer;
    // Released clients expect a full page when the list has no filter.
    const HAS_DEADLINE: bool = false;

    fn workspace(&self) -> &WorkspaceId {
        &self.workspace
    }

    fn needs_messages(&self) -> bool {
        self.recipients
            .as_ref()
            .is_some_and(Recipients::needs_messages)
    }

    fn is_empty_in(&self, partition: &PartitionHandle) -> bool {
        self.place
            .as_ref()
            .is_some_and(|it| it.is_empty_in(partition))
    }

    fn needs_evaluator(&self, is_sweeping: bool) -> bool {
        self.unrecorded_segment(is_sweeping).is_some()
    }

    fn projection(&self, source: &Source<'_>) -> Option<Projection> {
        match (self.unrecorded_segment(source.is_sweeping), self.segment) {
            (Some(condition), _) => Projection::default().with_inputs_of(condition),
            (None, Some(_)) => Some(Projection::of_conditions()),
            (None, None) => (!self.needs_whole_customer()).then(Projection::default),
        }
    }

    fn needs_whole_customer(&self) -> bool {
        !self.request.only_ids || self.place.is_some() || self.recipients.is_some()
    }

    fn matches(&self, source: &Source<'_>, state: &CustomerState) -> bool {
        match self
            .unrecorded_segment(source.is_sweeping)
            .zip(source.evaluator.as_ref())
        {
            Some((condition, evaluator)) => evaluator.satisfies(state, condition) == Ok(true),
            None => (self.segment).is_none_or(|(id, _)| state.conditions.met.contains(&id)),
        }
    }

    fn select(&self, source: &Source<'_>, state: &CustomerState) -> Option<wire::Customer> {
        let mut recipients = self.recipients.iter();
        if recipients.any(|it| !it.contains(state, source.catalog)) {
            return None;
        }
        let instances = self.place.iter().flat_map(|it| it.instances_of(state));
        let inside: Vec<_> = instances
            .map(|it| instance_to_wire(it, state, source.catalog))
            .collect();
        if self.place.is_some() && inside.is_empty() {
            return None;
        }
        let customer = if self.request.only_ids {
            wire::Customer {
                customer_id: state.key.customer.to_string(),
                partition: source.partition.get(),
                ..Default::default()
            }
        } else {
            customer_to_wire(source.partition, state, source.catalog, &self.consent)
        };
        Some(wire::Customer { inside, ..customer })
    }

    fn customer_id(item: &wire::Customer) -> &str {
        &item.customer_id
    }

    fn forward(
        &self,
        channel: CallChannel,
        page: Request<(u32, String)>,
    ) -> BoxFuture<'_, Result<Response<Found<wire::Customer>>, Status>> {
        let request = page.map(|(page_size, page_token)| wire::ListCustomersRequest {
            page_size,
            page_token,
            is_export: false,
            ..self.request.clone()
        });
        Box::pin(async move {
            let response = service(channel).list_customers(request).await?;
            Ok(response.map(|it| (it.customers, it.next_page_token)))
        })
    }
}
