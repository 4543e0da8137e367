//! A change-set file: several directives that take effect as one operation.
//!
//! ```yaml
//! change_set: cold_week
//! reason: Keep the lines free
//! changes:
//!   - { pause: upsell }
//!   - { reschedule: meter_visit, to: +60d, where: customer.traits.region == "north" }
//! ```

use journey_expression::one_of;
use journey_types::limits::PRIORITY_MAX;
use journey_types::{DefinitionVersion, DirectiveText, TimeSpan, Verb};

use crate::diagnostic::problems::Problems;
use crate::diagnostic::{Diagnostic, Source};
use crate::reader::{Fields, Known, Reader};
use crate::yaml::{Node, documents};

const VERBS: [&str; 7] = [
    "pause",
    "resume",
    "stop",
    "accelerate",
    "reschedule",
    "launch",
    "migrate",
];
const ACCELERATIONS: [&str; 4] = ["to", "by", "skip_to", "priority"];

/// A parsed change-set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeSet {
    /// The display name.
    pub name: String,
    /// The reason for the change.
    pub reason: Option<String>,
    /// The directives, in order.
    pub directives: Vec<DirectiveText>,
}

/// Reads the file.
///
/// # Errors
/// All diagnostics, with their source locations.
pub fn read_change_set(source: &Source) -> Result<ChangeSet, Vec<Diagnostic>> {
    let mut problems = Problems::new(source);
    let found = documents(&source.text, &mut problems);
    if found.len() != 1 && problems.n_errors() == 0 {
        let message = format!("a change-set is one document, found {}", found.len());
        problems.error(
            0..1,
            message,
            "begin with `change_set: its_name`, and list all under `changes`",
        );
    }
    let known = Known::default();
    let mut reader = Reader::new(&mut problems, &known);
    let read = found.first().and_then(|it| read(&mut reader, &it.root));
    let read = read.filter(|_| problems.n_errors() == 0);
    read.ok_or_else(|| problems.into_diagnostics())
}

fn read(reader: &mut Reader<'_, '_>, root: &Node) -> Option<ChangeSet> {
    let mut fields = Fields::of(root, "a change-set", reader.problems)?;
    let name = fields.require("change_set", reader.problems);
    let name = name.and_then(|node| reader.line(node));
    let reason = fields.take("reason").and_then(|node| reader.line(node));
    let changes = fields.require("changes", reader.problems);
    fields.finish(reader.problems);
    let changes = reader.items(changes?, "changes").iter();
    let directives = changes.filter_map(|it| read_change(reader, it)).collect();
    Some(ChangeSet {
        name: name?,
        reason,
        directives,
    })
}

fn read_change(reader: &mut Reader<'_, '_>, node: &Node) -> Option<DirectiveText> {
    let mut fields = Fields::of(node, "a change", reader.problems)?;
    let (word, journey) = take_one(reader, &mut fields, &VERBS)?;
    let journey = reader.line(journey);
    let [step, condition, segment] = ["step", "where", "segment"].map(|name| {
        let node = fields.take(name)?;
        let text = reader.text(node, "a text")?;
        // An omitted filter selects all customers. An unset variable must not have that effect.
        if text.trim().is_empty() {
            let message = format!("`{name}` is empty");
            reader.problems.error(
                node.span.clone(),
                message,
                "specify the customers, or remove the field",
            );
        }
        Some(text.to_owned())
    });
    let condition = DirectiveText::condition_of(condition, segment.as_deref());
    let verb = match word {
        "launch" => read_launch(reader, &mut fields, condition.is_some()),
        "accelerate" => read_acceleration(reader, &mut fields),
        "reschedule" => {
            let to = fields.require("to", reader.problems);
            to.and_then(|node| parsed(reader, node, Verb::parse_reschedule))
        }
        "pause" => {
            let (timers, words) = (fields.take("timers"), [("hold", false), ("run", true)]);
            let timers = timers.map_or(Some(false), |node| reader.word(node, &words));
            let queues = fields.take("queue_events");
            let queues = queues.map_or(Some(false), |node| reader.flag(node));
            let both = timers.zip(queues);
            both.map(|(timers_run, queue_events)| Verb::Pause {
                timers_run,
                queue_events,
            })
        }
        "stop" => {
            let ends = fields
                .take("end_running")
                .map_or(Some(false), |node| reader.flag(node));
            ends.map(|ends_running| Verb::Stop { ends_running })
        }
        "migrate" => Some(Verb::Migrate(DefinitionVersion::default())),
        _ => Some(Verb::Resume),
    };
    fields.finish(reader.problems);
    Some(DirectiveText {
        journey: journey?,
        verb: verb?,
        step,
        condition,
    })
}

fn read_launch(
    reader: &mut Reader<'_, '_>,
    fields: &mut Fields<'_>,
    has_condition: bool,
) -> Option<Verb> {
    let everybody = fields.take("everybody").and_then(|node| reader.flag(node));
    if everybody.unwrap_or(false) == has_condition {
        let advice = "write `where` or `segment`, or else `everybody: true`";
        reader
            .problems
            .error(fields.span(), "a launch needs an audience", advice);
    }
    let over = fields
        .take("over")
        .map_or(Some(TimeSpan::ZERO), |node| reader.duration(node))?;
    Some(Verb::Launch {
        over,
        is_by_list: false,
    })
}

fn read_acceleration(reader: &mut Reader<'_, '_>, fields: &mut Fields<'_>) -> Option<Verb> {
    match take_one(reader, fields, &ACCELERATIONS)? {
        ("to", node) => reader.duration(node).map(Verb::WaitAtMost),
        ("by", node) => parsed(reader, node, Verb::parse_percent),
        ("skip_to", node) => reader.id(node).map(Verb::SkipTo),
        (_, node) => {
            let priority = reader.whole_number(node, 0, PRIORITY_MAX.into())?;
            u8::try_from(priority).ok().map(Verb::Prioritize)
        }
    }
}

/// Takes the one field of `names` that is present.
fn take_one<'n>(
    reader: &mut Reader<'_, '_>,
    fields: &mut Fields<'n>,
    names: &[&'static str],
) -> Option<(&'static str, &'n Node)> {
    let found = names
        .iter()
        .filter_map(|name| Some((*name, fields.take(name)?)));
    if let [one] = found.collect::<Vec<_>>()[..] {
        return Some(one);
    }
    let message = format!(
        "this change needs exactly one of {}",
        one_of(names.iter().copied())
    );
    reader.problems.error_only(fields.span(), message);
    None
}

fn parsed(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    parse: fn(&str) -> Result<Verb, String>,
) -> Option<Verb> {
    let verb = parse(reader.text(node, "a value with its unit")?);
    verb.map_err(|advice| reader.problems.error_only(node.span.clone(), advice))
        .ok()
}
