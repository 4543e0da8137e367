//! What conditions read of how a customer is doing.

/// A name in conditions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CareField {
    /// How good or bad she feels, from −1 to 1.
    Valence,
    /// How far she trusts, from −1 to 1.
    Trust,
    /// How hard things are for her, from 0 to 1.
    Effort,
    /// How much of a hurry she is in, from 0 to 1.
    Urgency,
    /// Whether a recent text of the customer has no score.
    Unknown,
    /// Of her struggle, from 0 to 1.
    Score,
    /// The detectors behind it.
    Reasons,
    /// Whether one has begun and not ended.
    Active,
    /// The journeys in which one has.
    Journeys,
    /// The learned risk of each bad outcome.
    Risk,
    /// The page that she is on.
    Page,
    /// How often she has come back to it in this visit.
    Returns,
    /// Seconds from the first time that she saw it in this visit to the last.
    Seconds,
    /// Seconds that she stayed on the page before.
    Dwell,
    /// The score of each intent.
    Intent,
}

impl CareField {
    /// Each with its path.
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
