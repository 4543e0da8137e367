//! Numbers as people read them, the same in every report.

/// `850ms`, `12s`, `4.5m`, `3h`, `26d`.
#[must_use]
pub fn span(ms: u64) -> String {
    const UNITS: [(u64, &str); 4] = [
        (86_400_000, "d"),
        (3_600_000, "h"),
        (60_000, "m"),
        (1_000, "s"),
    ];
    let Some((unit_ms, unit)) = UNITS.into_iter().find(|(unit_ms, _)| ms >= *unit_ms) else {
        return if ms == 0 {
            "0s".to_owned()
        } else {
            format!("{ms}ms")
        };
    };
    format!("{}{unit}", short(ms as f64 / unit_ms as f64))
}

/// `12%`, `0.4%`, of a share from 0 to 1.
#[must_use]
pub fn percent(share: f64) -> String {
    format!("{}%", short(share * 100.0))
}

/// The same of two counts; nothing of nothing.
#[must_use]
pub fn share(part: u64, whole: u64) -> String {
    match whole {
        0 => String::new(),
        _ => percent(part as f64 / whole as f64),
    }
}

/// `a → b ×3 → c`.
#[must_use]
pub fn walk(steps: &[String]) -> String {
    let runs = steps.chunk_by(|one, next| one == next);
    let runs = runs.map(|run| match run.len() {
        1 => run[0].clone(),
        n => format!("{} ×{n}", run[0]),
    });
    runs.collect::<Vec<_>>().join(" → ")
}

/// With one decimal below ten, where it has one.
fn short(number: f64) -> f64 {
    match number < 10.0 {
        true => (number * 10.0).round() / 10.0,
        false => number.round(),
    }
}
