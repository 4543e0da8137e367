//! What a change has answered, for the page that is shown after it.

use std::collections::VecDeque;

use parking_lot::Mutex;

use crate::shell::access::random;
use crate::shell::limits::NOTICES_MAX;

/// The latest answers, by number. An address names one by its number alone, so that no link can
/// put words into the console's mouth.
#[derive(Debug, Default)]
pub(crate) struct Notices {
    kept: Mutex<VecDeque<(u64, Notice)>>,
}

/// An answer, for people.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Notice {
    pub(crate) text: String,
    /// It went wrong, or in part.
    pub(crate) is_error: bool,
    /// The label and the address of a related page.
    pub(crate) link: Option<(&'static str, String)>,
}

impl Notices {
    pub(crate) fn keep(&self, notice: Notice) -> u64 {
        // Neither another user nor another node behind a load balancer has the same number.
        let number = u64::from_le_bytes(random());
        let mut kept = self.kept.lock();
        if kept.len() == NOTICES_MAX {
            kept.pop_front();
        }
        kept.push_back((number, notice));
        number
    }

    pub(crate) fn get(&self, number: &str) -> Option<Notice> {
        let number: u64 = number.parse().ok()?;
        let kept = self.kept.lock();
        let found = kept.iter().find(|(known, _)| *known == number);
        found.map(|(_, notice)| notice.clone())
    }
}
