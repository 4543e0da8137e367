//! Warns if old events start journeys as if they had happened today, or are too old to start them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use journey_client::{Client, ClientError, Pages, wire, wire_to_timestamp};
use journey_event_files::ImportPlan;
use journey_types::{TimeSpan, Timestamp};
use tonic::Code;

use super::batches::ReadEvent;
use crate::output::remark;

/// From this age on an event is none that was only on its way: phones that were offline over a long
/// weekend send theirs within it.
const OLD_FROM: TimeSpan = TimeSpan::from_days(3);
/// Journeys of one page.
const PAGE_SIZE: u32 = 1_000;

/// What old events would start. Of each file the first is told.
#[derive(Debug, Default)]
pub(super) struct OldEvents {
    now: Timestamp,
    /// Set until the first old event, at which the journeys are listed.
    client: Option<Client>,
    /// A journey by the event that lets customers in, and how old that may be.
    entered_by: BTreeMap<String, (String, TimeSpan)>,
    told: Option<Arc<str>>,
    /// The journey with the lowest `max_age` for each event name, and that age.
    strictest: BTreeMap<String, (String, TimeSpan)>,
    has_noted_skip: bool,
}

impl OldEvents {
    pub(super) fn new(client: &Client) -> Self {
        Self {
            now: now(),
            client: Some(client.clone()),
            ..Self::default()
        }
    }

    /// Warns if an old event may trigger a journey. The journeys are listed only for an old event,
    /// because the `ingest` role may not list them. A failure does not stop the import.
    pub(super) async fn check(&mut self, read: &ReadEvent) {
        let occurred_at = read.event.occurred_at.as_ref().map(wire_to_timestamp);
        // A list import has its own notice, and no --history.
        let is_of_list = read.event.source == ImportPlan::SOURCE;
        if is_of_list || occurred_at.is_none_or(|at| self.now.since(at) <= OLD_FROM) {
            return;
        }
        if let Some(client) = self.client.take() {
            match self.load_journeys(&client).await {
                Ok(()) => {}
                Err(ClientError::Refused { status }) if status.code() == Code::PermissionDenied => {
                    remark(format_args!(
                        "journeyctl: warning: {}:{}: `{}` is an old event and may trigger journeys \
                         as if it had happened now; import past events with --history, which \
                         triggers no journeys",
                        read.file, read.line, read.event.name
                    ));
                }
                Err(error) => remark(format_args!(
                    "journeyctl: cannot check which journeys old events would trigger: {error}"
                )),
            }
        }
        self.look_at(read);
        self.note_skip(read);
    }

    async fn load_journeys(&mut self, client: &Client) -> Result<(), ClientError> {
        let request = wire::ListJourneysRequest {
            page_size: PAGE_SIZE,
            ..Default::default()
        };
        let mut pages = Pages::new(request, |it| client.list_journeys(it));
        while let Some(page) = pages.next().await? {
            for journey in page.journeys.iter().filter(|it| it.stopped.is_none()) {
                self.add(journey);
            }
        }
        Ok(())
    }

    fn add(&mut self, journey: &wire::Journey) {
        let mut max_ages = BTreeMap::new();
        for entry in &journey.entry_events {
            let max_age = match entry.max_age_ms {
                0 => TimeSpan::from_ms(i64::MAX),
                ms => TimeSpan::from_ms(i64::try_from(ms).unwrap_or(i64::MAX)),
            };
            let known = self.entered_by.entry(entry.name.clone());
            let known = known.or_insert_with(|| (journey.id.clone(), max_age));
            if known.1 < max_age {
                *known = (journey.id.clone(), max_age);
            }
            let highest = max_ages.entry(&entry.name).or_insert(max_age);
            if *highest < max_age {
                *highest = max_age;
            }
        }
        for (name, max_age) in max_ages {
            let known = self.strictest.entry(name.clone());
            let known = known.or_insert_with(|| (journey.id.clone(), max_age));
            if known.1 > max_age {
                *known = (journey.id.clone(), max_age);
            }
        }
    }

    /// Reports the first event of the run that is too old for one of its journeys.
    fn note_skip(&mut self, read: &ReadEvent) {
        let (Some((journey, max_age)), Some(occurred_at)) = (
            self.strictest.get(&read.event.name),
            read.event.occurred_at.as_ref().map(wire_to_timestamp),
        ) else {
            return;
        };
        if self.has_noted_skip || self.now.since(occurred_at) <= *max_age {
            return;
        }
        remark(format_args!(
            "journeyctl: note: {}:{}: `{}` of {occurred_at} is too old to start journey \
             `{journey}`; to allow such events, set `max_age` on the trigger before you ingest \
             them; --history silences this note",
            read.file, read.line, read.event.name
        ));
        self.has_noted_skip = true;
    }

    /// Says so when the event is the first old one of its file that lets its customer in.
    fn look_at(&mut self, read: &ReadEvent) {
        if self
            .told
            .as_ref()
            .is_some_and(|file| Arc::ptr_eq(file, &read.file))
        {
            return;
        }
        let (Some((journey, max_age)), Some(occurred_at)) = (
            self.entered_by.get(&read.event.name),
            read.event.occurred_at.as_ref().map(wire_to_timestamp),
        ) else {
            return;
        };
        let age = self.now.since(occurred_at);
        if age <= OLD_FROM || age > *max_age {
            return;
        }
        remark(format_args!(
            "journeyctl: warning: {}:{}: `{}` of {occurred_at} can enroll its customer in journey \
             `{journey}` as if it had happened now, unless it is a duplicate; import past events \
             with --history, which triggers no journeys",
            read.file, read.line, read.event.name
        ));
        self.told = Some(Arc::clone(&read.file));
    }
}

#[expect(clippy::disallowed_methods, reason = "how old a file's events are")]
fn now() -> Timestamp {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    let now = now.as_ref().map_or(0, Duration::as_millis);
    Timestamp::from_unix_ms(i64::try_from(now).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests;
