//! What a page adds to a diagram: links, counts, problems and the selection.

use std::collections::BTreeMap;

/// The additions to a diagram. The default adds nothing.
#[derive(Debug, Clone, Default)]
pub(crate) struct Marks {
    pub(crate) trigger: Mark,
    /// By step id.
    pub(crate) steps: BTreeMap<String, Mark>,
    /// In the order of the diagram's edges. Empty if the edges have neither counts nor links.
    pub(crate) edges: Vec<EdgeMark>,
    /// Whether the diagram is the canvas of an editor.
    pub(crate) is_canvas: bool,
}

/// The additions to a step or the trigger.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Mark {
    /// The page that it links to.
    pub(crate) url: Option<String>,
    /// The number of instances that are there now.
    pub(crate) now: Option<u64>,
    /// The number of arrivals so far.
    pub(crate) entered: Option<u64>,
    /// The name and the text of each rate of the step's messages.
    pub(crate) rates: Vec<(&'static str, String)>,
    pub(crate) trouble: Option<Trouble>,
    pub(crate) is_selected: bool,
    /// Whether it gets the focus, because its panel was just closed.
    pub(crate) has_focus: bool,
}

/// A problem, in a few words.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Trouble {
    pub(crate) text: String,
    /// False for a warning.
    pub(crate) is_error: bool,
}

/// The additions to an edge.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct EdgeMark {
    /// The number of customers who took it, if the counts determine it.
    pub(crate) flow: Option<u64>,
    /// The flow as a share of the customers who left the step. Empty if it is not shown.
    pub(crate) share: String,
    /// The page that adds a step on it.
    pub(crate) url: Option<String>,
    pub(crate) is_selected: bool,
}

impl Marks {
    /// The mark of a step, or of the trigger for `None`.
    pub(super) fn of(&self, step: Option<&str>) -> Mark {
        let mark = step.map_or(Some(&self.trigger), |id| self.steps.get(id));
        mark.cloned().unwrap_or_default()
    }

    pub(super) fn of_edge(&self, idx: usize) -> EdgeMark {
        self.edges.get(idx).cloned().unwrap_or_default()
    }
}

impl Mark {
    pub(super) const fn has_counts(&self) -> bool {
        self.now.is_some() || self.entered.is_some()
    }
}
