//! The selected part of a journey, and the URLs that carry it.

use journey_edit::journey::Edge;

use crate::routes;
use crate::shell::address::with_query;
use crate::shell::visit::Visit;
use crate::widgets::graph::Diagram;

/// The part that the side panel shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Selection {
    None,
    Trigger,
    Settings,
    Step(String),
    /// `from` is `None` for the edge from the trigger.
    Edge {
        from: Option<String>,
        port: String,
    },
}

/// The canvas of one journey of a draft.
#[derive(Debug, Clone, Copy)]
pub(super) struct Canvas<'c> {
    pub(super) draft: &'c str,
    pub(super) journey: &'c str,
}

/// The value of `focus` for the trigger. It is not a valid step id.
const TRIGGER_FOCUS: &str = "-";

impl Selection {
    pub(super) fn of(visit: &Visit) -> Self {
        match (
            visit.query("step"),
            visit.query("port"),
            visit.query("panel"),
        ) {
            ("", "", "trigger") => Self::Trigger,
            ("", "", "settings") => Self::Settings,
            ("", "", _) => Self::None,
            (step, "", _) => Self::Step(step.to_owned()),
            (from, port, _) => Self::Edge {
                from: (!from.is_empty()).then(|| from.to_owned()),
                port: port.to_owned(),
            },
        }
    }

    pub(super) fn of_edge(edge: &Edge) -> Self {
        Self::Edge {
            from: edge.from.clone(),
            port: edge.port.clone(),
        }
    }

    /// Drops the selection of a part that no longer exists, for example after an undo.
    pub(super) fn within(self, diagram: &Diagram) -> Self {
        let exists = match &self {
            Self::None | Self::Trigger | Self::Settings => true,
            Self::Step(id) => diagram.step(id).is_some(),
            Self::Edge { .. } => diagram.edges.iter().any(|it| Self::of_edge(it) == self),
        };
        if exists { self } else { Self::None }
    }

    /// The box that gets the focus when this part's panel is closed.
    pub(super) fn focus(&self) -> &str {
        match self {
            Self::Step(step)
            | Self::Edge {
                from: Some(step), ..
            } => step,
            Self::None | Self::Trigger | Self::Settings | Self::Edge { .. } => TRIGGER_FOCUS,
        }
    }

    fn query(&self) -> [(&'static str, &str); 2] {
        match self {
            Self::None => [("", ""); 2],
            Self::Trigger => [("panel", "trigger"), ("", "")],
            Self::Settings => [("panel", "settings"), ("", "")],
            Self::Step(step) => [("step", step), ("", "")],
            Self::Edge { from, port } => [("step", from.as_deref().unwrap_or("")), ("port", port)],
        }
    }
}

impl<'c> Canvas<'c> {
    pub(super) fn of(visit: &'c Visit) -> Self {
        Self {
            draft: visit.param("draft"),
            journey: visit.query("journey"),
        }
    }

    /// The page with this selection.
    pub(super) fn url(self, selection: &Selection) -> String {
        self.action(routes::canvas, selection)
    }

    /// The page after the panel of this selection is closed.
    pub(super) fn closed(self, selection: &Selection) -> String {
        with_query(self.url(&Selection::None), &[("focus", selection.focus())])
    }

    /// The URL of a route of the canvas, with this selection.
    pub(super) fn action(self, route: fn(&str) -> String, selection: &Selection) -> String {
        let url = with_query(route(self.draft), &[("journey", self.journey)]);
        with_query(url, &selection.query())
    }
}
