//! Reads one page of an archive.

use std::collections::BTreeSet;
use std::ops::Range;

use journey_archive::{Archive, ArchiveError, ArchivedEvent};
use journey_customer::profile::IngestMode;
use journey_node::error::ServerError;
use journey_proto::v1 as wire;
use journey_types::{CustomerId, EventName, InvalidId, Lsn, Timestamp, WorkspaceId, json_of_map};
use journey_wire::{event_to_wire, timestamp_from_wire, timestamp_to_wire};

/// A validated request.
#[derive(Clone)]
pub(super) struct Query {
    after: Lsn,
    pub(super) through: Option<Lsn>,
    received: Range<Timestamp>,
    workspace: WorkspaceId,
    names: BTreeSet<EventName>,
    customer: Option<CustomerId>,
}

impl Query {
    pub(super) fn of(
        workspace: WorkspaceId,
        request: &wire::ReadArchiveRequest,
    ) -> Result<Self, ServerError> {
        let invalid =
            |field| move |error: InvalidId| ServerError::invalid(field, error.to_string());
        let names = request.names.iter().map(EventName::new);
        let customer =
            (!request.customer_id.is_empty()).then(|| CustomerId::new(&request.customer_id));
        let instant = |given: Option<_>, open| given.as_ref().map_or(open, timestamp_from_wire);
        Ok(Self {
            after: Lsn::new(request.after_index),
            through: (request.last_index > 0).then(|| Lsn::new(request.last_index)),
            received: instant(request.since, Timestamp::EPOCH)
                ..instant(request.until, Timestamp::MAX),
            workspace,
            names: names.collect::<Result<_, _>>().map_err(invalid("names"))?,
            customer: customer.transpose().map_err(invalid("customer_id"))?,
        })
    }

    /// Returns the candidate events, and a response that has no events yet.
    pub(super) fn page_of(
        &self,
        archive: &Archive,
    ) -> Result<(Vec<ArchivedEvent>, wire::ReadArchiveResponse), ArchiveError> {
        let end = archive.end();
        let through = self.through.map_or(end, |through| through.min(end));
        let reading = archive.read(self.after, through, self.received.start)?;
        let page = reading.page.as_ref();
        let next = page.map_or(through.max(self.after), |page| page.to.lsn);
        let is_wanted = |name: &str| self.names.is_empty() || self.names.contains(name);
        let events = page.map(|page| page.events_named(is_wanted)).transpose()?;
        let events = events.into_iter().flatten();
        let answer = wire::ReadArchiveResponse {
            events: Vec::new(),
            next_index: next.get(),
            is_last: next >= through || page.is_some_and(|it| it.from.stamp >= self.received.end),
            complete_since: reading.complete_since.map(timestamp_to_wire),
        };
        Ok((events.filter(|it| self.may_match(it)).collect(), answer))
    }

    /// The answer for an archive that is known to have no matching event.
    pub(super) fn empty_answer(&self, archive: &Archive) -> wire::ReadArchiveResponse {
        let end = archive.end();
        let through = self.through.map_or(end, |through| through.min(end));
        wire::ReadArchiveResponse {
            next_index: through.max(self.after).get(),
            is_last: true,
            ..Default::default()
        }
    }

    /// Completes the response after the events' owners are resolved.
    pub(super) fn answer(
        &self,
        mut events: Vec<ArchivedEvent>,
        mut page: wire::ReadArchiveResponse,
    ) -> wire::ReadArchiveResponse {
        if let Some(id) = &self.customer {
            events.retain(|it| it.event.customer.customer == *id);
        }
        page.events.extend(events.into_iter().map(to_wire));
        page
    }

    /// Excludes events raised by journeys, because a replay of the other events raises them again.
    fn may_match(&self, archived: &ArchivedEvent) -> bool {
        let event = &archived.event;
        // The decision log is included only when requested by name.
        let is_log =
            event.name.as_str() == journey_model::DECISION_CLOSED && !self.names.is_empty();
        (!archived.is_raised || is_log)
            && event.customer.workspace == self.workspace
            && self.received.contains(&archived.received_at)
            && (self.customer.as_ref()).is_none_or(|id| {
                *id == event.customer.customer || archived.sent_for.as_ref() == Some(id)
            })
    }
}

fn to_wire(mut archived: ArchivedEvent) -> wire::ArchivedEvent {
    let properties = std::mem::take(&mut archived.event.properties);
    wire::ArchivedEvent {
        event: Some(wire::CustomerEvent {
            properties_json: json_of_map(&properties),
            ..event_to_wire(&archived.event)
        }),
        received_at: Some(timestamp_to_wire(archived.received_at)),
        history: archived.mode == IngestMode::History,
        sent_for: archived
            .sent_for
            .map(|id| id.to_string())
            .unwrap_or_default(),
    }
}
