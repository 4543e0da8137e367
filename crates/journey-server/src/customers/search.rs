//! `SearchCustomers`: scans for customers by name or condition.

use std::sync::OnceLock;

use futures::future::BoxFuture;
use journey_analysis::requests::{admitted_workspace, compile_condition, unrecorded_history};
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::ConsentReader;
use journey_expression::Expression;
use journey_model::{Catalog, Normaliser};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_transport::CallChannel;
use journey_types::WorkspaceId;
use tonic::{Request, Response, Status};

use super::{customer_to_wire, service};
use crate::limits::SEARCHED_NAME_SIZE_BYTES_MAX;
use crate::pages::{self, Found, Selection, Source};

pub(super) async fn search(
    node: &Node,
    scope: &RequestScope,
    request: &wire::SearchCustomersRequest,
) -> Result<wire::SearchCustomersResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    let condition = match request.condition.trim() {
        "" => None,
        source => Some(compile(
            source,
            &node.catalog().within(&workspace).serving(&workspace),
        )?),
    };
    if request.name.len() > SEARCHED_NAME_SIZE_BYTES_MAX {
        let text = format!("is longer than {SEARCHED_NAME_SIZE_BYTES_MAX} bytes");
        return Err(ServerError::invalid("name", text).into());
    }
    let words = Normaliser::Name.normalise(&request.name);
    if words.is_none() && (condition.is_none() || !request.name.trim().is_empty()) {
        let text = "has no letters or digits; search for a name or a condition";
        return Err(ServerError::invalid("name", text).into());
    }
    let catalog = node.catalog();
    let selection = Search {
        request,
        consent: ConsentReader::new(&catalog, node.cluster_key(), &workspace),
        workspace,
        words,
        condition,
        condition_error: OnceLock::new(),
    };
    let (customers, next_page_token) = pages::page(
        node,
        scope,
        &selection,
        request.page_size,
        &request.page_token,
    )
    .await?;
    Ok(wire::SearchCustomersResponse {
        customers,
        next_page_token,
        condition_error: selection.condition_error.into_inner().unwrap_or_default(),
    })
}

fn compile(source: &str, catalog: &Catalog) -> Result<Expression, ServerError> {
    let condition = compile_condition(source, catalog)?;
    let Some(need) = unrecorded_history(&condition, catalog).into_iter().next() else {
        return Ok(condition);
    };
    let text = format!(
        "reads the history `{}`, which no published document records for that period; \
         publish a segment with this condition first",
        need.label
    );
    Err(ServerError::invalid("condition", text))
}

struct Search<'r> {
    request: &'r wire::SearchCustomersRequest,
    consent: ConsentReader<'r>,
    workspace: WorkspaceId,
    /// The normalized words of the name, separated by spaces.
    words: Option<String>,
    condition: Option<Expression>,
    condition_error: OnceLock<String>,
}

impl Selection for Search<'_> {
    type Item = wire::Customer;

    fn workspace(&self) -> &WorkspaceId {
        &self.workspace
    }

    fn needs_evaluator(&self) -> bool {
        self.condition.is_some()
    }

    fn select(&self, source: &Source<'_>, state: &CustomerState) -> Option<wire::Customer> {
        if self
            .words
            .as_deref()
            .is_some_and(|it| !has_words(state, it))
        {
            return None;
        }
        let meets = match &self.condition {
            Some(condition) => source.evaluator.as_ref()?.satisfies(state, condition),
            None => Ok(true),
        };
        let meets = meets.unwrap_or_else(|error| {
            self.condition_error.get_or_init(|| error.reason);
            false
        });
        meets.then(|| customer_to_wire(source.partition, state, source.catalog, &self.consent))
    }

    fn customer_id(item: &wire::Customer) -> &str {
        &item.customer_id
    }

    fn forward(
        &self,
        channel: CallChannel,
        page: Request<(u32, String)>,
    ) -> BoxFuture<'_, Result<Response<Found<wire::Customer>>, Status>> {
        let request = page.map(|(page_size, page_token)| wire::SearchCustomersRequest {
            page_size,
            page_token,
            ..self.request.clone()
        });
        Box::pin(async move {
            let response = service(channel).search_customers(request).await?;
            Ok(response.map(|page| {
                if !page.condition_error.is_empty() {
                    self.condition_error.get_or_init(|| page.condition_error);
                }
                (page.customers, page.next_page_token)
            }))
        })
    }
}

/// Whether each word occurs in the customer's id, in a name or in an address.
fn has_words(state: &CustomerState, words: &str) -> bool {
    let is_searched = |name: &str| {
        let end = name.get(name.len().saturating_sub("name".len())..);
        name == "email" || name == "phone" || end.is_some_and(|it| it.eq_ignore_ascii_case("name"))
    };
    let traits = state
        .profile
        .traits
        .iter()
        .filter(|(name, _)| is_searched(name));
    let texts = traits.filter_map(|(_, value)| Normaliser::text_of(value));
    let texts = texts.chain([state.key.customer.to_string()]);
    let texts: Vec<String> = texts
        .filter_map(|it| Normaliser::Code.normalise(&it))
        .collect();
    words
        .split(' ')
        .all(|word| texts.iter().any(|it| it.contains(word)))
}
