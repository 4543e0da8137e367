//! Subtracts the copies of a broadcast that go to an address which has one already. Each page runs
//! its customers apart from the others, so only the sum can find them.

use std::collections::HashSet;

use journey_proto::v1 as wire;

/// The pages without the duplicate copies.
pub(super) fn subtracted(pages: &[wire::ForecastResponse]) -> Vec<wire::ForecastResponse> {
    let mut pages = pages.to_vec();
    let (mut seen_live, mut seen_changed) = (HashSet::new(), HashSet::new());
    for page in &mut pages {
        let n_live = page
            .live
            .as_mut()
            .map_or(0, |live| subtract(live, &mut seen_live));
        if let Some(changed) = &mut page.changed {
            let n_added = subtract(changed, &mut seen_changed) - n_live;
            lower(page.more_messages.as_mut(), n_added);
            lower(page.affected_customers.as_mut(), n_added.abs());
        }
    }
    pages
}

/// Returns the number of duplicates.
fn subtract(forecast: &mut wire::MessageForecast, seen: &mut HashSet<u64>) -> i64 {
    let mut n_duplicates = 0;
    for copy in &forecast.copies {
        let entry = forecast.messages.get_mut(copy.entry as usize);
        let Some(entry) = entry.filter(|entry| !seen.insert(copy.hash) && entry.count > 0) else {
            continue;
        };
        entry.cost_millionths -= entry.cost_millionths / entry.count;
        entry.count -= 1;
        lower(forecast.days.get_mut(entry.day as usize), 1);
        lower(forecast.total.as_mut(), 1);
        if copy.is_only_message {
            lower(forecast.recipients.as_mut(), 1);
            let n_customers = forecast.customers_by_messages.entry(1).or_default();
            *n_customers = n_customers.saturating_sub(1);
        }
        n_duplicates += 1;
    }
    n_duplicates
}

const fn lower(sum: Option<&mut wire::ForecastSum>, by: i64) {
    if let Some(sum) = sum {
        sum.sum -= by;
    }
}
