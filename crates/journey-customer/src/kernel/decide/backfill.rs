//! `BackfillAggregates`: new aggregates and extended windows count what the customer did before they
//! were published.

use journey_types::Sequence;

use crate::kernel::command::Reply;
use crate::kernel::rejection::Rejection;
use crate::kernel::turn::Turn;
use crate::profile::{EarlierEvents, Feed, WindowRanks};

/// An aggregate covers all events from some sequence on and accepts only earlier ones, so resent or
/// already counted events change nothing.
pub(super) fn decide(turn: &mut Turn<'_>, earlier: &EarlierEvents) -> Result<Reply, Rejection> {
    let state = turn.state();
    let (last, erasure) = (state.last_sequence, state.identity.erasure);
    if erasure.is_tombstone {
        return Ok(Reply::Continued);
    }
    let forgotten = erasure.forgotten.map(|(through, _)| through);
    let events = earlier.events.iter();
    let (own, of_others): (Vec<_>, Vec<_>) = events
        .filter(|(it, _)| Some(*it) > forgotten && *it <= last)
        .partition(|(it, event)| state.is_person() && state.keeps(&event.customer.customer, *it));
    let mut ranks = WindowRanks::default();
    for (sequence, event) in own {
        let feeds = turn
            .feed_handler()
            .feeds(event)
            .into_iter()
            .filter_map(|feed| {
                if *earlier.aggregates.get(&feed.aggregate)? != EarlierEvents::WINDOW_ONLY {
                    let since = Some(*sequence);
                    return lacks(turn, &feed, *sequence).then_some(Feed { since, ..feed });
                }
                let aggregate = turn.state().history.get(&feed.aggregate)?;
                let ranked = ranks.rank(feed, event.occurred_at, turn.stamp);
                ranked.filter(|feed| aggregate.window_lacks(event.occurred_at, feed))
            });
        let feeds: Vec<Feed> = feeds.collect();
        if !feeds.is_empty() {
            turn.backfill_event(&event.customer.customer, event.occurred_at, feeds);
        }
    }
    if turn.state().last_sequence > last {
        // A condition that the backfill makes true already held when it was published, so it
        // triggers no entry.
        turn.store_conditions_not_due();
    }
    turn.forward_events(earlier, &of_others)?;
    Ok(Reply::Continued)
}

fn lacks(turn: &Turn<'_>, feed: &Feed, sequence: Sequence) -> bool {
    let aggregate = turn.state().history.get(&feed.aggregate);
    aggregate.is_none_or(|it| it.since.is_some_and(|since| sequence < since))
}
