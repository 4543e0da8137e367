//! The counts of an audience, which the server and the client both add up.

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
