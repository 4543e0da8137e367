//! What is asked of the archive, as it stands in an address and in a form.

use std::collections::BTreeMap;

use journey_discovery::{Members, Selection};
use journey_types::{TimeSpan, Timestamp, nfc};
use maud::{Html, html};

use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::visit::Visit;

/// The name of a field, what people call it, and an example.
pub(super) type Field = (&'static str, &'static str, &'static str);

/// Those that say which events are read.
const EVENTS: [Field; 4] = [
    ("workspace", "Workspace", "default"),
    ("since", "Time range", "all, or 7d"),
    ("segment", "Segment", "all customers"),
    ("where", "Filter", "channel=web"),
];

/// The fields of a form, as they were filled in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Question {
    own: &'static [Field],
    values: BTreeMap<&'static str, String>,
}

impl Question {
    pub(super) fn of(visit: &Visit, own: &'static [Field]) -> Self {
        let fields = own.iter().chain(&EVENTS);
        let values = fields.map(|(name, ..)| (*name, nfc(visit.query(name).trim()).into_owned()));
        let values = values.filter(|(_, value)| !value.is_empty()).collect();
        Self { own, values }
    }

    pub(super) fn text(&self, name: &str) -> Option<String> {
        self.values.get(name).cloned()
    }

    pub(super) fn span(&self, name: &str) -> Result<Option<TimeSpan>, Fault> {
        let text = self.values.get(name).filter(|it| *it != "all");
        let span = text.map(|it| TimeSpan::parse(it));
        span.transpose()
            .map_err(|error| Fault::bad_request(error.to_string()))
    }

    pub(super) fn workspace(&self) -> &str {
        self.values
            .get("workspace")
            .map_or("default", String::as_str)
    }

    pub(super) async fn selection(&self, app: &App, now: Timestamp) -> Result<Selection, Fault> {
        let mut selection = Selection::default();
        selection.since = self.span("since")?.map(|span| now.minus(span));
        for condition in self
            .values
            .get("where")
            .into_iter()
            .flat_map(|it| it.split(','))
        {
            let unusable =
                |form| Fault::bad_request(format!("Invalid filter `{condition}`: {form}."));
            selection.require(condition.parse().map_err(unusable)?);
        }
        if let Some(segment) = self.values.get("segment") {
            let mut members = Members::default();
            let take = |id: &str| members.insert(id);
            app.client
                .each_member(self.workspace(), segment, take)
                .await?;
            selection.members = Some(members);
        }
        Ok(selection)
    }

    pub(super) fn form(&self) -> Html {
        html! { form.question {
            @for (name, label, example) in self.own.iter().chain(&EVENTS) {
                label { (label) input name=(name) value=[self.values.get(name)] placeholder=(example); }
            }
            button.first { "Analyze" }
        } }
    }

    /// For another form of the same page.
    pub(super) fn hidden(&self) -> Html {
        html! { @for (name, value) in &self.values { input type="hidden" name=(name) value=(value); } }
    }
}
