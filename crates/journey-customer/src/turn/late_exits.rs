//! Exits and goals of instances that have completed while their messages still wait.
//!
//! A reminder is often the last step of its journey. If the customer buys before the reminder has
//! left, the reminder is withdrawn as if its instance were still running.

use std::collections::BTreeMap;

use journey_model::ExitTrigger;
use journey_types::{CustomerEvent, InstanceNumber};

use super::listen::PlacedMatch;
use super::{ConditionPlace, EvaluationSubject, Turn};
use crate::effect::OutboxRow;
use crate::effect::request::Request;
use crate::intent::Intent;
use crate::step::message;

impl Turn<'_> {
    /// Withdraws the waiting messages of completed instances that the event would have ended.
    pub(super) fn exit_completed(
        &mut self,
        event: &CustomerEvent,
        concerns: impl Fn(&Request<'_>) -> bool,
    ) {
        let state = &self.state;
        let rows = state
            .unsent_rows()
            .filter(|row| !row.is_cancelled() && !row.is_digest());
        let sent = state.contact.messages.values().filter_map(|it| {
            let row = it.fallback_at(self.stamp)?;
            Some(Request {
                instance: it.instance,
                ..row.request()
            })
        });
        let items = (state.digest_items())
            .chain(state.sent_digest_items(self.stamp))
            .chain(self.intents.iter().flat_map(Intent::digest_items));
        // The same event may have started a fallback.
        let fallbacks = self.intents.iter().filter(|it| it.is_fallback());
        let requests = rows
            .map(OutboxRow::request)
            .chain(sent)
            .chain(items.map(|it| it.request()))
            .chain(fallbacks.map(Intent::request));
        let ended: BTreeMap<InstanceNumber, String> = requests
            .filter(|it| !state.instances.contains_key(&it.instance) && concerns(it))
            .filter_map(|it| Some((it.instance, self.ending_by(&it, event)?)))
            .collect();
        for (instance, ending) in ended {
            message::withdraw_of(self, instance, &format!("{ending} after #{instance} ended"));
        }
    }

    /// Names the exit or the goal that the event meets.
    fn ending_by(&self, request: &Request<'_>, event: &CustomerEvent) -> Option<String> {
        let (scope, plan) = (request.scope?, request.plan(self.context.catalog)?);
        let subject = EvaluationSubject::of_fallback(scope, request.step, plan);
        let key = scope.key.as_deref();
        let exit = plan.exits.iter().find(|exit| {
            let place = ConditionPlace::Exit(&exit.reason);
            match &exit.trigger {
                ExitTrigger::Event(matching) => {
                    self.matches_as(PlacedMatch { matching, place }, key, subject, event)
                }
                ExitTrigger::When(condition) => {
                    self.changes
                        .touch(condition.dependencies(), request.instance)
                        && self.holds(condition, subject, place)
                }
            }
        });
        let goal = || {
            plan.goals
                .iter()
                .filter(|goal| goal.exit)
                .find(|goal| self.matches_as(PlacedMatch::of_goal(goal), key, subject, event))
        };
        let exit = exit.map(|exit| format!("exit {} matched", exit.reason));
        exit.or_else(|| goal().map(|goal| format!("goal {} was reached", goal.id)))
    }
}
