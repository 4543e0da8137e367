//! Keeps a few recipient domains that block us from stopping the mail to all other domains.
//!
//! Retries to a blocking domain soon outnumber the successful attempts. If each retry counted as a
//! failure, the breaker would open, and its probes would hit the same mails again. So a domain
//! counts once until it accepts a mail, and only a block by many domains opens the breaker.

use std::collections::BTreeSet;

use crate::limits::BLOCKING_DOMAINS_MAX;
use crate::verdict::{Attempt, AttemptClass, Health};

/// The recipient domains that have blocked a mail and have accepted none since.
#[derive(Debug, Default)]
pub(super) struct BlockingDomains(BTreeSet<String>);

impl BlockingDomains {
    /// Records an attempt and returns its meaning for the breaker.
    pub(super) fn record(&mut self, domain: &str, attempt: &Attempt) -> Health {
        let class = attempt.class;
        let domain = domain.to_ascii_lowercase();
        if class == AttemptClass::Delivered {
            self.0.remove(&domain);
        } else if class == AttemptClass::Blocked {
            if self.0.contains(&domain) {
                return Health::Unknown;
            }
            if self.0.len() < BLOCKING_DOMAINS_MAX {
                self.0.insert(domain);
            }
        }
        attempt.health
    }
}
