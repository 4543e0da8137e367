//! The results of changes, kept for the pages that follow them.

use std::collections::VecDeque;

use parking_lot::Mutex;

use crate::shell::access::random;
use crate::shell::limits::NOTICES_MAX;

/// The latest notices. A URL contains only the number of a notice, so that a link cannot make the
/// console show a forged text.
#[derive(Debug, Default)]
pub(crate) struct Notices {
    kept: Mutex<VecDeque<(u64, Notice)>>,
}

/// The result of a change, for the user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Notice {
    pub(crate) text: String,
    /// Whether the change failed, in whole or in part.
    pub(crate) is_error: bool,
    /// The label and the URL of a related page.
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
