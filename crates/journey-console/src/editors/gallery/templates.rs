//! The journey templates, and how a draft's text is made from one.

use std::collections::BTreeSet;

use journey_edit::{EditError, documents, id_from_title, replace};

/// A journey with its contents.
#[derive(Debug)]
pub(super) struct Template {
    pub(super) key: &'static str,
    pub(super) name: &'static str,
    pub(super) summary: &'static str,
    pub(super) text: &'static str,
}

/// The journey's id in every template. The ids of its contents begin with it.
const PLACEHOLDER: &str = "new_journey";

/// Maximum size of a derived journey id. It leaves room for a number, and for the step names that
/// are appended to it in content ids.
const STEM_SIZE_BYTES_MAX: usize = 40;

macro_rules! template {
    ($key:literal, $name:literal, $summary:literal) => {
        Template {
            key: $key,
            name: $name,
            summary: $summary,
            text: include_str!(concat!("templates/", $key, ".yaml")),
        }
    };
}

pub(super) const TEMPLATES: [Template; 9] = [
    template!(
        "empty",
        "Empty journey",
        "Choose a trigger and add your own steps."
    ),
    template!(
        "welcome",
        "Welcome series",
        "Greet new customers, and help those who have not bought after two days."
    ),
    template!(
        "abandoned_cart",
        "Abandoned cart",
        "Remind customers of their cart twice. A purchase ends the journey."
    ),
    template!(
        "win_back",
        "Win-back",
        "Invite customers back when they have bought nothing for 90 days."
    ),
    template!(
        "trial_ending",
        "Trial ending",
        "Help inactive users halfway through a 14-day trial, and remind everyone before it ends."
    ),
    template!(
        "failed_payment",
        "Failed payment",
        "Ask for a new payment method twice, then hand the case to your billing team."
    ),
    template!(
        "survey",
        "Satisfaction survey",
        "Ask for a score after a delivery. Thank promoters, and call unhappy customers."
    ),
    template!(
        "ab_test",
        "A/B test",
        "Compare two offers with a control group that gets no message."
    ),
    template!(
        "birthday",
        "Birthday",
        "Send a gift on each customer's birthday, at 10:00 in their time zone."
    ),
];

impl Template {
    /// The template's text with this name, and with ids that are not taken.
    pub(super) fn instantiate(
        &self,
        name: &str,
        journeys: &BTreeSet<String>,
        contents: &BTreeSet<String>,
    ) -> Result<String, EditError> {
        let mut own = documents(self.text)?;
        own.retain(|it| it.kind == "content");
        let is_taken = |id: &str| {
            let mut content_ids = own.iter().map(|it| it.id.replace(PLACEHOLDER, id));
            // YAML does not read these words as text.
            matches!(id, "true" | "false" | "null")
                || journeys.contains(id)
                || content_ids.any(|it| contents.contains(&it))
        };
        let name = match (name, own.is_empty()) {
            ("", true) => "Untitled journey",
            ("", false) => self.name,
            (name, _) => name,
        };
        let mut stem = id_from_title(name, |_| false);
        stem.truncate(STEM_SIZE_BYTES_MAX);
        let id = id_from_title(&stem, is_taken);
        let text = self.text.replace(PLACEHOLDER, &id);
        let mut journey = journey_edit::document(&text, "journey", &id)?.value;
        journey.set("title", name.into());
        replace(&text, "journey", &id, &journey)
    }
}
