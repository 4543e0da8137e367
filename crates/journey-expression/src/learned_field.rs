//! The learned fields that expressions can read: `prediction`, `habits` and customer predictions.

/// A field of `prediction` or `habits`, or a prediction in `customer`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LearnedField(u8);

impl LearnedField {
    const PATHS: &[&str] = &[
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
        "customer.churn_risk",
        "customer.expected_purchases",
        "customer.expected_value",
        "customer.lifetime_value",
        "habits.channel",
        "habits.hour",
        "habits.weekday",
        "habits.topic",
    ];

    /// The field's name with its root.
    pub const fn path(self) -> &'static str {
        Self::PATHS[self.0 as usize]
    }

    /// The field's name without its root.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.path().split_once('.').map_or("", |(_, name)| name)
    }

    /// Whether the field belongs to `habits`.
    #[must_use]
    pub fn is_habit(self) -> bool {
        self.path().starts_with("habits")
    }

    /// Whether it is predicted from the customer's purchases.
    #[must_use]
    pub fn is_of_purchases(self) -> bool {
        self.path().starts_with("customer")
    }

    /// The fields of a root.
    pub fn of(root: &str) -> impl Iterator<Item = Self> {
        (0..)
            .map(Self)
            .take(Self::PATHS.len())
            .filter(move |it| it.path().starts_with(root))
    }
}
