//! Replays and discards dead letters and quarantined commands.

use std::collections::BTreeMap;

use journey_client::wire::{SetAsideReport, SetAsideRequest};
use journey_client::{Client, ClientError};
use tokio::time::Instant;

use super::selection::{self, Kind};
use crate::operations::parts::done;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{FOLLOWED_MAX, INCIDENT_WAIT_MAX, REMARKS_SHOWN_MAX};
use crate::shell::live::Done;
use crate::shell::visit::Sent;
use crate::widgets::format::{count, counted};

#[derive(Debug, Clone, Copy)]
pub(super) struct Action {
    pub(super) kind: Kind,
    pub(super) is_discard: bool,
    /// Shows the confirmation.
    pub(super) route: &'static str,
    /// Applies the action.
    pub(super) confirmed_route: &'static str,
    pub(super) consequence: &'static str,
}

pub(super) const DEAD_LETTERS: [Action; 2] = [
    Action {
        kind: Kind::DeadLetter,
        is_discard: false,
        route: routes::DEAD_LETTERS_REPLAY,
        confirmed_route: routes::DEAD_LETTERS_REPLAY_CONFIRMED,
        consequence: "Each dead letter is dispatched again with a full retry budget. Fix the problem \
            at the destination first, or they will return here. Their journeys did not wait for them.",
    },
    Action {
        kind: Kind::DeadLetter,
        is_discard: true,
        route: routes::DEAD_LETTERS_DISCARD,
        confirmed_route: routes::DEAD_LETTERS_DISCARD_CONFIRMED,
        consequence: "They will never be sent. Their journeys have continued without them. This \
            cannot be undone.",
    },
];
pub(super) const QUARANTINE: [Action; 2] = [
    Action {
        kind: Kind::Command,
        is_discard: false,
        route: routes::QUARANTINE_REPLAY,
        confirmed_route: routes::QUARANTINE_REPLAY_CONFIRMED,
        consequence: "Each event is ingested again, once, as if it arrived now. An event that still \
            fails returns to the quarantine.",
    },
    Action {
        kind: Kind::Command,
        is_discard: true,
        route: routes::QUARANTINE_DISCARD,
        confirmed_route: routes::QUARANTINE_DISCARD_CONFIRMED,
        consequence: "These events will never be processed. This cannot be undone.",
    },
];

impl Action {
    pub(super) const fn verb(self) -> &'static str {
        if self.is_discard { "discard" } else { "replay" }
    }

    pub(super) const fn is_dead_letter_replay(self) -> bool {
        matches!(self.kind, Kind::DeadLetter) && !self.is_discard
    }

    pub(super) async fn call(
        self,
        client: &Client,
        request: SetAsideRequest,
    ) -> Result<SetAsideReport, ClientError> {
        match (self.kind, self.is_discard) {
            (Kind::DeadLetter, false) => client.replay_dead_letters(request).await,
            (Kind::DeadLetter, true) => client.discard_dead_letters(request).await,
            (Kind::Command, false) => client.replay_quarantined(request).await,
            (Kind::Command, true) => client.discard_quarantined(request).await,
        }
    }

    /// A call handles at most 1,000 items, so it is repeated until none remain, a call makes no
    /// progress, or the time is up.
    pub(super) async fn apply(self, app: App, sent: Sent) -> Result<Done, Fault> {
        let mut request = selection::from_form(&sent)?;
        request.even_withdrawn = sent.field("withdrawn") == "yes";
        let deadline = Instant::now() + INCIDENT_WAIT_MAX;
        let mut total = SetAsideReport::default();
        loop {
            let report = self.call(&app.client, request.clone()).await?;
            total.matched += report.matched;
            total.done += report.done;
            total.results.extend(report.results);
            total.more = report.more;
            if !report.more || report.done == 0 || Instant::now() >= deadline {
                break;
            }
        }
        let ids = total.results.iter().filter(|it| it.done).take(FOLLOWED_MAX);
        let ids = Vec::from_iter(ids.map(|it| it.id.as_str())).join(",");
        // The results are read from the customers' timelines.
        let can_track = self.is_dead_letter_replay() && sent.visit.may_get(routes::TIMELINE);
        let next = if can_track && !ids.is_empty() {
            with_query(routes::REPLAY_RESULTS, &[("ids", &ids)])
        } else {
            self.kind.list_route().to_owned()
        };
        let is_complete = total.done == total.matched && !total.more;
        Ok(done(is_complete, next, self.summary(&total)))
    }

    /// The number of handled items, and how often each note of the node occurred.
    pub(super) fn summary(self, report: &SetAsideReport) -> String {
        let (noun, verb) = (self.kind.noun(), self.verb());
        let matched = counted(report.matched, noun);
        let mut lines = vec![match report.matched {
            0 => format!("There was no {noun} left to {verb}."),
            n if n == report.done => format!("{matched} {verb}ed."),
            _ => format!("{} of {matched} {verb}ed.", count(report.done)),
        }];
        let mut notes: BTreeMap<&str, u64> = BTreeMap::new();
        for result in report.results.iter().filter(|it| !it.note.is_empty()) {
            *notes.entry(&result.note).or_default() += 1;
        }
        let notes = notes.iter().take(REMARKS_SHOWN_MAX);
        lines.extend(notes.map(|(note, n)| format!("{} of them: {note}.", count(*n))));
        if report.more {
            lines.push(format!("More remain. Repeat the action to {verb} them."));
        }
        lines.join("\n")
    }
}
