//! The query of an analysis, in a URL and in a form.

use std::collections::BTreeMap;

use journey_discovery::{Members, Selection};
use journey_types::{TimeSpan, Timestamp, nfc};
use maud::{Html, html};

use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::visit::Visit;

/// The name, the label and the placeholder of a field.
pub(super) type Field = (&'static str, &'static str, &'static str);

/// The fields that select the events.
const EVENT_FIELDS: [Field; 4] = [
    ("workspace", "Workspace", "default"),
    ("since", "Time range", "all, or 7d"),
    ("segment", "Segment", "all customers"),
    ("where", "Filter", "channel=web"),
];

/// The non-empty values of the form.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Query {
    page_fields: &'static [Field],
    values: BTreeMap<&'static str, String>,
}

impl Query {
    pub(super) fn of(visit: &Visit, page_fields: &'static [Field]) -> Self {
        let fields = page_fields.iter().chain(&EVENT_FIELDS);
        let values = fields.map(|(name, ..)| (*name, nfc(visit.query(name).trim()).into_owned()));
        let values = values.filter(|(_, value)| !value.is_empty()).collect();
        Self {
            page_fields,
            values,
        }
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
        let filter = self.values.get("where");
        for condition in filter.into_iter().flat_map(|it| it.split(',')) {
            let invalid =
                |form| Fault::bad_request(format!("Invalid filter `{condition}`: {form}."));
            selection.require(condition.parse().map_err(invalid)?);
        }
        if let Some(segment) = self.values.get("segment") {
            let mut members = Members::default();
            let insert = |id: &str| members.insert(id);
            app.client
                .each_member(self.workspace(), segment, insert)
                .await?;
            selection.members = Some(members);
        }
        Ok(selection)
    }

    pub(super) fn form(&self) -> Html {
        html! { form.question {
            @for (name, label, example) in self.page_fields.iter().chain(&EVENT_FIELDS) {
                label { (label) input name=(name) value=[self.values.get(name)] placeholder=(example); }
            }
            button.first { "Analyze" }
        } }
    }

    /// The query as hidden fields, for another form of the same page.
    pub(super) fn hidden(&self) -> Html {
        html! { @for (name, value) in &self.values { input type="hidden" name=(name) value=(value); } }
    }
}
