//! Derives the actual results of a test from its customer's facts.

use std::collections::BTreeMap;

use journey_customer::identity::IdentityFact;
use journey_customer::journeys::{Ending, InstanceFact};
use journey_customer::kernel::{EMITTED_SOURCE, Fact, FactBody, RelayBody};
use journey_customer::messaging::EffectFact;
use journey_customer::profile::HistoryFact;
use journey_types::{InstanceNumber, JourneyId, Sequence, Value};

use crate::sent_message::SentMessage;

/// The actual results of the journey under test.
pub(super) struct Found {
    pub(super) newest: Option<InstanceNumber>,
    pub(super) state: &'static str,
    pub(super) outcome: String,
    pub(super) n_entered: u64,
    pub(super) goals: Vec<String>,
    /// The sent messages, with the sequence number of the fact that granted each.
    pub(super) sent: Vec<(Sequence, SentMessage)>,
    pub(super) emitted: Vec<String>,
    pub(super) vars: BTreeMap<String, Value>,
}

impl Found {
    pub(super) fn of(facts: &[Fact], journey: &JourneyId) -> Self {
        let mut found = Self {
            newest: None,
            state: "none",
            outcome: String::new(),
            n_entered: 0,
            goals: Vec::new(),
            sent: Vec::new(),
            emitted: Vec::new(),
            vars: BTreeMap::new(),
        };
        for (at, fact) in facts.iter().enumerate() {
            found.record(fact, journey);
            found
                .emitted
                .extend(emitted_to_another(&facts[at..], journey));
        }
        found
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "what a test can expect; the other facts are shown in the journal"
    )]
    fn record(&mut self, fact: &Fact, of: &JourneyId) {
        match &fact.body {
            FactBody::Instance(InstanceFact::Entered(entered)) if entered.journey == *of => {
                self.newest = Some(entered.instance);
                self.n_entered += 1;
                self.state = match entered.held_out_until {
                    Some(_) => "held_out",
                    None => "active",
                };
                self.outcome.clear();
                self.vars.clear();
            }
            FactBody::Instance(InstanceFact::GoalReached {
                instance,
                goal,
                conversion,
                ..
            }) if instance.journey == *of && !conversion.is_some_and(|it| it.is_duplicate) => {
                self.goals.push(goal.clone());
            }
            FactBody::Effect(EffectFact::MessageGranted(granted)) if granted.journey == *of => {
                let message = SentMessage::of(fact);
                self.sent.extend(message.map(|it| (fact.sequence, it)));
            }
            FactBody::Effect(EffectFact::Withdrawn {
                effect,
                stays: false,
                ..
            }) => self.sent.retain(|(sent, _)| *sent != effect.sequence),
            FactBody::History(HistoryFact::EventAccepted {
                event,
                raised_by: Some(by),
                ..
            }) if by.journey == *of => self.emitted.push(event.name.to_string()),
            FactBody::Instance(InstanceFact::VarChanged {
                instance,
                name,
                value,
            }) if Some(*instance) == self.newest => {
                self.vars
                    .insert(name.clone(), value.clone().unwrap_or_default());
            }
            FactBody::Instance(InstanceFact::Parked { instance, .. })
                if Some(instance.number) == self.newest =>
            {
                self.state = "parked";
            }
            FactBody::Instance(InstanceFact::StepMoved { instance, .. })
                if Some(instance.number) == self.newest =>
            {
                self.state = "active";
            }
            FactBody::Instance(InstanceFact::Ended {
                instance, ending, ..
            }) if Some(instance.number) == self.newest => {
                let has_exited = matches!(ending, Ending::Exited(_));
                self.state = if has_exited { "exited" } else { "completed" };
                self.outcome = outcome_of(ending);
            }
            FactBody::Instance(InstanceFact::HoldoutEnded {
                instance, ending, ..
            }) if Some(instance.number) == self.newest => self.outcome = outcome_of(ending),
            _ => {}
        }
    }
}

fn outcome_of(ending: &Ending) -> String {
    match ending {
        Ending::Completed => "completed".to_owned(),
        Ending::Goal(goal) => goal.clone(),
        Ending::Exited(reason) => format!("exited:{reason}"),
    }
}

/// If the first fact sends an event to another customer, returns the event's name. The next step
/// move must belong to `journey`, which identifies it as the sender.
fn emitted_to_another(facts: &[Fact], journey: &JourneyId) -> Option<String> {
    let FactBody::Identity(IdentityFact::Sent(message)) = &facts.first()?.body else {
        return None;
    };
    let RelayBody::Event { event, .. } = &message.body else {
        return None;
    };
    let by = facts.iter().find_map(|it| {
        if let FactBody::Instance(InstanceFact::StepMoved { instance, .. }) = &it.body {
            Some(&instance.journey)
        } else {
            None
        }
    })?;
    (event.source.as_str() == EMITTED_SOURCE && by == journey).then(|| event.name.to_string())
}
