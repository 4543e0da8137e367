//! `SearchCustomers`: scans for customers by name or condition.

use std::sync::OnceLock;

use futures::future::BoxFuture;
use journey_analysis::requests::{admitted_workspace, compile_condition, unrecorded_history};
use journey_customer::kernel::{CustomerState, Projection};
use journey_customer::messaging::ConsentReader;
use journey_expression::Expression;
use journey_model::{Catalog, Normaliser};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_transport::CallChannel;
use journey_types::{Value, WorkspaceId};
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

    fn needs_evaluator(&self, _: bool) -> bool {
        self.condition.is_some()
    }

    fn projection(&self, source: &Source<'_>) -> Option<Projection> {
        let mut projection = Projection::default();
        if self.words.is_some() {
            projection = projection.with_traits(is_searched);
        }
        match self.condition.as_ref().zip(source.evaluator.as_ref()) {
            Some((condition, evaluator)) => evaluator.with_inputs(projection, condition),
            None => Some(projection),
        }
    }

    fn matches(&self, source: &Source<'_>, state: &CustomerState) -> bool {
        if (self.words.as_deref()).is_some_and(|words| !has_words(state, words)) {
            return false;
        }
        let Some((condition, evaluator)) = self.condition.as_ref().zip(source.evaluator.as_ref())
        else {
            return true;
        };
        evaluator
            .satisfies(state, condition)
            .unwrap_or_else(|error| {
                self.condition_error.get_or_init(|| error.reason);
                false
            })
    }

    fn select(&self, source: &Source<'_>, state: &CustomerState) -> Option<wire::Customer> {
        Some(customer_to_wire(
            source.partition,
            state,
            source.catalog,
            &self.consent,
        ))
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

/// Whether a trait is a name or an address.
fn is_searched(name: &[u8]) -> bool {
    let is_name = |end: &[u8; 4]| end.eq_ignore_ascii_case(b"name");
    name == b"email" || name == b"phone" || name.last_chunk().is_some_and(is_name)
}

/// Whether each word occurs in the customer's id, in a name or in an address.
fn has_words(state: &CustomerState, words: &str) -> bool {
    /// Enough for the texts of most customers.
    const TEXTS_SIZE_BYTES: usize = 128;
    // The normalized texts, separated by spaces, which no word contains.
    let mut texts = String::with_capacity(TEXTS_SIZE_BYTES);
    Normaliser::push_code(state.key.customer.as_str(), &mut texts);
    for (name, value) in &state.profile.traits {
        if !is_searched(name.as_bytes()) {
            continue;
        }
        texts.push(' ');
        if let Value::Text(text) = value {
            Normaliser::push_code(text, &mut texts);
        } else if let Some(text) = Normaliser::text_of(value) {
            Normaliser::push_code(&text, &mut texts);
        }
    }
    words.split(' ').all(|word| texts.contains(word))
}
