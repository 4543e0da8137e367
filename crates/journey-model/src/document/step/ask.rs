//! `ask: { traits: [a, b], content: id, channels: [web], budget: { max: 1, per: 7d } }`: a message with a question.

use journey_types::TimeSpan;

use super::KindContext;
use super::message::{read_channels, read_content};
use crate::limits::ASK_BUDGET_MAX;
use crate::plan::{Ask, MessageAwait, MessageStep};
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    context: &KindContext<'_>,
) -> Option<MessageStep> {
    let mut fields = Fields::of(node, "an `ask`", reader.problems)?;
    let [traits, content, channels] =
        ["traits", "content", "channels"].map(|name| fields.require(name, reader.problems));
    let budget = fields.take("budget");
    fields.finish(reader.problems);
    let (max, per) = budget.map_or(Some((1, TimeSpan::from_days(7))), |node| {
        read_budget(reader, node)
    })?;
    let traits = reader
        .items(traits?, "traits")
        .iter()
        .filter_map(|it| reader.line(it))
        .collect();
    let content = read_content(reader, content?);
    Some(MessageStep {
        channels: read_channels(reader, channels?, content.as_ref()),
        content: content?,
        awaits: MessageAwait::Granted,
        refused: context.refused,
        keep: false,
        is_placed_best: true,
        skip_if: Vec::new(),
        ask: Some(Ask { traits, max, per }),
    })
}

fn read_budget(reader: &mut Reader<'_, '_>, node: &Node) -> Option<(usize, TimeSpan)> {
    let mut fields = Fields::of(node, "the `budget` of an `ask`", reader.problems)?;
    let [max, per] = ["max", "per"].map(|name| fields.require(name, reader.problems));
    fields.finish(reader.problems);
    usize::try_from(reader.whole_number(max?, 1, ASK_BUDGET_MAX)?)
        .ok()
        .zip(reader.positive_duration(per?))
}
