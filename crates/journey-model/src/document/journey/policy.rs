//! `policy: { purpose: service, priority: 70, caps: [service_daily], quiet_hours: … }`: a journey's
//! own policy, which applies in addition to the workspace's policies.

use std::collections::BTreeMap;

use journey_expression::{nearest, optional};
use journey_types::limits::PRIORITY_MAX;
use journey_types::{CapId, Value};

use super::holdout;
use crate::document::care::Restraint;
use crate::document::policy::hours::read_quiet_hours;
use crate::document::policy::purposes::{read_message_purpose, read_purpose};
use crate::document::policy::{SERVICE_PURPOSE, of_hours};
use crate::plan::{JourneyPolicy, Plan, StepKind};
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// The midpoint, which allows both higher and lower priorities.
const PRIORITY_DEFAULT: u8 = 50;

impl JourneyPolicy {
    /// The default policy of a journey.
    #[must_use]
    pub fn standard() -> Self {
        Self {
            purpose: SERVICE_PURPOSE.to_owned(),
            confirms: None,
            priority: PRIORITY_DEFAULT,
            caps: Vec::new(),
            quiet_hours: None,
            holdout: 0,
            when_struggling_elsewhere: Restraint::Continue,
        }
    }
}

impl Plan {
    /// Whether any step sends a message.
    #[must_use]
    pub fn sends_messages(&self) -> bool {
        let mut steps = self.steps.iter();
        steps.any(|step| matches!(step.kind, StepKind::Message(_)))
    }

    /// Whether the journey sends messages without naming their purpose.
    #[must_use]
    pub fn lacks_purpose(&self) -> bool {
        !self.names_purpose && self.sends_messages()
    }
}

pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<JourneyPolicy> {
    let mut fields = Fields::of(node, "the `policy` of a journey", reader.problems)?;

    let purpose = fields.take("purpose");
    let confirms = fields.take("confirms");
    let priority = fields.take("priority");
    let caps = fields.take("caps");
    let quiet_hours = fields.take("quiet_hours");
    let holdout = fields.take("holdout");
    let restraint = fields.take("when_struggling_elsewhere");
    fields.finish(reader.problems);
    let standard = JourneyPolicy::standard();
    let purpose = purpose.map(|node| read_message_purpose(reader, node));
    let confirms = confirms.and_then(|node| read_purpose(reader, node));
    let priority = priority.map(|node| {
        let priority = reader.whole_number(node, 0, PRIORITY_MAX.into())?;
        u8::try_from(priority).ok()
    });
    let quiet_hours = optional(quiet_hours, |node| read_quiet_hours(reader, node));
    Some(JourneyPolicy {
        when_struggling_elsewhere: restraint
            .and_then(|node| reader.word(node, &Restraint::WORDS))
            .unwrap_or(Restraint::Continue),
        purpose: purpose.unwrap_or(Some(standard.purpose))?,
        confirms,
        priority: priority.unwrap_or(Some(standard.priority))?,
        caps: caps.map_or_else(Vec::new, |node| read_caps(reader, node)),
        quiet_hours: quiet_hours?,
        holdout: holdout.map_or(Some(0), |node| holdout::read(reader, node))?,
    })
}

/// Whether the `policy` of a journey sets `purpose`.
pub(super) fn names_purpose(node: &Node) -> bool {
    node.entries().iter().any(|it| it.key.text == "purpose")
}

fn read_caps(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<CapId> {
    let mut caps: Vec<CapId> = Vec::new();
    for item in reader.items(node, "caps") {
        let Some(cap) = reader.id::<CapId>(item) else {
            continue;
        };
        if let Some(known) = &reader.known.caps
            && !known.contains(&cap)
        {
            let message = format!("there is no cap `{cap}`, neither here nor published");
            let advice = match nearest(cap.as_str(), known.iter().map(CapId::as_str)) {
                Some(near) => format!("did you mean `{near}`?"),
                None => {
                    format!("add it to the `caps` of a policy: `{cap}: {{ max: 1, per: 24h }}`")
                }
            };
            reader.problems.error(item.span.clone(), message, advice);
        }
        caps.push(cap);
    }
    caps
}

/// Returns `None` for the default policy.
pub(super) fn canonical(policy: &JourneyPolicy) -> Option<Value> {
    if *policy == JourneyPolicy::standard() {
        return None;
    }
    let caps = policy.caps.iter().map(|cap| Value::text(cap.as_str()));
    let mut fields = BTreeMap::from([
        ("purpose".to_owned(), Value::text(policy.purpose.as_str())),
        (
            "priority".to_owned(),
            Value::Int(i64::from(policy.priority)),
        ),
        ("caps".to_owned(), Value::List(caps.collect())),
    ]);
    if let Some(purpose) = &policy.confirms {
        fields.insert("confirms".to_owned(), Value::text(purpose.as_str()));
    }
    if let Some(hours) = &policy.quiet_hours {
        fields.insert("quiet_hours".to_owned(), of_hours(hours));
    }
    if policy.holdout > 0 {
        fields.insert("holdout".to_owned(), holdout::canonical(policy.holdout));
    }
    if policy.when_struggling_elsewhere != Restraint::Continue {
        let (word, _) = Restraint::WORDS[policy.when_struggling_elsewhere as usize];
        fields.insert("when_struggling_elsewhere".to_owned(), Value::text(word));
    }
    Some(Value::Map(fields))
}
