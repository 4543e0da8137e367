//! Serves the privacy page. Each change that the customer makes is an ordinary event with the
//! source `customer`.

mod estimates;
mod link;
mod messages;
mod titles;
mod view;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::kernel::{CustomerState, OWN_SOURCE};
use journey_customer::messaging::{ALL_JOURNEYS, ConsentReader};
use journey_model::Policies;
use journey_node::api_metrics::code_name;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_partition::Remembered;
use journey_proto::v1 as wire;
use journey_proto::v1::get_own_view_request::Wish;
use journey_proto::v1::ingest_service_server::IngestService as _;
use journey_proto::v1::own_view_service_server::OwnViewService;
use journey_types::{IDENTIFY, Timestamp, Value, json_of_map, read_json};
use tokio::sync::Semaphore;
use tonic::{Request, Response, Status};

use self::link::Link;
pub(super) use self::link::create_link;
use super::{erasures, export};
use crate::audit::outcome::AuditedCall;
use crate::ingest::IngestApi;
use crate::limits::{CORRECTION_SIZE_BYTES_MAX, PRIVACY_PAGES_AT_ONCE};

pub(crate) struct PrivacyPageApi {
    node: Arc<Node>,
    places: Semaphore,
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl OwnViewService for PrivacyPageApi {
    async fn get_own_view(
        &self,
        request: Request<wire::GetOwnViewRequest>,
    ) -> Result<Response<wire::OwnView>, Status> {
        let (node, request) = (&self.node, request.into_inner());
        let reason = || {
            format!(
                "{PRIVACY_PAGES_AT_ONCE} privacy page requests are in progress, which is the limit"
            )
        };
        let _place = self
            .places
            .try_acquire()
            .map_err(|_| ServerError::Unavailable { reason: reason() })?;
        let link = Link::open(node, &request.link).await?;
        let person = link.person(node).await?;
        let state = &person.state;
        let mut export = String::new();
        match request.wish {
            Some(Wish::Grant(purpose)) => self.answer(state, &purpose, true).await?,
            Some(Wish::Refuse(purpose)) => self.answer(state, &purpose, false).await?,
            Some(Wish::Pause(pauses)) => self.answer(state, ALL_JOURNEYS, !pauses).await?,
            Some(Wish::Correct(corrected)) => {
                self.say(state, IDENTIFY, correction(&link, state, corrected)?)
                    .await?
            }
            Some(Wish::Export(true)) => {
                export = export::export(node, &visible(person.clone()))
                    .await?
                    .document;
                audit_export(node, &link).await?;
            }
            Some(Wish::Erase(true)) => {
                let call = AuditedCall::new(Arc::clone(node), "Erase");
                call.begin(node, OWN_SOURCE, link.audit_subject()).await?;
                let erased = erasures::erase_own(node, state).await;
                let failure = erased.as_ref().err().map(|it| code_name(it.code()));
                call.finish(failure).await;
                erased?;
                return Ok(Response::new(wire::OwnView {
                    erased: true,
                    ..Default::default()
                }));
            }
            Some(Wish::Export(false) | Wish::Erase(false)) | None => {}
        }
        let person = visible(link.person(node).await?);
        let timeline_items = export::timeline_items(node, &person).await?;
        let catalog = node.catalog();
        let consent = ConsentReader::new(&catalog, node.cluster_key(), &state.key.workspace);
        let purposes = view::purposes(&person.state, &consent);
        let view = view::of(
            &person.state.with_new_segments(&catalog, node.cluster_key()),
            &timeline_items,
            catalog.within(&state.key.workspace),
            &link.correctable,
            &request.language,
        );
        let topics = &catalog.within(&state.key.workspace).topics;
        let labels = purposes.keys().filter_map(|id| {
            let label = topics.label(id, [view.locale.as_str(), &request.language])?;
            Some((id.clone(), label.to_owned()))
        });
        Ok(Response::new(wire::OwnView {
            purpose_labels: labels.collect(),
            purposes,
            export,
            ..view
        }))
    }
}

impl PrivacyPageApi {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self {
            node,
            places: Semaphore::new(PRIVACY_PAGES_AT_ONCE),
        }
    }

