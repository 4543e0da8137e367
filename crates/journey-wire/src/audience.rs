//! The counts of an audience and of its proofreading, which the server and the client both add up.

use journey_proto::v1 as wire;

/// Counts each repeated address hash as a duplicate instead of a recipient, and removes it.
pub fn deduplicate_audience(counts: &mut wire::CountAudienceResponse) {
    let n_hashes = counts.address_hashes.len();
    counts.address_hashes.sort_unstable();
    counts.address_hashes.dedup();
    let n_repeated = (n_hashes - counts.address_hashes.len()) as u64;
    counts.duplicates += n_repeated;
    counts.reachable = counts.reachable.saturating_sub(n_repeated);
    counts.unverified = counts.unverified.min(counts.reachable);
}

/// Adds a later page of a proofreading to the earlier ones. Each group keeps its first example.
pub fn add_proofreading(total: &mut wire::ProofreadResponse, page: wire::ProofreadResponse) {
    let mut groups = std::mem::take(&mut total.groups);
    for group in &page.groups {
        match groups.iter_mut().find(|it| it.problem == group.problem) {
            Some(known) => known.count = known.count.saturating_add(group.count),
            None => groups.push(group.clone()),
        }
    }
    *total = wire::ProofreadResponse {
        copies: total.copies.saturating_add(page.copies),
        unsent: total.unsent.saturating_add(page.unsent),
        groups,
        ..page
    };
}
