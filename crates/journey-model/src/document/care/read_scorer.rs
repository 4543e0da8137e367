//! Reads the `sentiment` key of a policy.

use std::collections::BTreeSet;

use journey_types::{ConnectorId, Destination, EventName, QueueId};

use super::scorer::Scorer;
use crate::document::step::read_connector;
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

pub(crate) fn read_scorer(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Scorer> {
    let mut fields = Fields::of(node, "`sentiment`", reader.problems)?;
    let span = fields.span();
    let [queue, connector] = fields.take_one_of(["scorer", "connector"]);
    let events = fields.take("events");
    fields.finish(reader.problems);
    let events = events.map(|node| read_events(reader, node));
    let destination = match (queue, connector) {
        (Some(node), None) => read_queue(reader, node).map(Destination::Queue),
        (None, Some(node)) => read_scoring_connector(reader, node).map(Destination::Connector),
        (Some(_), Some(_)) | (None, None) => {
            let message = "`sentiment` needs exactly one of `scorer` and `connector`";
            let advice = "write `scorer: sentiment` for a worker queue, or `connector: NAME`";
            reader.problems.error(span, message, advice);
            None
        }
    };
    Some(Scorer {
        destination: destination?,
        events: events.unwrap_or_default(),
    })
}

fn read_queue(reader: &mut Reader<'_, '_>, node: &Node) -> Option<QueueId> {
    let queue: QueueId = reader.id(node)?;
    let mut connectors = reader.known.connectors.iter().flatten();
    if connectors.any(|it| it.as_str() == queue.as_str()) {
        reader.problems.warning(
            node.span.clone(),
            format!("`scorer` names a worker queue, so the connector `{queue}` gets no texts"),
            format!("to use the connector, write `connector: {queue}`"),
        );
    }
    Some(queue)
}

fn read_scoring_connector(reader: &mut Reader<'_, '_>, node: &Node) -> Option<ConnectorId> {
    let id: ConnectorId = reader.id(node)?;
    if reader.known.http_connectors.contains(&id) {
        let message = format!("the connector `{id}` is of kind `http`, which cannot score texts");
        let advice = "use a connector of kind `openai` or `webhook`";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    read_connector(reader, node, false)
}

fn read_events(reader: &mut Reader<'_, '_>, node: &Node) -> BTreeSet<EventName> {
    let items = reader.items(node, "names of events");
    let mut events = BTreeSet::new();
    for item in items {
        let event: Option<EventName> = reader.id(item);
        if event.as_ref().is_some_and(|it| it.as_str().contains('*')) {
            let message = "`events` takes names of events, not patterns";
            let span = item.span.clone();
            reader.problems.error(span, message, "list each event");
        }
        events.extend(event);
    }
    events
}
