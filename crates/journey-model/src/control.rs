//! What operators have said of a journey: paused, resumed, stopped, those inside ended.
//!
//! It is stored beside the authors' documents, one version for each instruction, but no author
//! writes it: its text is JSON of this very form, and `publish` refuses it by name.

use journey_types::limits::INSTRUCTOR_SIZE_BYTES_MAX;
use journey_types::{TimeSpan, Timestamp, stored};
use serde::{Deserialize, Serialize};

use crate::canary::Canary;
use crate::canonical::hash_of;
use crate::operation::directive::Directive;
use crate::policy::BrakeTrip;

/// How a journey is controlled. The default is that of a journey of which nothing was ever said.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JourneyControl {
    /// While it is set nothing of the journey moves and nothing of it is dispatched.
    pub paused: Option<Instruction>,
    /// How long all its pauses took together that have ended, and held its timers.
    #[serde(rename = "paused_total_ms", with = "stored::span")]
    pub paused_total: TimeSpan,
    /// When the last of them ended.
    #[serde(rename = "resumed_at_ms", with = "stored::optional_instant")]
    pub resumed_at: Option<Timestamp>,
    /// While it is set the journey takes no more entries.
    pub stopped: Option<Instruction>,
    /// How many times those inside were ended.
    pub n_endings: u32,
    /// How many times its customers had to be visited one by one, because nothing else would wake
    /// them.
    pub n_sweeps: u32,
    /// Whether timers run on in this pause.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub timers_run: bool,
    /// Pauses and stops of some customers, and exceptions from them, each with its operation. The last
    /// one that means somebody says whether they may enter.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub filters: Vec<(u32, Directive)>,
    /// While it is set only some customers enter the newest version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<Canary>,
    /// The reason for the pause, if the safety brake caused it. Since stored format 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brake: Option<BrakeTrip>,
    /// The last publish that changed the journey's anniversary, or its schedule in the customer's
    /// time zone. Since stored format 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer_schedule: Option<crate::schedule::SchedulePublish>,
    /// Whether entries by events wait for the end of this pause. Since stored format 4.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub queues_events: bool,
    /// Entries that were pending at this time are discarded. Since stored format 4.
    #[serde(
        rename = "skipped_at_ms",
        with = "stored::optional_instant",
        default,
        skip_serializing_if = "Option::is_none"
    )]
    pub skipped_at: Option<Timestamp>,
    /// The last stop that has ended. Since stored format 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_stop: Option<StopPeriod>,
}

/// The time in which a journey was stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StopPeriod {
    #[serde(rename = "from_ms", with = "stored::instant")]
    pub(crate) from: Timestamp,
    #[serde(rename = "until_ms", with = "stored::instant")]
    pub(crate) until: Timestamp,
}

/// Who said something, and when.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Instruction {
    /// When.
    #[serde(rename = "at_ms", with = "stored::instant")]
    pub at: Timestamp,
    /// By whom, in their own words; at most [`INSTRUCTOR_SIZE_BYTES_MAX`] bytes.
    pub by: String,
}

impl Instruction {
    /// An instruction; a name that is too long is cut.
    #[must_use]
    pub fn new(at: Timestamp, by: &str) -> Self {
        let end = by.floor_char_boundary(INSTRUCTOR_SIZE_BYTES_MAX);
        let by = by[..end].to_owned();
        Self { at, by }
    }
}

impl JourneyControl {
    /// Why it takes no entries, if it takes none.
    #[must_use]
    pub const fn refusal(&self) -> Option<&'static str> {
        match (&self.paused, &self.stopped) {
            (Some(_), _) => Some("paused"),
            (None, Some(_)) => Some("stopped"),
            (None, None) => None,
        }
    }

    /// The end of the last finished stop, if the journey was in that stop at the given time.
    #[must_use]
    pub fn stopped_until(&self, at: Timestamp) -> Option<Timestamp> {
        let StopPeriod { from, until } = self.last_stop?;
        (from..until).contains(&at).then_some(until)
    }

    /// The same paused; `None` where it is.
    #[must_use]
    pub fn pause(&self, instruction: Instruction) -> Option<Self> {
        self.paused.is_none().then(|| Self {
            paused: Some(instruction),
            ..self.clone()
        })
    }

    /// The same running and open for entries; `None` where it is.
    #[must_use]
    pub fn resume(&self, at: Timestamp) -> Option<Self> {
        self.refusal()?;
        let mut resumed = self.clone();
        resumed.stopped = None;
        resumed.end_pause(at);
        Some(resumed)
    }

    /// Ends its pause, if it has one.
    pub fn end_pause(&mut self, at: Timestamp) {
        if let Some(pause) = &self.paused {
            // A clock that went back makes no pause of less than nothing.
            let at = at.max(pause.at);
            self.paused_total = at.since(self.clock_at(at));
            (self.paused, self.timers_run) = (None, false);
            (self.brake, self.queues_events) = (None, false);
            self.resumed_at = Some(at);
            self.n_sweeps += 1;
        }
    }

    /// The present on a clock that has stood still in every pause that held timers.
    #[must_use]
    pub fn clock_at(&self, now: Timestamp) -> Timestamp {
        let pause = self.paused.as_ref().filter(|_| !self.timers_run);
        let now = pause.map_or(now, |pause| pause.at);
        now.plus(TimeSpan::from_ms(-self.paused_total.ms()))
    }

    /// The same closed for entries, with those inside ended where `ends_running`; `None` where that
    /// changes nothing.
    #[must_use]
    pub fn stop(&self, ends_running: bool, instruction: Instruction) -> Option<Self> {
        let changes = ends_running || self.stopped.is_none();
        changes.then(|| Self {
            stopped: self.stopped.clone().or(Some(instruction)),
            n_endings: self.n_endings + u32::from(ends_running),
            n_sweeps: self.n_sweeps + u32::from(ends_running),
            ..self.clone()
        })
    }

    /// The same, where every customer is to be visited for what the journey asks of them.
    #[must_use]
    pub fn visiting_all(&self) -> Self {
        Self {
            n_sweeps: self.n_sweeps + 1,
            ..self.clone()
        }
    }

    /// Its text, and the hash by which it is stored.
    #[must_use]
    pub fn to_document(&self) -> (String, String) {
        let text = serde_json::to_string(self).expect("numbers and texts are JSON");
        let hash = hash_of(&text);
        (text, hash)
    }

    /// Reads what [`Self::to_document`] wrote.
    ///
    /// # Errors
    /// What is wrong with the text; a field that this build does not know is an error, because it
    /// means something.
    pub fn read(text: &str) -> Result<Self, String> {
        serde_json::from_str(text).map_err(|error| error.to_string())
    }
}

#[cfg(test)]
mod tests;
