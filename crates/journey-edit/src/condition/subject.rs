//! What a row of a condition tests.

use super::operators::Group;

/// What a row tests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Subject {
    /// A trait of the customer.
    #[default]
    Trait,
    /// A property of the incoming event.
    EventProperty,
    /// A property of the event that started the journey.
    EntryProperty,
    /// How often the customer has done an event.
    Event,
    /// The sum of a property over the customer's events.
    Total,
    /// Whether the customer has received, opened or clicked one message.
    Message,
    /// The membership in a segment.
    Segment,
    /// Whether the customer is in a journey.
    Journey,
    /// The consent to a purpose.
    Consent,
    /// The lifecycle stage.
    Lifecycle,
    /// The channel of the incoming event.
    EventChannel,
    /// The source of the incoming event.
    EventSource,
    /// Any CEL expression.
    Expression,
}

impl Subject {
    /// All subjects, in the order in which they are offered.
    pub const ALL: [Self; 13] = [
        Self::Trait,
        Self::EventProperty,
        Self::EntryProperty,
        Self::Event,
        Self::Total,
        Self::Message,
        Self::Segment,
        Self::Journey,
        Self::Consent,
        Self::Lifecycle,
        Self::EventChannel,
        Self::EventSource,
        Self::Expression,
    ];

    /// The id for forms, the label, and the CEL path of a subject that is a value.
    const fn names(self) -> (&'static str, &'static str, Option<&'static str>) {
        match self {
            Self::Trait => ("trait", "Trait", Some("customer.traits")),
            Self::EventProperty => ("property", "Event property", Some("event.properties")),
            Self::EntryProperty => ("entry", "Trigger property", Some("entry.properties")),
            Self::Event => ("event", "Past event", None),
            Self::Total => ("total", "Event total", None),
            Self::Message => ("message", "Message", None),
            Self::Segment => ("segment", "Segment", None),
            Self::Journey => ("journey", "Journey", None),
            Self::Consent => ("consent", "Consent", Some("customer.consent")),
            Self::Lifecycle => ("lifecycle", "Lifecycle stage", Some("customer.lifecycle")),
            Self::EventChannel => ("channel", "Event channel", Some("event.channel")),
            Self::EventSource => ("source", "Event source", Some("event.source")),
            Self::Expression => ("expression", "Expression", None),
        }
    }

    /// The value of the subject in a form.
    #[must_use]
    pub const fn id(self) -> &'static str {
        self.names().0
    }

    /// The name for people.
    #[must_use]
    pub const fn label(self) -> &'static str {
        self.names().1
    }

    pub(super) const fn path(self) -> Option<&'static str> {
        self.names().2
    }

    /// Whether a row needs a name.
    #[must_use]
    pub const fn is_named(self) -> bool {
        !matches!(
            self,
            Self::Lifecycle | Self::EventChannel | Self::EventSource
        )
    }

    /// The groups of the operators that apply.
    #[must_use]
    pub const fn groups(self) -> &'static [Group] {
        match self {
            Self::Trait | Self::EventProperty | Self::EntryProperty => &[
                Group::Text,
                Group::Number,
                Group::Bool,
                Group::Time,
                Group::List,
                Group::Presence,
            ],
            Self::Lifecycle | Self::EventChannel | Self::EventSource => {
                &[Group::Text, Group::Presence]
            }
            Self::Event => &[Group::Event],
            Self::Total => &[Group::Total],
            Self::Message => &[Group::Message],
            Self::Segment => &[Group::Segment],
            Self::Journey => &[Group::Journey],
            Self::Consent => &[Group::Consent],
            Self::Expression => &[],
        }
    }
}
