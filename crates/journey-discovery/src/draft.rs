//! Drafts a journey that follows the common path to a goal, and offers help where customers drop
//! off.
//!
//! A milestone is a step that most converting cases passed, and other cases clearly less often. The
//! wait at each milestone is the 90th percentile of the observed time.

use std::collections::BTreeMap;

use journey_types::TimeSpan;

use crate::fields::is_failure_name;
use crate::limits::MILESTONES_MAX;
use crate::map::MapOptions;
use crate::map::sums::Sums;
use crate::names::{Name, Names};
use crate::words::{share, span};

/// Minimum lift of a milestone: its share of converting cases divided by its share of all cases.
const LIFT_MIN: f64 = 1.25;
/// Help is offered if at least one in this many cases drops off.
const STUCK_ONE_IN: u64 = 10;
/// The draft waits for a failure if at least one in this many cases has it.
const FAILING_ONE_IN: u64 = 20;
/// Maximum length of a step's name within an ID, which is limited to 64 bytes.
const ID_LETTERS_MAX: usize = 40;

pub(crate) struct Drafter<'d> {
    pub(crate) sums: &'d Sums,
    pub(crate) names: &'d Names,
    pub(crate) options: &'d MapOptions,
    pub(crate) details: &'d BTreeMap<Name, (String, String)>,
    pub(crate) goal: Name,
}

impl Drafter<'_> {
    /// Returns the draft as YAML, or the reason why there is none.
    pub(crate) fn journey(&self) -> Result<String, String> {
        let goal = self.options.goal.as_deref().unwrap_or_default();
        let (n_cases, n_reached) = (self.sums.cases.n, self.sums.n_reached);
        if n_reached == 0 {
            return Err(format!("no case has reached `{goal}`"));
        }
        let milestones = self.milestones();
        let Some(&first) = milestones.first() else {
            return Err(format!(
                "there is no common path: no event comes before `{goal}` in half of the {n_reached} cases that reached it"
            ));
        };
        let id = format!("to_{}", slug(goal));
        let within = round_up(self.took_ms(first, self.goal, 100).max(86_400_000));
        let path = self.names.texts(&milestones).join(" → ");
        let mut lines = vec![
            format!("# Discovered in {n_cases} cases, of which {n_reached} reached the goal."),
            format!(
                "# Their common path: {path} → {}",
                self.names.text(self.goal)
            ),
            format!("journey: {id}"),
            format!(
                "entry: [ {{ {} }} ]  # {} of the cases that reached the goal had this event",
                self.event(first),
                share(self.sums.steps[&first].n_reached, n_reached)
            ),
        ];
        let key = self.options.case.as_deref();
        lines.extend(key.map(|it| format!("key: {}", scalar(&key_of(it)))));
        lines.push(format!("reentry: {{ min_gap: {within} }}"));
        lines.push(format!(
            "goals: [ {{ id: {}, {}, within: {within}, exit: true }} ]",
            goal_id(goal),
            self.awaited(self.goal)
        ));
        lines.push("steps:".to_owned());
        let mut helps = false;
        for milestone_idx in 0..milestones.len() {
            helps |= self.wait(&milestones, milestone_idx, &mut lines);
        }
        if helps {
            lines.extend([
                format!("  help: {{ message: {{ content: {id}_help, channels: [email] }} }}"),
                "policy: { purpose: service }  # use `marketing` if the message promotes a purchase".to_owned(),
                "---".to_owned(),
                format!("content: {id}_help"),
                r#"variants: [ { channel: email, subject: "Can we help?", body: "You were almost there. Reply, and we will help you finish." } ]"#.to_owned(),
            ]);
        }
        Ok(lines.join("\n") + "\n")
    }

    /// The milestones, in their usual order.
    fn milestones(&self) -> Vec<Name> {
        let (n_cases, n_reached) = (self.sums.cases.n, self.sums.n_reached);
        let steps = self.sums.steps.iter();
        let mut common: Vec<_> = steps
            .filter(|(name, it)| **name != self.goal && it.n_reached * 2 >= n_reached)
            .filter(|(name, _)| !is_failure_name(self.names.text(**name)))
            .collect();
        common.sort_by_key(|(name, it)| (it.places / it.n_reached, self.names.text(**name)));
        let predictive = common.iter().filter(|(_, it)| {
            let of_reached = it.n_reached as f64 / n_reached as f64;
            let is_first_step = it.n_began * 4 >= n_cases * 3;
            is_first_step || of_reached >= LIFT_MIN * it.tally.cases as f64 / n_cases as f64
        });
        let mut milestones: Vec<Name> = predictive.map(|(name, _)| **name).collect();
        if milestones.is_empty() {
            milestones.extend(common.iter().map(|(name, _)| **name));
        }
        while milestones.len() > MILESTONES_MAX {
            let easiest = (1..milestones.len()).min_by_key(|idx| self.n_stuck(&milestones, *idx));
            milestones.remove(easiest.unwrap_or(1));
        }
        milestones
    }

    /// Writes the wait step after a milestone, and returns whether it leads to the help step.
    fn wait(&self, milestones: &[Name], idx: usize, lines: &mut Vec<String>) -> bool {
        let (here, next) = (milestones[idx], self.next(milestones, idx));
        let (n_came, n_stuck) = (self.n_finished(here), self.n_stuck(milestones, idx));
        lines.push(format!(
            "  {}:  # {n_came} reached this step, {} of them dropped off",
            self.step_id(milestones, idx),
            share(n_stuck, n_came)
        ));
        lines.push("    wait_until:".to_owned());
        // A customer who skips ahead needs no help.
        for later_idx in idx + 1..milestones.len() {
            let event = self.awaited(milestones[later_idx]);
            let next = self.step_id(milestones, later_idx);
            lines.push(format!("      - {{ {event}, next: {next} }}"));
        }
        let failure = self.failure_after(here);
        lines.extend(failure.map(|it| format!("      - {{ {}, next: help }}", self.awaited(it))));
        let is_hard = n_stuck * STUCK_ONE_IN >= n_came;
        let took_ms = self.took_ms(here, next, 90);
        lines.push(format!(
            "      - {{ after: {}, next: {} }}  # 90% continue within {}",
            round_up(took_ms),
            if is_hard { "help" } else { "end" },
            span(took_ms)
        ));
        is_hard || failure.is_some()
    }

    fn next(&self, milestones: &[Name], idx: usize) -> Name {
        milestones.get(idx + 1).copied().unwrap_or(self.goal)
    }

    /// The number of finished cases that passed a step.
    fn n_finished(&self, step: Name) -> u64 {
        self.sums.steps[&step].n_reached + self.sums.steps[&step].n_lost
    }

    /// The number of cases that reached a milestone, but neither the next one nor the goal.
    fn n_stuck(&self, milestones: &[Name], idx: usize) -> u64 {
        let pair = (milestones[idx], self.next(milestones, idx));
        let n_went_on = self.sums.leads.get(&pair).map_or(0, |it| it.n_lost);
        self.sums.steps[&pair.0].n_lost - n_went_on
    }

    fn took_ms(&self, from: Name, to: Name, percent: u64) -> u64 {
        let leads = [to, self.goal].into_iter();
        let mut leads = leads.filter_map(|to| self.sums.leads.get(&(from, to)));
        let lead = leads.find(|it| it.waits.n > 0);
        let waits = lead.map_or(&self.sums.cases, |it| &it.waits);
        waits.percentile_ms(percent)
    }

    /// The most frequent failure directly after a step, if it is frequent enough.
    fn failure_after(&self, step: Name) -> Option<Name> {
        let all = self.sums.transitions.iter();
        let failures = all.filter(|((from, to), _)| {
            *from == step && *to != self.goal && is_failure_name(self.names.text(*to))
        });
        let ((_, failure), most) = failures.max_by_key(|(_, it)| it.tally.cases)?;
        (most.tally.cases * FAILING_ONE_IN >= self.n_finished(step)).then_some(*failure)
    }

    fn step_id(&self, milestones: &[Name], idx: usize) -> String {
        let slug_of = |name: &Name| slug(self.names.text(*name));
        let own = slug_of(&milestones[idx]);
        if milestones[..idx].iter().any(|it| slug_of(it) == own) {
            format!("after{}_{own}", idx + 1)
        } else {
            format!("after_{own}")
        }
    }

    fn event(&self, step: Name) -> String {
        let (Some((event, detail)), Some(property)) =
            (self.details.get(&step), &self.options.detail)
        else {
            return format!("event: {}", scalar(self.names.text(step)));
        };
        let condition = format!(
            r#"string(event.properties[?{}].orValue("")) == {}"#,
            quoted(property),
            quoted(detail)
        );
        format!("event: {}, where: {}", scalar(event), scalar(&condition))
    }

    fn awaited(&self, step: Name) -> String {
        match self.options.case {
            Some(_) => format!("{}, match_key: true", self.event(step)),
            None => self.event(step),
        }
    }
}

