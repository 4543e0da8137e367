//! The counts of an audience and of its proofreading, which the server and the client both add up.

use journey_proto::v1 as wire;

/// Every count of an audience.
pub const fn audience_counts(page: &mut wire::CountAudienceResponse) -> [&mut u64; 16] {
    [
        &mut page.scanned,
        &mut page.matching,
        &mut page.reachable,
        &mut page.no_consent,
        &mut page.no_address,
        &mut page.suppressed,
        &mut page.held_out,
        &mut page.paused,
        &mut page.unverified,
        &mut page.failed,
        &mut page.duplicates,
        &mut page.finished,
        &mut page.time_passed,
        &mut page.other_path,
        &mut page.unsent,
        &mut page.held_back,
    ]
}

/// Adds a later page of an audience to the earlier ones. [`deduplicate_audience`] finds the addresses
/// that they share.
pub fn add_audience(
    total: &mut wire::CountAudienceResponse,
    mut page: wire::CountAudienceResponse,
) {
    for (sum, count) in audience_counts(total)
        .into_iter()
        .zip(audience_counts(&mut page))
    {
        *sum = sum.saturating_add(*count);
    }
    if total.condition_error.is_empty() {
        total.condition_error = page.condition_error;
    }
    total.sample.extend(page.sample);
    total.address_hashes.extend(page.address_hashes);
    total.progress = page.progress;
}

/// Counts each repeated address hash as a duplicate instead of a recipient, and removes it. Returns
/// their number.
pub fn deduplicate_audience(counts: &mut wire::CountAudienceResponse) -> u64 {
    let n_hashes = counts.address_hashes.len();
    // A stable sort merges the sorted hashes of earlier pages in linear time.
    counts.address_hashes.sort();
    counts.address_hashes.dedup();
    let n_repeated = (n_hashes - counts.address_hashes.len()) as u64;
    counts.duplicates += n_repeated;
    counts.reachable = counts.reachable.saturating_sub(n_repeated);
    counts.unverified = counts.unverified.min(counts.reachable);
    n_repeated
}

/// Adds a later page of a proofreading to the earlier ones. Each group keeps its first example.
pub fn add_proofreading(total: &mut wire::ProofreadResponse, page: wire::ProofreadResponse) {
    let earlier = std::mem::replace(total, page);
    total.copies = total.copies.saturating_add(earlier.copies);
    total.unsent = total.unsent.saturating_add(earlier.unsent);
    total.late = total.late.saturating_add(earlier.late);
    total.unchecked = total.unchecked.saturating_add(earlier.unchecked);
    for group in std::mem::replace(&mut total.groups, earlier.groups) {
        match total
            .groups
            .iter_mut()
            .find(|known| known.problem == group.problem)
        {
            Some(known) => known.count = known.count.saturating_add(group.count),
            None => total.groups.push(group),
        }
    }
    if let Some((mut audience, page)) = earlier.audience.zip(total.audience.take()) {
        add_audience(&mut audience, page);
        total.unsent = total
            .unsent
            .saturating_add(deduplicate_audience(&mut audience));
        total.audience = Some(audience);
    }
    for (pace, known) in total.channels.iter_mut().zip(earlier.channels) {
        pace.copies = pace.copies.saturating_add(known.copies);
        pace.queued = pace.queued.saturating_add(known.queued);
    }
    for (reason, count) in earlier.deferred {
        let sum = total.deferred.entry(reason).or_default();
        *sum = sum.saturating_add(count);
    }
    let starts = total.starts_at.into_iter().chain(earlier.starts_at);
    total.starts_at = starts.min_by_key(|at| at.seconds);
    let ends = total.ends_at.into_iter().chain(earlier.ends_at);
    total.ends_at = ends.max_by_key(|at| at.seconds);
    total.broken_links.extend(earlier.broken_links);
    total.assumed_steps.extend(earlier.assumed_steps);
    total.assumed_steps.sort();
    total.assumed_steps.dedup();
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(hashes: &[u64]) -> wire::ProofreadResponse {
        wire::ProofreadResponse {
            copies: hashes.len() as u64,
            audience: Some(wire::CountAudienceResponse {
                reachable: hashes.len() as u64,
                address_hashes: hashes.to_vec(),
                ..Default::default()
            }),
            ..Default::default()
        }
    }

    #[test]
    fn an_address_on_several_pages_is_one_recipient() {
        let mut total = page(&[1, 2]);
        add_proofreading(&mut total, page(&[2, 3]));
        add_proofreading(&mut total, page(&[1]));
        assert_eq!((total.copies, total.unsent), (5, 2));
        let audience = total.audience.unwrap();
        assert_eq!((audience.reachable, audience.duplicates), (3, 2));
    }

    #[test]
    fn a_page_of_an_older_node_leaves_the_audience_unknown() {
        let mut total = page(&[1]);
        add_proofreading(&mut total, wire::ProofreadResponse::default());
        add_proofreading(&mut total, page(&[2]));
        assert_eq!((total.copies, total.audience), (2, None));
    }
}
