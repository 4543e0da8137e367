//! Sent emails, bounces and complaints by the time of sending, for the safety brake.
//!
//! A report counts for the cohort of its email, however late it arrives. A cohort begins at every
//! full hour and at every resume, so reports about earlier emails never count after a resume.

use std::collections::BTreeMap;

use journey_types::{MessageStatus, TimeSpan, Timestamp};

use crate::kernel::stored_constants::COHORTS_MAX;
use crate::messaging::contact::TrackedMessage;

const COHORT_LENGTH: TimeSpan = TimeSpan::from_hours(1);

/// The feedback of the newest cohorts, by their start.
pub type Cohorts = BTreeMap<Timestamp, Feedback>;

/// A number of sent emails, and the reports about them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Feedback {
    /// Emails that were sent, including those that bounced.
    pub n_sent: u64,
    /// Emails that bounced.
    pub n_bounced: u64,
    /// Emails that the recipient reported as spam.
    pub n_complained: u64,
}

impl Feedback {
    /// The start of the cohort that contains `at`, or the journey's last resume if that is later.
    #[must_use]
    pub fn cohort(at: Timestamp, resumed_at: Option<Timestamp>) -> Timestamp {
        let past_hour = TimeSpan::from_ms(at.unix_ms().rem_euclid(COHORT_LENGTH.ms()));
        let hour = at.minus(past_hour);
        resumed_at.map_or(hour, |resumed_at| resumed_at.max(hour))
    }

    /// Adds other counts.
    pub const fn add(&mut self, other: Self) {
        self.n_sent += other.n_sent;
        self.n_bounced += other.n_bounced;
        self.n_complained += other.n_complained;
    }
}

pub(crate) fn count_status(
    cohorts: &mut Cohorts,
    from: Option<MessageStatus>,
    message: &TrackedMessage,
) {
    use MessageStatus::{Bounced, Delivered, Sent};
    let becomes = |statuses: &[MessageStatus]| {
        statuses.contains(&message.status) && from.is_none_or(|it| !statuses.contains(&it))
    };
    let more = Feedback {
        n_sent: becomes(&[Sent, Delivered, Bounced]).into(),
        n_bounced: becomes(&[Bounced]).into(),
        n_complained: 0,
    };
    if let Some(cohort) = message.cohort.filter(|_| more != Feedback::default()) {
        add(cohorts, cohort, more);
    }
}

pub(crate) fn count_complaint(cohorts: &mut Cohorts, message: &TrackedMessage) {
    let more = Feedback {
        n_complained: 1,
        ..Feedback::default()
    };
    if let Some(cohort) = message.cohort {
        add(cohorts, cohort, more);
    }
}

pub(crate) fn add(cohorts: &mut Cohorts, cohort: Timestamp, more: Feedback) {
    cohorts.entry(cohort).or_default().add(more);
    if cohorts.len() > COHORTS_MAX {
        cohorts.pop_first();
    }
}