    async fn answer(
        &self,
        state: &CustomerState,
        purpose: &str,
        is_granted: bool,
    ) -> Result<(), Status> {
        let catalog = self.node.catalog();
        let consent = ConsentReader::new(&catalog, self.node.cluster_key(), &state.key.workspace);
        if purpose != ALL_JOURNEYS && !view::purposes(state, &consent).contains_key(purpose) {
            return Err(
                ServerError::invalid("wish", "is not a purpose on the privacy page").into(),
            );
        }
        let mut answer = BTreeMap::from([
            ("purpose".to_owned(), Value::text(purpose)),
            ("granted".to_owned(), Value::Bool(is_granted)),
        ]);
        self.say(state, "consent", answer.clone()).await?;
        let policies = &catalog.within(&state.key.workspace).policies;
        let channels = unsubscribed_channels(state, &consent, policies, purpose);
        if is_granted && !channels.is_empty() {
            answer.insert("channel".to_owned(), Value::List(channels));
            self.say(state, "consent", answer).await?;
        }
        Ok(())
    }

    async fn say(
        &self,
        state: &CustomerState,
        name: &str,
        properties: BTreeMap<String, Value>,
    ) -> Result<(), Status> {
        let event = wire::CustomerEvent {
            workspace: state.key.workspace.to_string(),
            customer_id: state.key.customer.to_string(),
            source: OWN_SOURCE.to_owned(),
            id: format!("{:032x}", rand::random::<u128>()),
            name: name.to_owned(),
            properties_json: json_of_map(&properties),
            ..Default::default()
        };
        let request = Request::new(wire::IngestRequest {
            events: vec![event],
            ..Default::default()
        });
        let results = IngestApi::new(Arc::clone(&self.node))
            .ingest(request)
            .await?
            .into_inner()
            .results;
        match results
            .into_iter()
            .find(|it| it.status() == wire::event_result::Status::Rejected)
        {
            Some(it) if it.retry => Err(ServerError::Unavailable { reason: it.message }.into()),
            Some(it) => Err(ServerError::invalid("wish", it.message).into()),
            None => Ok(()),
        }
    }
}

/// The part of a person that the person may see.
fn visible(person: Remembered) -> Remembered {
    match person.state.without_unproved() {
        Some(state) => Remembered {
            state: Arc::new(state),
            ..person
        },
        None => person,
    }
}

/// Records only the first export through a link. Otherwise, its holder could push all other entries
/// out of the audit log.
async fn audit_export(node: &Arc<Node>, link: &Link) -> Result<(), ServerError> {
    let (metadata, subject) = (node.metadata().current(), link.audit_subject());
    if metadata
        .audit()
        .entries()
        .any(|it| it.note.subject == subject)
    {
        return Ok(());
    }
    let call = AuditedCall::new(Arc::clone(node), "Export");
    let recorded = call.begin(node, OWN_SOURCE, subject).await;
    call.finish(None).await;
    recorded
}

/// The channels of a purpose, if the customer has opted out of each one separately. An opt-in to the
/// whole purpose would then change nothing.
fn unsubscribed_channels(
    state: &CustomerState,
    consent: &ConsentReader<'_>,
    policies: &Policies,
    purpose: &str,
) -> Vec<Value> {
    let statuses = consent.statuses(state).into_iter();
    let channels = statuses.filter(|it| it.purpose == purpose).map(|it| {
        let channel = it.channel?;
        let answer_on = |it: &_| state.contact.answer(purpose, Some(it));
        let answer =
            answer_on(&channel).or_else(|| answer_on(&policies.resolve(&channel).main()))?;
        (!answer.is_granted).then(|| Value::text(channel.as_str()))
    });
    channels.collect::<Option<_>>().unwrap_or_default()
}

/// A trait keeps its type: conditions count on it.
fn correction(
    link: &Link,
    state: &CustomerState,
    corrected: wire::OwnTrait,
) -> Result<BTreeMap<String, Value>, ServerError> {
    let unfit = |reason: String| ServerError::invalid("correct", reason);
    let text = corrected.value.trim();
    if !link.correctable.contains(&corrected.name) {
        return Err(unfit(
            "is a trait that this link does not allow the customer to correct".to_owned(),
        ));
    }
    if text.len() > CORRECTION_SIZE_BYTES_MAX || text.contains(char::is_control) {
        return Err(unfit(format!(
            "is not one line of at most {CORRECTION_SIZE_BYTES_MAX} bytes"
        )));
    }
    let is_number = |value: &Value| matches!(value, Value::Int(_) | Value::Double(_));
    let value = match state.profile.traits.get(&corrected.name) {
        _ if text.is_empty() => Some(Value::Null),
        None | Some(Value::Text(_)) => Some(Value::text(text)),
        Some(Value::Time(_)) => Timestamp::parse(text).map(Value::Time),
        Some(known) => read_json(text)
            .ok()
            .filter(|new| new.kind() == known.kind() || (is_number(new) && is_number(known))),
    };
    let value = value.ok_or_else(|| unfit("does not match the type of the trait".to_owned()))?;
    Ok([(corrected.name, value)].into())
}
