//! Compares two sets of rules, and describes each safeguard that the second one removes or loosens.

use std::collections::BTreeSet;

use journey_expression::Expression;
use journey_types::report::REPORT_RETENTION_DEFAULT;
use journey_types::{Channel, JourneyId};

use super::{
    Cap, CapScope, ChannelRule, Policies, QuietHours, RetentionRule, SERVICE_PURPOSE, SafetyBrake,
};
use crate::plan::{Plan, StepKind};

/// A change that removes or loosens a safeguard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublishRisk {
    /// The change, with the old and the new value.
    pub description: String,
    /// The live journeys that the change affects.
    pub journeys: BTreeSet<JourneyId>,
    /// Whether those journeys depend on a removed rule, and stop sending messages without it.
    pub stops_messages: bool,
}

/// The rules of one workspace, and its live journeys that send messages, before and after a change.
pub(crate) struct Comparison<'c> {
    pub(crate) old: &'c Policies,
    pub(crate) new: &'c Policies,
    /// The old and the new version of each journey. They are the same unless the journey changes.
    pub(crate) journeys: Vec<(&'c Plan, &'c Plan)>,
    pub(crate) risks: Vec<PublishRisk>,
}

impl Comparison<'_> {
    /// Finds all risks.
    pub(crate) fn run(mut self) -> Vec<PublishRisk> {
        self.compare_purposes();
        let old = self.old;
        for (channel, rule) in &old.channels {
            self.compare_channel(channel, rule);
        }
        self.compare_suppression();
        self.compare_caps();
        self.compare_precedence();
        self.compare_brakes();
        self.compare_retention();
        self.compare_settings();
        for (before, after) in self.journeys.clone() {
            self.compare_journey(before, after);
        }
        self.risks
    }

    /// Records a risk for the journeys whose new version matches.
    fn add(&mut self, description: String, affects: impl Fn(&Plan) -> bool) {
        self.add_stopping(description, false, affects);
    }

    fn add_stopping(&mut self, description: String, stops: bool, affects: impl Fn(&Plan) -> bool) {
        let affected = self.journeys.iter().filter(|it| affects(it.1));
        let journeys: BTreeSet<_> = affected.map(|it| it.1.journey.clone()).collect();
        self.risks.push(PublishRisk {
            description,
            stops_messages: stops && !journeys.is_empty(),
            journeys,
        });
    }

    fn compare_purposes(&mut self) {
        let (old, new) = (self.old, self.new);
        let names = old.purposes.keys().chain(new.purposes.keys());
        for name in names.collect::<BTreeSet<_>>() {
            let has_it = |plan: &Plan| purpose_of(plan, new) == name.as_str();
            let is_used = self.journeys.iter().any(|it| has_it(it.1));
            let is_removed = !new.purposes.contains_key(name);
            let change = match (old.grants_by_default(name), new.grants_by_default(name)) {
                (false, true) if is_used || old.purposes.contains_key(name) => {
                    "changes from `denied` to `granted`, so customers get its messages without opting in"
                }
                (true, false) if is_removed => {
                    "is removed, so its messages are skipped for customers who have not opted in"
                }
                (true, false) if is_used => {
                    "changes from `granted` to `denied`, so its messages are skipped for customers who have not opted in"
                }
                _ if is_removed => "is removed",
                _ => continue,
            };
            let stops = is_removed && old.grants_by_default(name) && !new.grants_by_default(name);
            self.add_stopping(format!("the purpose `{name}` {change}"), stops, has_it);
        }
    }

    fn compare_channel(&mut self, channel: &Channel, old: &ChannelRule) {
        let new = self.new.channels.get(channel);
        let uses_it = |plan: &Plan| channels_of(plan).any(|it| it == channel);
        let loses_inbox = old.inbox.is_some() && new.is_none_or(|it| it.inbox.is_none());
        let loses_devices = old.has_devices && new.is_none_or(|it| !it.has_devices);
        let loses_address = old.address.is_some() && new.is_none_or(|it| it.address.is_none());
        for (key, is_lost, stops) in [
            ("inbox", loses_inbox, true),
            ("devices", loses_devices, true),
            ("address", loses_address, false),
        ] {
            if is_lost {
                let text = format!("the channel `{channel}` loses its `{key}`");
                self.add_stopping(text, stops, uses_it);
            }
        }
        let [was, is] = [self.old, self.new].map(|it| it.kind_of(channel.as_str()));
        if was != is && was != journey_types::ChannelKind::Other {
            let text = format!(
                "the channel `{channel}` changes its `kind`, so earlier opt-outs and suppressions may no longer apply"
            );
            self.add(text, uses_it);
        }
        // `compare_suppression` reports the addresses that are no longer suppressed.
        if !old.suppress_on.is_empty()
            && new.is_none_or(|it| it.suppress_on.is_empty())
            && !self.new.suppress_on(channel).is_empty()
        {
            let text = format!(
                "the channel `{channel}` loses its own `suppress_on`, and relies on the defaults to suppress addresses"
            );
            self.add(text, uses_it);
        }
        if old.warm_up.is_some() && new.is_none_or(|it| it.warm_up.is_none()) {
            self.add(
                format!("the `warm_up` of the channel `{channel}` is removed"),
                uses_it,
            );
        }
        let change = match (old.rate, new.and_then(|it| it.rate)) {
            (Some(old), None) => format!("({old}) is removed"),
            (Some(old), Some(new)) if new.interval() < old.interval() => {
                format!("rises from {old} to {new}")
            }
            _ => return,
        };
        self.add(
            format!("the `rate` of the channel `{channel}` {change}"),
            uses_it,
        );
    }

    /// With safe defaults, a channel suppresses addresses even if no policy names the channel.
    fn compare_suppression(&mut self) {
        let (old, new) = (self.old, self.new);
        let used = self.journeys.iter().flat_map(|it| channels_of(it.1));
        let named = old.channels.keys().chain(new.channels.keys());
        let mut channels: BTreeSet<Channel> = named.chain(used).cloned().collect();
        channels.extend(journey_types::ChannelKind::Email.main_channel());
        for channel in &channels {
            let uses_it = |plan: &Plan| channels_of(plan).any(|it| it == channel);
            let kept = new.suppress_on(channel);
            for cause in old
                .suppress_on(channel)
                .iter()
                .filter(|it| !kept.contains(it))
            {
                let text = format!(
                    "the channel `{channel}` no longer suppresses addresses that have {} (`suppress_on`)",
                    cause.word()
                );
                self.add(text, uses_it);
            }
            let change = match [old, new].map(|it| it.soft_bounce_limit(channel)) {
                [was, 0] if was > 0 => format!("({was}) is removed"),
                [was, is] if was > 0 && is > was => format!("rises from {was} to {is}"),
                _ => continue,
            };
            let text = format!("the `soft_bounce_limit` of the channel `{channel}` {change}");
            self.add(text, uses_it);
        }
    }

    fn compare_caps(&mut self) {
        let (old, new) = (self.old, self.new);
        for (id, cap) in &old.caps {
            let change = match new.caps.get(id) {
                None => format!("({}) is removed", cap_text(cap)),
                Some(next) if next.max > cap.max || next.per < cap.per => {
                    format!("changes from {} to {}", cap_text(cap), cap_text(next))
                }
                Some(next) if counts_less(cap, next) => {
                    "applies to fewer messages, or counts them separately".to_owned()
                }
                Some(next) if next.max_at(-1.0) > cap.max_at(-1.0) => {
                    "shrinks less for upset customers (`shrinks_to`)".to_owned()
                }
                Some(_) => continue,
            };
            self.add(format!("the cap `{id}` {change}"), |plan| {
                let purpose = purpose_of(plan, old);
                (!cap.opt_in || plan.policy.caps.contains(id))
                    && channels_of(plan).any(|it| cap.coverage.covers(purpose, it, &plan.journey))
            });
        }
    }

    /// Compares the quiet hours and the exclusive groups.
    fn compare_precedence(&mut self) {
        let (old, new) = (self.old, self.new);
        for hours in &old.quiet_hours {
            if let Some(text) = lost_hours(hours, &new.quiet_hours) {
                self.add(text, |plan| {
                    !hours.except.iter().any(|it| it == purpose_of(plan, old))
                });
            }
        }
        for (name, group) in &old.exclusive {
            let change = match new.exclusive.get(name) {
                None => "is removed",
                Some(next) if group.journeys.iter().all(|it| next.journeys.contains(it)) => {
                    continue;
                }
                Some(_) => "loses members",
            };
            self.add(format!("the exclusive group `{name}` {change}"), |plan| {
                group.journeys.iter().any(|it| it.matches(&plan.journey))
            });
        }
    }

    fn compare_brakes(&mut self) {
        let (old, new) = (self.old, self.new);
        let Some(brake) = &old.safety_brake else {
            return;
        };
        let change = match &new.safety_brake {
            None => "is turned off".to_owned(),
            Some(next) if trips_later(brake, next) => format!("changes from {brake} to {next}"),
            Some(next) => {
                let (was, is) = (&brake.scope, &next.scope);
                if !is_narrower(was.purposes.as_deref(), is.purposes.as_deref())
                    && !is_narrower(was.journeys.as_deref(), is.journeys.as_deref())
                {
                    return;
                }
                "applies to fewer journeys".to_owned()
            }
        };
        self.add(format!("the safety brake {change}"), |plan| {
            brake.scope.covers(purpose_of(plan, old), &plan.journey)
                && channels_of(plan).any(|it| old.is_email(it))
        });
    }

    /// Both directions are a risk: a wider rule deletes customers, and a narrower one keeps data.
    fn compare_retention(&mut self) {
        let (old, new) = (&self.old.retention, &self.new.retention);
        for name in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let [was, is] = [old, new].map(|rules| rules.get(name).map(retention_text));
            let change = match (was, is) {
                (None, Some(is)) => format!("is new, and permanently deletes {is}"),
                (Some(was), None) => format!("is removed, and no longer deletes {was}"),
                (Some(was), Some(is)) if was != is => {
                    format!("permanently deletes {is}, instead of {was}")
                }
                _ => continue,
            };
            self.add(format!("the retention rule `{name}` {change}"), |_| false);
        }
    }

    fn compare_settings(&mut self) {
        let (old, new) = (self.old, self.new);
        let [was, is] =
            [old, new].map(|it| it.report_retention.unwrap_or(REPORT_RETENTION_DEFAULT));
        if is < was {
            let text =
                format!("`report_retention` falls from {was} to {is}, which deletes older results");
            self.add(text, |_| false);
        }
        if let Some((was, is)) = old.message_log.as_ref().zip(new.message_log.as_ref())
            && is.keep_for > was.keep_for
        {
            let text = format!(
                "the message log keeps messages for {} instead of {}",
                is.keep_for, was.keep_for
            );
            self.add(text, |it| is.scope.covers(purpose_of(it, new), &it.journey));
        }
        if let Some((was, is)) = old.tracking.as_ref().zip(new.tracking.as_ref())
            && is.consent != was.consent
        {
            let text = format!(
                "tracking requires consent to `{}` instead of `{}`",
                is.consent, was.consent
            );
            self.add(text, |it| is.scope.covers(purpose_of(it, new), &it.journey));
        }
        for rule in &old.care.contagion {
            let source = &rule.struggle_in;
            let restraint = |rules: &Policies, journey: &JourneyId| {
                let all = rules.care.contagion.iter();
                let of_source = all.filter(|it| it.struggle_in == *source);
                of_source.map(|it| it.restraint_of(journey)).max()
            };
            let is_freed = |plan: &Plan| {
                let was = rule.restraint_of(&plan.journey);
                was > restraint(new, &plan.journey).unwrap_or(crate::Restraint::Continue)
            };
            if self.journeys.iter().any(|it| is_freed(it.1)) {
                let text = format!("a struggle in `{source}` holds back fewer messages");
                self.add(text, is_freed);
            }
        }
    }

    fn compare_journey(&mut self, before: &Plan, after: &Plan) {
        let (old, new) = (self.old, self.new);
        let mut found = Vec::new();
        let (was, is) = (purpose_of(before, old), purpose_of(after, new));
        if was != is && was != SERVICE_PURPOSE {
            found.push(format!(
                "the purpose of messages changes from `{was}` to `{is}`, so opt-outs of `{was}` no longer apply"
            ));
        }
        if was != is && old.grants_by_default(was) && !new.grants_by_default(is) {
            found.push(format!(
                "messages get the purpose `{is}` instead of `{was}`, so they are skipped for customers who have not opted in"
            ));
        }
        let lost = before.policy.caps.iter();
        let lost = lost.filter(|id| !after.policy.caps.contains(id));
        let lost = lost.filter(|id| new.caps.get(*id).is_none_or(|it| it.opt_in));
        found.extend(lost.map(|id| format!("the journey no longer opts in to the cap `{id}`")));
        if let Some(hours) = &before.policy.quiet_hours {
            let mut kept = new.quiet_hours.clone();
            kept.extend(after.policy.quiet_hours.clone());
            found.extend(lost_hours(hours, &kept));
        }
        if after.policy.when_struggling_elsewhere < before.policy.when_struggling_elsewhere {
            found.push("`when_struggling_elsewhere` holds back fewer messages".to_owned());
        }
        let risks = found.into_iter().map(|description| PublishRisk {
            description,
            journeys: BTreeSet::from([after.journey.clone()]),
            stops_messages: false,
        });
        self.risks.extend(risks);
    }
}

