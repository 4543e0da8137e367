//! `FillAggregates`: new aggregates count what the customer did before they were published.

use journey_types::{Sequence, StoredFormat};

use crate::command::Reply;
use crate::history::{EarlierEvents, Feed, HistoryFact};
use crate::turn::Turn;

/// An aggregate holds every event from some fact on, and takes only those before it: whatever is
/// sent again, or was counted as it came, changes nothing.
pub(super) fn decide(turn: &mut Turn<'_>, earlier: &EarlierEvents) -> Reply {
    let last = turn.state().last_sequence;
    if turn.context.stored_format < StoredFormat::FILLED_AGGREGATES {
        return Reply::Continued;
    }
    let forgotten = turn
        .state()
        .identity
        .erasure
        .forgotten
        .map(|(through, _)| through);
    for (sequence, event) in earlier
        .events
        .iter()
        .filter(|(it, _)| Some(*it) > forgotten && *it <= last)
    {
        let feeds = turn.feeds(event).into_iter();
        let feeds = feeds.filter(|feed| {
            earlier.aggregates.contains(&feed.aggregate) && lacks(turn, feed, *sequence)
        });
        let since = Some(*sequence);
        let feeds: Vec<Feed> = feeds.map(|feed| Feed { since, ..feed }).collect();
        if !feeds.is_empty() {
            let occurred_at = event.occurred_at;
            turn.record(HistoryFact::EarlierEventCounted { occurred_at, feeds });
        }
    }
    if turn.state().last_sequence > last {
        // What the past makes true was true when it was published, and lets nobody in.
        turn.note_conditions_not_due();
    }
    Reply::Continued
}

fn lacks(turn: &Turn<'_>, feed: &Feed, sequence: Sequence) -> bool {
    let aggregate = turn.state().history.get(&feed.aggregate);
    aggregate.is_none_or(|it| it.since.is_some_and(|since| sequence < since))
}
