//! Removes error texts from counts, because an error can quote a customer's data.

use journey_types::StoredFormat;

use super::skip_reasons::Placeholder;
use super::{JourneyCounts, SkipReasons, add_one};
use crate::kernel::SkipReason;

/// The reason codes whose details come from documents or from the engine. Replicas must agree on
/// this list, so it never changes.
const IMPERSONAL_CODES: [&str; 4] = ["cap_reached", "deferred_too_long", "exclusive", "struggle"];

/// The reason without its details, if those can quote a customer.
fn without_error_text(reason: &str) -> &str {
    match reason.split_once(": ") {
        Some((code, _)) if !IMPERSONAL_CODES.contains(&code) => code,
        Some(_) | None => reason,
    }
}

impl JourneyCounts {
    pub(super) fn count_skipped(&mut self, reason: &str, format: StoredFormat) {
        let key = if format >= StoredFormat::COUNTS_WITHOUT_ERROR_TEXTS {
            without_error_text(reason)
        } else {
            reason
        };
        add_one(&mut self.refused, key);
    }

    /// Removes the error texts that no erasure would find: those in the keys of `refused`, and those
    /// of skip reasons whose example customer was removed. Returns whether there were any.
    ///
    /// Replicas do so from stored format 5 on. Until then, only readers do.
    pub fn remove_error_texts(&mut self) -> bool {
        let has_text = |reason: &String, _: &mut u64| without_error_text(reason) != reason;
        let removed: Vec<_> = self.refused.extract_if(.., has_text).collect();
        let mut was_one = !removed.is_empty();
        for (reason, n) in removed {
            let code = without_error_text(&reason).to_owned();
            *self.refused.entry(code).or_default() += n;
        }
        for skip_reasons in self.skip_reasons.values_mut() {
            was_one |= remove_from_placeholders(skip_reasons);
        }
        was_one
    }
}

fn remove_from_placeholders(skip_reasons: &mut SkipReasons) -> bool {
    let placeholders = [Placeholder::ERASED.customer, Placeholder::MOVED.customer];
    let removed = skip_reasons.kept.extract_if(.., |reason, met| {
        placeholders.contains(&met.customer.customer.as_str()) && with_code_only(reason) != *reason
    });
    let removed: Vec<_> = removed.collect();
    let was_one = !removed.is_empty();
    for (reason, met) in removed {
        skip_reasons.count(&with_code_only(&reason), met);
    }
    was_one
}

fn with_code_only(reason: &SkipReason) -> SkipReason {
    let mut reason = reason.clone();
    // A placeholder has already replaced the details of the other kinds.
    if let SkipReason::EntryRefused(text)
    | SkipReason::MessageRefused(text)
    | SkipReason::MessageDeferred(text) = &mut reason
    {
        text.truncate(without_error_text(text).len());
    }
    reason
}

#[cfg(test)]
mod tests {
    use journey_types::{CustomerKey, Timestamp};

    use super::*;
    use crate::kernel::{Count, JourneyPlace};

    fn counts_in(format: StoredFormat) -> JourneyCounts {
        let mut counts = JourneyCounts::default();
        for name in ["ann", "bob"] {
            let customer = CustomerKey {
                workspace: "shop".parse().unwrap(),
                customer: name.parse().unwrap(),
            };
            let error = format!("render_failed: `{name}'s birthday` is not a date");
            let entry = Count::EntryRefused {
                reason: "key_invalid",
                place: Some(&JourneyPlace::Enrollment),
                detail: &error,
            };
            let capped = Count::MessageRefused("cap_reached: daily");
            for count in [entry, capped, Count::MessageRefused(&error)] {
                counts.record(count, &customer, Timestamp::EPOCH, format);
            }
        }
        counts
    }

    #[test]
    fn counts_of_an_earlier_format_lose_their_error_texts_and_keep_their_totals() {
        let mut earlier = counts_in(StoredFormat::new(4));
        assert_eq!(earlier.refused.len(), 3);
        assert!(earlier.remove_error_texts());
        assert_eq!(earlier, counts_in(StoredFormat::BASE));
        assert_eq!(earlier.refused["render_failed"], 2);
        assert_eq!(earlier.refused["cap_reached: daily"], 2);
    }

    #[test]
    fn only_the_erased_customer_disappears_from_the_skip_reasons() {
        let mut counts = counts_in(StoredFormat::BASE);
        assert!(counts.forget(|it| it.customer.as_str() == "ann"));
        assert!(counts.remove_error_texts());
        assert!(!counts.remove_error_texts());
        let text = format!("{counts:?}");
        assert!(!text.contains("ann's") && text.contains("bob's"), "{text}");
        assert_eq!(counts.n_evaluated(&JourneyPlace::Enrollment), 2);
    }
}