fn purpose_of<'p>(plan: &'p Plan, rules: &'p Policies) -> &'p str {
    if plan.names_purpose {
        return &plan.policy.purpose;
    }
    rules.default_purpose.as_deref().unwrap_or(SERVICE_PURPOSE)
}

/// The channels of a journey's message steps.
pub fn channels_of(plan: &Plan) -> impl Iterator<Item = &Channel> {
    plan.steps.iter().flat_map(|step| match &step.kind {
        StepKind::Message(message) => message.channels.as_slice(),
        _ => &[],
    })
}

/// Whether a filter loses a value. `None` matches everything.
fn is_narrower<T: PartialEq>(old: Option<&[T]>, new: Option<&[T]>) -> bool {
    new.is_some_and(|new| old.is_none_or(|old| old.iter().any(|it| !new.contains(it))))
}

fn cap_text(cap: &Cap) -> String {
    match cap.period {
        Some(period) => format!("{} per {}", cap.max, period.word()),
        None => format!("{} per {}", cap.max, cap.per),
    }
}

fn counts_less(old: &Cap, new: &Cap) -> bool {
    let (was, is) = (&old.coverage, &new.coverage);
    (new.opt_in && !old.opt_in)
        || (new.scope != old.scope && new.scope != CapScope::Customer)
        || (new.period.is_some() && old.period.is_none() && new.per == old.per)
        || is_narrower(was.purposes.as_deref(), is.purposes.as_deref())
        || is_narrower(was.channels.as_deref(), is.channels.as_deref())
        || is_narrower(was.journeys.as_deref(), is.journeys.as_deref())
}

