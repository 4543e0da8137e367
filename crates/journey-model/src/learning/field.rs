//! The fields of `prediction` and `habits` that expressions can read.

/// A field of `prediction` or `habits`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LearnedField(u8);

impl LearnedField {
    const PATHS: [&str; 14] = [
        "prediction.goal",
        "prediction.goal_low",
        "prediction.goal_high",
        "prediction.leave",
        "prediction.leave_low",
        "prediction.leave_high",
        "prediction.give_up",
        "prediction.give_up_low",
        "prediction.give_up_high",
        "prediction.cases",
        "habits.channel",
        "habits.hour",
        "habits.weekday",
        "habits.topic",
    ];

    pub(crate) const fn path(self) -> &'static str {
        Self::PATHS[self.0 as usize]
    }

    /// Without its root.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.path().split_once('.').map_or("", |(_, name)| name)
    }

    /// Whether it is of `habits`.
    #[must_use]
    pub fn is_habit(self) -> bool {
        self.path().starts_with("habits")
    }

    pub(crate) fn of(root: &str) -> impl Iterator<Item = Self> {
        (0..)
            .map(Self)
            .take(Self::PATHS.len())
            .filter(move |it| it.path().starts_with(root))
    }
}
