//! What is done to incidents: each goes back to where it came from, or is given up.

use std::collections::BTreeMap;

use journey_client::wire::{SetAsideReport, SetAsideRequest};
use journey_client::{Client, ClientError};

use super::choice;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{FOLLOWED_MAX, INCIDENT_WAIT_MAX, REMARKS_SHOWN_MAX};
use crate::shell::live::Done;
use crate::shell::visit::Sent;
use crate::widgets::format::{count, counted};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum IncidentOperation {
    ReplayLetters,
    DiscardLetters,
    ReplayCommands,
    DiscardCommands,
}

impl IncidentOperation {
    pub(super) const ALL: [Self; 4] = [
        Self::ReplayLetters,
        Self::DiscardLetters,
        Self::ReplayCommands,
        Self::DiscardCommands,
    ];

    /// The list that shows what it is done to.
    pub(super) const fn list(self) -> &'static str {
        match self {
            Self::ReplayLetters | Self::DiscardLetters => routes::DEAD_LETTERS,
            Self::ReplayCommands | Self::DiscardCommands => routes::QUARANTINE,
        }
    }

    pub(super) const fn verb(self) -> &'static str {
        match self {
            Self::ReplayLetters | Self::ReplayCommands => "replay",
            Self::DiscardLetters | Self::DiscardCommands => "discard",
        }
    }

    /// Whether it cannot be undone.
    pub(super) const fn is_final(self) -> bool {
        matches!(self, Self::DiscardLetters | Self::DiscardCommands)
    }

    /// What one of the things is called.
    pub(super) const fn noun(self) -> &'static str {
        match self {
            Self::ReplayLetters | Self::DiscardLetters => "dead letter",
            Self::ReplayCommands | Self::DiscardCommands => "quarantined command",
        }
    }

    /// What follows.
    pub(super) const fn consequence(self) -> &'static str {
        match self {
            Self::ReplayLetters => {
                "Each dead letter is dispatched again with a full retry budget. Fix the problem \
                 at the destination first, or they will return here. Their journeys did not wait \
                 for them."
            }
            Self::DiscardLetters => {
                "They will never be sent. Their journeys have continued without them. This \
                 cannot be undone."
            }
            Self::ReplayCommands => {
                "Each event is ingested again, once, as if it arrived now. An event that still \
                 fails returns to the quarantine."
            }
            Self::DiscardCommands => "These events will never be processed. This cannot be undone.",
        }
    }

    /// Where a form asks what would be done.
    pub(super) fn address(self) -> String {
        format!("{}/{}", self.list(), self.verb())
    }

    /// Where it is done.
    pub(super) fn sure_address(self) -> String {
        format!("{}/sure", self.address())
    }

    pub(super) async fn call(
        self,
        client: &Client,
        request: SetAsideRequest,
    ) -> Result<SetAsideReport, ClientError> {
        match self {
            Self::ReplayLetters => client.replay_dead_letters(request).await,
            Self::DiscardLetters => client.discard_dead_letters(request).await,
            Self::ReplayCommands => client.replay_quarantined(request).await,
            Self::DiscardCommands => client.discard_quarantined(request).await,
        }
    }

    /// Does it, and leads to what became of them.
    pub(super) async fn carry_out(self, app: App, sent: Sent) -> Result<Done, Fault> {
        let mut request = choice::sent(&sent)?;
        request.even_withdrawn = sent.field("withdrawn") == "yes";
        let report = self.repeat(&app.client, &request).await?;
        let followed = report.results.iter().filter(|result| result.done);
        let followed: Vec<_> = followed
            .take(FOLLOWED_MAX)
            .map(|result| result.id.as_str())
            .collect();
        let next = match self {
            Self::ReplayLetters if !followed.is_empty() => {
                with_query(routes::REPLAY_RESULTS, &[("ids", &followed.join(","))])
            }
            Self::ReplayLetters
            | Self::DiscardLetters
            | Self::ReplayCommands
            | Self::DiscardCommands => self.list().to_owned(),
        };
        let text = self.told(&report);
        Ok(if report.done == report.matched && !report.more {
            Done::success(next, text)
        } else {
            Done::failure(next, text)
        })
    }

    /// A call takes a thousand at most: calls until nothing is left, nothing gets less, or it takes
    /// too long.
    async fn repeat(
        self,
        client: &Client,
        request: &SetAsideRequest,
    ) -> Result<SetAsideReport, ClientError> {
        let until = tokio::time::Instant::now() + INCIDENT_WAIT_MAX;
        let mut sum = SetAsideReport::default();
        loop {
            let report = self.call(client, request.clone()).await?;
            sum.matched += report.matched;
            sum.done += report.done;
            sum.results.extend(report.results);
            sum.more = report.more;
            if !report.more || report.done == 0 || tokio::time::Instant::now() >= until {
                return Ok(sum);
            }
        }
    }

    /// What was done, and what there is to know of those of which something was said.
    pub(super) fn told(self, report: &SetAsideReport) -> String {
        let mut text = match report.matched {
            0 => format!("There was no {} left to {}.", self.noun(), self.verb()),
            all if all == report.done => {
                format!("{} {}ed.", counted(all, self.noun()), self.verb())
            }
            all => format!(
                "{} of {} {}ed.",
                count(report.done),
                counted(all, self.noun()),
                self.verb()
            ),
        };
        let mut notes: BTreeMap<&str, u64> = BTreeMap::new();
        for result in report.results.iter().filter(|it| !it.note.is_empty()) {
            *notes.entry(&result.note).or_default() += 1;
        }
        for (note, n) in notes.iter().take(REMARKS_SHOWN_MAX) {
            text.push_str(&format!("\n{} of them: {note}.", count(*n)));
        }
        if report.more {
            text.push_str(&format!(
                "\nMore remain. Repeat the action to {} them.",
                self.verb()
            ));
        }
        text
    }
}
