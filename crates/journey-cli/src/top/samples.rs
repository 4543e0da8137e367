//! What a node exports for Prometheus, read again, and what changed between two looks.

use std::collections::BTreeMap;

/// Every series with its value, as `name{label="value"}`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Samples {
    series: BTreeMap<String, f64>,
}

impl Samples {
    /// Of the text of `/metrics`; what is no series is left out.
    pub(crate) fn read(text: &str) -> Self {
        let lines = text.lines().filter(|line| !line.starts_with('#'));
        let series = lines.filter_map(|line| {
            let (series, value) = line.rsplit_once(' ')?;
            Some((series.to_owned(), value.parse().ok()?))
        });
        Self {
            series: series.collect(),
        }
    }

    /// The sum of a metric's series that have this label, such as `state="active"`; of all of them
    /// when it is empty.
    pub(crate) fn sum(&self, metric: &str, label: &str) -> f64 {
        let of_metric = self.of_metric(metric);
        let meant = of_metric.filter(|(labels, _)| labels.contains(label));
        // `sum` would make -0 of nothing.
        meant.fold(0.0, |sum, (_, value)| sum + value)
    }

    /// How much counters and histograms have grown since an earlier look; one that is less began
    /// anew with its process.
    pub(crate) fn since(&self, earlier: &Self) -> Self {
        let grown = self.series.iter().map(|(series, now)| {
            let then = earlier.series.get(series).copied().unwrap_or(0.0);
            let grown = if then > *now { *now } else { *now - then };
            (series.clone(), grown)
        });
        Self {
            series: grown.collect(),
        }
    }

    /// The value below which that share of a histogram's values lies, in its unit; `None` where it
    /// counted nothing.
    pub(crate) fn quantile(&self, histogram: &str, label: &str, share: f64) -> Option<f64> {
        let mut buckets: Vec<(f64, f64)> = Vec::new();
        for (labels, n) in self.of_metric(&format!("{histogram}_bucket")) {
            let bound = labels.split("le=\"").nth(1)?.split('"').next()?;
            let bound: f64 = bound.parse().ok()?;
            if !labels.contains(label) {
                continue;
            }
            match buckets.iter_mut().find(|(known, _)| *known == bound) {
                Some((_, sum)) => *sum += n,
                None => buckets.push((bound, n)),
            }
        }
        buckets.sort_by(|(one, _), (other, _)| one.total_cmp(other));
        let wanted = buckets.last()?.1 * share;
        let mut below = (0.0, 0.0);
        for (bound, n) in buckets {
            if n >= wanted && n > 0.0 {
                // Beyond the last bound nobody knows how far.
                let width = if bound.is_finite() {
                    bound - below.0
                } else {
                    0.0
                };
                let within = (wanted - below.1) / (n - below.1).max(f64::MIN_POSITIVE);
                return Some(width.mul_add(within, below.0));
            }
            below = (bound, n);
        }
        None
    }

    /// Adds another node's.
    pub(crate) fn add(&mut self, other: &Self) {
        for (series, value) in &other.series {
            *self.series.entry(series.clone()).or_default() += value;
        }
    }

    /// The series of exactly that metric, by their labels.
    fn of_metric<'f>(&'f self, metric: &'f str) -> impl Iterator<Item = (&'f str, f64)> {
        let from = self.series.range(metric.to_owned()..);
        let named = from.take_while(move |(series, _)| series.starts_with(metric));
        named.filter_map(move |(series, value)| {
            let labels = &series[metric.len()..];
            (labels.is_empty() || labels.starts_with('{')).then_some((labels, *value))
        })
    }
}

#[cfg(test)]
mod tests;
