//! `message: { content: id, channels: [push, sms], await: granted, keep: false }`, with `refused`
//! beside it.

use std::collections::BTreeMap;

use journey_content::{BareRead, CopyProblem, Needs, lacks};
use journey_expression::{Lint, nearest, one_of};
use journey_types::{Channel, ContentId, Value};

use super::{Authored, KindContext, Rest, StepNames};
use crate::document::canonical::texts;
use crate::plan::{MessageAwait, MessageStep, Target};
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

const AWAITS: [(&str, MessageAwait); 3] = [
    ("granted", MessageAwait::Granted),
    ("sent", MessageAwait::Sent),
    ("delivered", MessageAwait::Delivered),
];

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    context: &KindContext<'_>,
) -> Option<MessageStep> {
    let mut fields = Fields::of(node, "a `message`", reader.problems)?;
    let content = fields.require("content", reader.problems);
    let channels = fields.require("channels", reader.problems);
    let awaits = fields.take("await");
    let keep = fields.take("keep");
    let best = fields
        .take("placement")
        .and_then(|node| reader.word(node, &[("best", ())]));
    let skip_if = fields
        .take("skip_if")
        .map(|node| read_problems(reader, node));
    if let Some(misplaced) = fields.take_misplaced("refused") {
        let message = "`refused` belongs next to `message`, not inside it";
        let advice = "move it to the step, next to `next`";
        let span = misplaced.key.span.clone();
        reader.problems.error(span, message, advice);
    }
    fields.finish(reader.problems);
    let awaits = match awaits {
        None => Some(MessageAwait::Granted),
        Some(node) => reader.word(node, &AWAITS),
    };
    let keep = keep.map_or(Some(false), |node| reader.flag(node));
    let content = content.and_then(|node| read_content(reader, node));
    let channels = channels.map(|node| read_channels(reader, node, content.as_ref()));
    Some(MessageStep {
        content: content?,
        channels: channels.filter(|channels| !channels.is_empty())?,
        awaits: awaits?,
        keep: keep?,
        is_placed_best: best.is_some(),
        skip_if: skip_if.unwrap_or_default(),
        ask: None,
        refused: context.refused,
    })
}

