//! The tasks of the shop benchmark.

/// One measured task.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Task {
    ImportList,
    ImportEvents,
    LiveEvents,
    TraitSegment,
    EventSegment,
    ListSegment,
    Search,
    Export,
}

impl Task {
    pub(super) const fn label(self) -> &'static str {
        match self {
            Self::ImportList => "import the list",
            Self::ImportEvents => "import past events",
            Self::LiveEvents => "live events over HTTP",
            Self::TraitSegment => "new segment on traits",
            Self::EventSegment => "new segment on past events",
            Self::ListSegment => "list a segment",
            Self::Search => "search by name",
            Self::Export => "export the events",
        }
    }

    /// The items that the task reads or writes.
    pub(super) const fn unit(self) -> &'static str {
        match self {
            Self::ImportEvents | Self::LiveEvents | Self::Export => "events",
            Self::ImportList
            | Self::TraitSegment
            | Self::EventSegment
            | Self::ListSegment
            | Self::Search => "customers",
        }
    }
}
