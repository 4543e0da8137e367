//! Limits the entries that record no change. The log keeps only its latest entries, so failed calls
//! and sign-ins could otherwise displace the changes.

use journey_node::node::Node;
use journey_node::rate_limit::WindowLimit;
use journey_types::{TimeSpan, Timestamp};

use crate::limits::{
    AUDITED_FAILED_CALLS_PER_DAY, AUDITED_FAILED_CALLS_PER_MONTH,
    AUDITED_FAILED_SIGN_INS_PER_MONTH, AUDITED_SIGN_INS_PER_DAY, AUDITED_SIGN_INS_PER_MONTH,
    SIGN_IN_WINDOW,
};

const DAY: TimeSpan = TimeSpan::from_days(1);
const MONTH: TimeSpan = TimeSpan::from_days(30);

/// A kind of entry that has its own limit on each node.
#[derive(Debug, Clone, Copy, Hash)]
pub(crate) enum Budget<'a> {
    /// The failed calls of a caller.
    FailedCalls(&'a str),
    /// The sign-ins of a user.
    SignIns(&'a str),
    /// The failed sign-ins of a user, or of all unknown email addresses.
    FailedSignIns(Option<&'a str>),
    /// The failed sign-ins of all email addresses.
    AllFailedSignIns,
    /// The attempts that a limit has rejected, for a user or for all unknown email addresses.
    Lockouts(Option<&'a str>),
    /// The notices that entries of one kind are omitted for a caller.
    Omissions { caller: &'a str, kind: &'a str },
}

impl Budget<'_> {
    fn limits(self) -> Vec<WindowLimit> {
        let limit = |n_max, period| WindowLimit { n_max, period };
        match self {
            Self::FailedCalls(_) => vec![
                limit(AUDITED_FAILED_CALLS_PER_DAY, DAY),
                limit(AUDITED_FAILED_CALLS_PER_MONTH, MONTH),
            ],
            Self::SignIns(_) | Self::FailedSignIns(_) => vec![
                limit(AUDITED_SIGN_INS_PER_DAY, DAY),
                limit(AUDITED_SIGN_INS_PER_MONTH, MONTH),
            ],
            Self::AllFailedSignIns => vec![limit(AUDITED_FAILED_SIGN_INS_PER_MONTH, MONTH)],
            Self::Lockouts(_) => vec![limit(1, SIGN_IN_WINDOW)],
            Self::Omissions { .. } => vec![limit(1, DAY)],
        }
    }

    /// Counts an entry, and returns whether it is within the limit.
    pub(crate) fn admit(self, node: &Node, now: Timestamp) -> bool {
        let entries = &node.audit_budget.entries;
        entries.admit(self, &self.limits(), now).is_ok()
    }

    /// Reverts [`Self::admit`].
    pub(super) fn refund(self, node: &Node, admitted_at: Timestamp) {
        node.audit_budget.entries.refund(self, admitted_at);
    }
}