/// The goal's name as an ID, with a prefix if it would be invalid or reserved.
fn goal_id(goal: &str) -> String {
    let id = slug(goal);
    if is_word(&id) && !["completed", "exited", "end"].contains(&&*id) {
        id
    } else {
        format!("got_{id}")
    }
}

fn key_of(field: &str) -> String {
    match field {
        "source" | "channel" | "device" => format!("event.{field}"),
        _ if is_word(field) => format!("event.properties.{field}"),
        _ => format!("event.properties[{}]", quoted(field)),
    }
}

fn is_word(text: &str) -> bool {
    text.starts_with(|letter: char| letter.is_ascii_alphabetic())
        && (text.chars()).all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
}

/// Formats text as a YAML scalar.
fn scalar(text: &str) -> String {
    const VALUES: [&str; 9] = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"];
    if text.split('.').all(is_word) && !VALUES.contains(&&*text.to_lowercase()) {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', "''"))
    }
}

/// Formats text as a CEL string literal.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Reduces a name to the characters that are valid in an ID.
fn slug(name: &str) -> String {
    let words = name.split(|letter: char| !letter.is_ascii_alphanumeric());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let mut slug = words.join("_").to_ascii_lowercase();
    slug.truncate(ID_LETTERS_MAX);
    if slug.is_empty() {
        "event".to_owned()
    } else {
        slug
    }
}

/// Rounds up to a duration that an author would write.
fn round_up(ms: u64) -> TimeSpan {
    const MINUTES: [u64; 12] = [1, 2, 5, 10, 15, 20, 30, 60, 120, 240, 480, 720];
    const DAYS_MAX: u64 = 365;
    let needed = ms.div_ceil(60_000);
    let minutes = MINUTES.into_iter().find(|minutes| *minutes >= needed);
    let minutes = minutes.unwrap_or(needed.div_ceil(1_440).min(DAYS_MAX) * 1_440);
    TimeSpan::from_secs(minutes.cast_signed() * 60)
}
