//! The report of a parallel run, which the server and the client both add up.

use journey_proto::v1 as wire;

use crate::instant::timestamp_from_wire;

/// Maximum number of listed findings of one kind. More examples do not help to find the cause, and
/// all lists together stay below 1 MiB. The counts remain exact.
const FINDINGS_PER_KIND_MAX: usize = 200;

/// Adds a later page of a comparison to the earlier ones. Findings are ordered by kind and time.
pub fn add_comparison(
    total: &mut wire::CompareParallelRunResponse,
    mut page: wire::CompareParallelRunResponse,
) {
    for (sums, counts) in [
        (&mut page.counts, &total.counts),
        (&mut page.log_rows_by_day, &total.log_rows_by_day),
    ] {
        for (key, count) in counts {
            let sum = sums.entry(key.clone()).or_default();
            *sum = sum.saturating_add(*count);
        }
    }
    page.findings.append(&mut total.findings);
    page.findings.sort_by_cached_key(|it| {
        let at = it.here_at.or(it.there_at);
        let at = at.as_ref().map(timestamp_from_wire);
        (it.kind.clone(), at, it.customer_id.clone())
    });
    let kinds = page.findings.chunk_by(|one, other| one.kind == other.kind);
    let listed = kinds.flat_map(|it| it.iter().take(FINDINGS_PER_KIND_MAX));
    *total = wire::CompareParallelRunResponse {
        findings: listed.cloned().collect(),
        ..page
    };
}