/// A longer window dilutes a spike, and a shorter one may not reach `min_messages`.
fn trips_later(old: &SafetyBrake, new: &SafetyBrake) -> bool {
    new.bounce_rate > old.bounce_rate
        || new.complaint_rate > old.complaint_rate
        || new.min_messages > old.min_messages
        || new.window != old.window
}

/// Describes quiet hours of which `kept` does not cover every minute for the same messages.
fn lost_hours(old: &QuietHours, kept: &[QuietHours]) -> Option<String> {
    let has = |hours: &QuietHours, minute: u16| {
        let (from, to) = (hours.from.minute_of_day, hours.to.minute_of_day);
        if from < to {
            (from..to).contains(&minute)
        } else {
            !(to..from).contains(&minute)
        }
    };
    let is_kept = |minute: u16| {
        kept.iter().any(|it| {
            has(it, minute)
                && it.zone == old.zone
                && it.except.iter().all(|it| old.except.contains(it))
        })
    };
    // A gap can begin only where the old hours start, or where kept hours end.
    let ends = kept.iter().map(|it| it.to.minute_of_day % (24 * 60));
    let mut edges = ends.chain([old.from.minute_of_day]);
    let change = if kept.is_empty() {
        "removed"
    } else {
        "loosened"
    };
    edges
        .any(|minute| has(old, minute) && !is_kept(minute))
        .then(|| {
            format!(
                "the quiet hours from {} to {} are {change}",
                old.from, old.to
            )
        })
}

fn retention_text(rule: &RetentionRule) -> String {
    let inactive_for = rule.inactive_for;
    let who = if rule.is_anonymous_only {
        "anonymous customers"
    } else {
        "customers"
    };
    match rule.condition.as_ref().map(Expression::source) {
        Some(condition) => format!("{who} inactive for {inactive_for} where `{condition}`"),
        None => format!("all {who} inactive for {inactive_for}"),
    }
}
