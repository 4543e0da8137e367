//! The operators of the condition builder, each with its forms in CEL.
//!
//! The first form is written. The others are the usual hand-written forms, which are only read. A
//! form with a default is listed only if the default gives the operator's result for a missing value.
//! A message operator without a period is written in its second form.
//!
//! ```text
//!   $F  the subject's path          $O  the same with `?`           $S  the name, as text
//!   $T  a text                      $D  a date                      $K  the property of a total
//!   $N  a number                    $P  a number above 0            $Z  a number, 0 or more
//!   $C  a count                     $U  a period                    $W  an optional `, period`
//!   $M  the filter that selects the events of one message
//! ```

/// The operators for one type of value, or for one subject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Group {
    /// Comparisons of text. They are case-sensitive.
    Text,
    /// Comparisons of numbers, including text that spells a number.
    Number,
    /// True and false.
    Bool,
    /// Comparisons of dates and times.
    Time,
    /// The items of a list.
    List,
    /// Whether a value of any type exists.
    Presence,
    /// Counts of past events.
    Event,
    /// Sums over past events.
    Total,
    /// Receipt of one message, and engagement with it.
    Message,
    /// Segment membership.
    Segment,
    /// Running journeys.
    Journey,
    /// Consent.
    Consent,
}

impl Group {
    /// The name for people.
    #[must_use]
    pub const fn label(self) -> &'static str {
        match self {
            Self::Text => "Text",
            Self::Number => "Number",
            Self::Bool => "True or false",
            Self::Time => "Date",
            Self::List => "List",
            Self::Presence => "Any type",
            Self::Event => "Past event",
            Self::Total => "Event total",
            Self::Message => "Message",
            Self::Segment => "Segment",
            Self::Journey => "Journey",
            Self::Consent => "Consent",
        }
    }
}

/// The type of the value that an operator compares with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operand {
    /// Any text.
    Text,
    /// A whole or decimal number.
    Number,
    /// A number of events.
    Count,
    /// A date such as `2026-01-05`.
    Date,
}

/// An operator.
#[derive(Debug, PartialEq, Eq)]
pub struct Operator {
    /// The value of the operator in a form.
    pub id: &'static str,
    /// The words between the subject and the value.
    pub label: &'static str,
    /// Its group.
    pub group: Group,
    pub(super) forms: &'static [&'static str],
}

impl Operator {
    /// The operator with that id.
    #[must_use]
    pub fn of(id: &str) -> Option<&'static Self> {
        OPERATORS.iter().find(|it| it.id == id)
    }

    /// The type of its value, if it takes one.
    #[must_use]
    pub fn operand(&self) -> Option<Operand> {
        let holes = [
            ("$T", Operand::Text),
            ("$N", Operand::Number),
            ("$C", Operand::Count),
            ("$D", Operand::Date),
        ];
        let mut holes = holes.into_iter();
        holes.find_map(|(hole, operand)| self.forms[0].contains(hole).then_some(operand))
    }

    /// Whether it takes a period.
    #[must_use]
    pub fn has_period(&self) -> bool {
        self.forms[0].contains("$U") || self.forms[0].contains("$W")
    }
}

macro_rules! operators {
    ($($group:ident $id:literal $label:literal $forms:tt)*) => {
        &[$(Operator { id: $id, label: $label, group: Group::$group, forms: &$forms }),*]
    };
}