fn read_problems(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<CopyProblem> {
    let words = CopyProblem::ALL.map(|it| (it.code(), it));
    let items = reader.items(node, "problems").iter();
    let mut problems: Vec<_> = items.filter_map(|it| reader.word(it, &words)).collect();
    problems.sort_unstable();
    problems.dedup();
    problems
}

pub(crate) fn read_content(reader: &mut Reader<'_, '_>, node: &Node) -> Option<ContentId> {
    let id: ContentId = reader.id(node)?;
    let Some(contents) = &reader.known.contents else {
        return Some(id);
    };
    if !contents.contains_key(&id) && !reader.known.unreadable_contents.contains(&id) {
        let message = format!("there is no content `{id}`, neither here nor published");
        let suggestion = match nearest(id.as_str(), contents.keys().map(ContentId::as_str)) {
            Some(meant) => format!("did you mean `{meant}`?"),
            None => format!("add a document `content: {id}`"),
        };
        reader
            .problems
            .error(node.span.clone(), message, suggestion);
    }
    Some(id)
}

pub(super) fn read_channels(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    content: Option<&ContentId>,
) -> Vec<Channel> {
    let mut channels: Vec<Channel> = Vec::new();
    for item in reader.items(node, "channels") {
        let Some(channel) = reader.id::<Channel>(item) else {
            continue;
        };
        if channels.contains(&channel) {
            let message = format!("channel `{channel}` is listed twice");
            reader.problems.error_only(item.span.clone(), message);
            continue;
        }
        let contents = reader.known.contents.as_ref();
        let variants = content.and_then(|id| contents?.get(id));
        if let (Some(variants), Some(content)) = (variants, content) {
            check_variant(reader, item, &channel, content, variants);
        }
        channels.push(channel);
    }
    channels
}

/// Reports a channel for which the content has no variant.
fn check_variant(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    channel: &Channel,
    content: &ContentId,
    variants: &BTreeMap<Channel, Needs>,
) {
    if let Some(needs) = variants.get(channel) {
        for read in &needs.names {
            warn_missing(reader, node, channel, content, read);
        }
        for lack in lacks(needs, reader.trigger_kinds) {
            let message = format!(
                "content `{content}` reads {} on `{channel}`, {}",
                lack.what, lack.why
            );
            let span = node.span.clone();
            if lack.is_sure {
                reader.problems.error(span, message, lack.advice);
            } else {
                reader.problems.warning(span, message, lack.advice);
            }
        }
        return;
    }
    let names = || variants.keys().map(Channel::as_str);
    let suggestion = match nearest(channel.as_str(), names()) {
        Some(meant) => format!("did you mean `{meant}`?"),
        None => {
            let known = one_of(names());
            format!("it has {known}; add a variant or remove the channel")
        }
    };
    let message = format!("content `{content}` has no variant for channel `{channel}`");
    reader
        .problems
        .error(node.span.clone(), message, suggestion);
}

/// Warns of a value that the message requires and that the instance may lack.
fn warn_missing(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    channel: &Channel,
    content: &ContentId,
    read: &BareRead,
) {
    let path = read.path.as_str();
    let (lack, advice) = if let Some(name) = path.strip_prefix("vars.") {
        let advice = format!("write it first: `update: {{ {path}: … }}`");
        let is_written = reader.variables.contains(name);
        ((!is_written).then_some("which no step writes"), advice)
    } else if let Some(name) = path.strip_prefix("entry.properties.") {
        let declared = reader.entry_properties();
        let is_promised = declared.is_some_and(|declared| declared.contains(name));
        let lack = "which may be absent: the message would fail";
        let advice = format!("provide a default: `{}`", read.safe_form());
        ((!is_promised).then_some(lack), advice)
    } else {
        return;
    };
    if let Some(lack) = lack {
        reader.note(Lint {
            range: node.span.clone(),
            message: format!("content `{content}` reads `{path}` on `{channel}`, {lack}"),
            advice,
            path: Some(path.to_owned()),
        });
    }
}

const fn rest_of(message: &MessageStep) -> Rest {
    match message.awaits {
        // A message is granted in the turn that requests it.
        MessageAwait::Granted => Rest::Never,
        MessageAwait::Sent | MessageAwait::Delivered => Rest::UntilAnswered,
    }
}

fn canonical(message: &MessageStep) -> Value {
    let awaits = AWAITS
        .iter()
        .find(|(_, awaits)| *awaits == message.awaits)
        .map_or("granted", |(word, _)| *word);
    let channels = message
        .channels
        .iter()
        .map(|channel| Value::text(channel.as_str()))
        .collect();
    let mut fields = BTreeMap::from([
        ("content".to_owned(), Value::text(message.content.as_str())),
        ("channels".to_owned(), Value::List(channels)),
        ("await".to_owned(), Value::text(awaits)),
    ]);
    // Omitted if false, so that journeys older than this field keep their hash.
    if message.keep {
        fields.insert("keep".to_owned(), Value::Bool(true));
    }
    if message.is_placed_best {
        fields.insert("placement".to_owned(), Value::text("best"));
    }
    if !message.skip_if.is_empty() {
        let codes = message.skip_if.iter().map(|it| Value::text(it.code()));
        fields.insert("skip_if".to_owned(), Value::List(codes.collect()));
    }
    if let Some(ask) = &message.ask {
        fields.insert("traits".to_owned(), texts(&ask.traits));
        fields.insert(
            "budget".to_owned(),
            Value::Text(format!("{} per {}", ask.max, ask.per)),
        );
    }
    Value::Map(fields)
}

impl Authored for MessageStep {
    fn name(&self) -> &'static str {
        if self.ask.is_some() { "ask" } else { "message" }
    }

    fn canonical(&self, _names: &StepNames) -> Value {
        canonical(self)
    }

    fn may_wait(&self) -> bool {
        true
    }

    fn rest(&self) -> Rest {
        rest_of(self)
    }

    fn targets(&self) -> Vec<Target> {
        self.refused.into_iter().collect()
    }
}
