//! The care fields that conditions can read.

/// The values of `struggle.reasons`: the name of each detector.
pub const STRUGGLE_REASONS: [&str; 11] = [
    "repeated_failure",
    "rage_clicks",
    "error_codes",
    "channel_hopping",
    "negative_text",
    "no_progress",
    "back_and_forth",
    "long_dwell",
    "failed_payment",
    "error_then_support",
    "error_then_exit",
];

/// A care field in a condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CareField {
    /// How negative or positive the customer feels, from −1 to 1.
    Valence,
    /// The customer's trust, from −1 to 1.
    Trust,
    /// The customer's effort, from 0 to 1.
    Effort,
    /// The customer's urgency, from 0 to 1.
    Urgency,
    /// Whether a recent text of the customer has no score.
    Unknown,
    /// The struggle score, from 0 to 1.
    Score,
    /// The detectors that contribute to the score.
    Reasons,
    /// Whether a struggle is active.
    Active,
    /// The journeys with an active struggle.
    Journeys,
    /// The learned risk of each bad outcome.
    Risk,
    /// The current page.
    Page,
    /// The number of returns to the current page in this visit.
    Returns,
    /// Seconds between the first and last view of the current page in this visit.
    Seconds,
    /// Seconds spent on the previous page.
    Dwell,
    /// The score of each intent.
    Intent,
}

impl CareField {
    /// All fields with their paths.
    pub const PATHS: [(&str, Self); 15] = [
        ("emotion.valence", Self::Valence),
        ("emotion.trust", Self::Trust),
        ("emotion.effort", Self::Effort),
        ("emotion.urgency", Self::Urgency),
        ("emotion.unknown", Self::Unknown),
        ("struggle.score", Self::Score),
        ("struggle.reasons", Self::Reasons),
        ("struggle.active", Self::Active),
        ("struggle.journeys", Self::Journeys),
        ("struggle.risk", Self::Risk),
        ("hesitation.page", Self::Page),
        ("hesitation.returns", Self::Returns),
        ("hesitation.seconds", Self::Seconds),
        ("hesitation.dwell_seconds", Self::Dwell),
        ("intent", Self::Intent),
    ];

    pub(crate) const fn path(self) -> &'static str {
        Self::PATHS[self as usize].0
    }

    /// The fields of a root, by name.
    pub(crate) fn of(root: &str) -> impl Iterator<Item = (&'static str, Self)> {
        Self::PATHS.into_iter().filter_map(move |(path, field)| {
            Some((path.strip_prefix(root)?.strip_prefix('.')?, field))
        })
    }
}