/// All operators, by group. Text is compared through `string`, so that `7.0` does not equal 7.
pub const OPERATORS: &[Operator] = operators! {
    Text "is" "is"
        ["isTrue(string($F) == $T)", "$F == $T", "$O.orValue('') == $T", "$O.orValue(null) == $T"]
    Text "is_not" "is not"
        ["!isTrue(string($F) == $T)", "$O.orValue('') != $T", "$O.orValue(null) != $T"]
    Text "contains" "contains"
        ["isTrue(string($F).contains($T))", "$F.contains($T)", "$O.orValue('').contains($T)"]
    Text "not_contains" "does not contain"
        ["!isTrue(string($F).contains($T))", "!$O.orValue('').contains($T)"]
    Text "starts_with" "starts with"
        ["isTrue(string($F).startsWith($T))", "$F.startsWith($T)", "$O.orValue('').startsWith($T)"]
    Text "ends_with" "ends with"
        ["isTrue(string($F).endsWith($T))", "$F.endsWith($T)", "$O.orValue('').endsWith($T)"]
    Text "is_other" "is set and is not" ["isTrue(string($F) != $T)", "$F != $T"]

    Number "greater" "is greater than" ["isTrue($F > $N)", "$F > $N", "$O.orValue(0) > $Z"]
    Number "at_least" "is at least" ["isTrue($F >= $N)", "$F >= $N", "$O.orValue(0) >= $P"]
    Number "less" "is less than" ["isTrue($F < $N)", "$F < $N"]
    Number "at_most" "is at most" ["isTrue($F <= $N)", "$F <= $N"]
    Number "equals" "equals" ["isTrue($F == $N)", "$F == $N", "$O.orValue(0) == $P"]
    Number "not_equals" "does not equal" ["!isTrue($F == $N)", "$O.orValue(0) != $P"]

    Bool "true" "is true" ["isTrue($F == true)", "$F", "$F == true", "$O.orValue(false)"]
    Bool "false" "is false" ["isTrue($F == false)", "!$F", "$F == false"]
    Bool "not_true" "is false or not set" ["!isTrue($F == true)", "!$O.orValue(false)"]

    Time "before" "is before"
        ["isTrue($F < timestamp($D))", "$F < timestamp($D)", "timestamp($F) < timestamp($D)"]
    Time "from" "is on or after"
        ["isTrue($F >= timestamp($D))", "$F >= timestamp($D)", "timestamp($F) >= timestamp($D)"]
    Time "within_last" "is within the last" ["isTrue($F <= now && $F > now - span($U))"]
    Time "not_within_last" "is not within the last" ["!isTrue($F <= now && $F > now - span($U))"]
    Time "within_next" "is within the next"
        ["isTrue($F > now && $F <= now + span($U))", "$F > now && $F - now <= span($U)"]
    Time "older" "is older than" ["isTrue($F < now - span($U))", "now - $F > span($U)"]
    Time "past" "is in the past" ["isTrue($F < now)", "$F < now"]
    Time "future" "is in the future" ["isTrue($F > now)", "$F > now"]

    List "includes" "includes" ["isTrue($T in $F)", "$T in $F", "$T in $O.orValue([])"]
    List "not_includes" "does not include" ["!isTrue($T in $F)", "!($T in $O.orValue([]))"]

    Presence "set" "is set" ["isTrue($F != null)", "has($F)", "$F != null", "$O.hasValue()"]
    Presence "not_set" "is not set" ["!isTrue($F != null)", "!has($F)", "!$O.hasValue()"]

    Event "did" "happened" ["history.count($S$W) > 0", "!history.absent($S$W)"]
    Event "did_not" "did not happen" ["history.absent($S$W)", "history.count($S$W) == 0"]
    Event "did_at_least" "happened at least" ["history.count($S$W) >= $C"]
    Event "did_more" "happened more than" ["history.count($S$W) > $C"]
    Event "did_at_most" "happened at most" ["history.count($S$W) <= $C"]
    Event "did_fewer" "happened fewer than" ["history.count($S$W) < $C"]
    Event "did_exactly" "happened exactly" ["history.count($S$W) == $C"]

    Total "total_greater" "is more than" ["history.sum($S, $K$W) > $N"]
    Total "total_at_least" "reaches" ["history.sum($S, $K$W) >= $N"]
    Total "total_less" "is below" ["history.sum($S, $K$W) < $N"]

    Message "received" "was received"
        ["history.count('journeyd.message_sent', $U, $M) > 0", "history.last('journeyd.message_sent', $M) != null"]
    Message "not_received" "was not received"
        ["history.absent('journeyd.message_sent', $U, $M)", "history.last('journeyd.message_sent', $M) == null"]
    Message "opened" "was opened"
        ["history.count('journeyd.message_opened', $U, $M) > 0", "history.last('journeyd.message_opened', $M) != null"]
    Message "not_opened" "was not opened"
        ["history.absent('journeyd.message_opened', $U, $M)", "history.last('journeyd.message_opened', $M) == null"]
    Message "clicked" "was clicked"
        ["history.count('message_clicked', $U, $M) > 0", "history.last('message_clicked', $M) != null"]
    Message "not_clicked" "was not clicked"
        ["history.absent('message_clicked', $U, $M)", "history.last('message_clicked', $M) == null"]

    Segment "member" "is a member" ["$S in customer.segments"]
    Segment "not_member" "is not a member" ["!($S in customer.segments)"]

    Journey "inside" "is in it now" ["journeys.active($S) > 0"]
    Journey "not_inside" "is not in it now" ["journeys.active($S) == 0"]

    Consent "granted" "is granted" ["isTrue($F)", "$F", "$F == true", "$O.orValue(false)"]
    Consent "not_granted" "is not granted" ["!isTrue($F)", "!$O.orValue(false)"]
};
