//! Reads a `touchpoint_map` document. `check/touchpoint_maps.rs` verifies its steps afterwards.

use journey_expression::nearest;
use journey_types::{SegmentId, StepId};

use super::{Mood, Persona, Touchpoint, TouchpointLink, TouchpointMap, TouchpointStage};
use crate::document::owners;
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// Maximum number of touchpoints in a map. Each is a column of the page, and can need one report
/// from all partitions.
const TOUCHPOINTS_MAX: usize = 50;
/// Maximum number of steps in a link. Its reach needs a graph search for each pair of them.
const LINKED_STEPS_MAX: usize = 20;

/// Reads `touchpoint_map: id` with its `persona` and `stages`.
pub(crate) fn read_touchpoint_map(
    reader: &mut Reader<'_, '_>,
    root: &Node,
) -> Option<TouchpointMap> {
    let mut fields = Fields::of(root, "a touchpoint map", reader.problems)?;
    let id = fields.require("touchpoint_map", reader.problems);
    let title = optional_line(reader, &mut fields, "title");
    let persona = fields.require("persona", reader.problems);
    let stages_node = fields.require("stages", reader.problems);
    owners::check(reader, &mut fields);
    fields.finish(reader.problems);
    let id = id.and_then(|node| reader.id(node));
    let persona = persona.and_then(|node| read_persona(reader, node));
    let stages_node = stages_node?;
    let items = reader.items(stages_node, "stages").iter();
    let stages: Vec<_> = items.filter_map(|it| read_stage(reader, it)).collect();
    let n_touchpoints: usize = stages.iter().map(|it| it.touchpoints.len()).sum();
    if n_touchpoints > TOUCHPOINTS_MAX {
        let message = format!(
            "the map has {n_touchpoints} touchpoints, at most {TOUCHPOINTS_MAX} are allowed"
        );
        let advice = "split it into several maps";
        let span = stages_node.span.clone();
        reader.problems.error(span, message, advice);
    }
    Some(TouchpointMap {
        id: id?,
        title,
        persona: persona?,
        stages,
    })
}

fn read_persona(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Persona> {
    let mut fields = Fields::of(node, "a persona", reader.problems)?;
    let name = fields.require("name", reader.problems);
    let description = optional_line(reader, &mut fields, "description");
    let segment = fields.require("segment", reader.problems);
    fields.finish(reader.problems);
    let name = name.and_then(|node| reader.line(node));
    let segment = segment.and_then(|node| read_segment_id(reader, node));
    Some(Persona {
        name: name?,
        description,
        segment: segment?,
    })
}

fn read_segment_id(reader: &mut Reader<'_, '_>, node: &Node) -> Option<SegmentId> {
    let id: SegmentId = reader.id(node)?;
    if let Some(known) = &reader.known.segments
        && !known.contains(&id)
    {
        let near = nearest(id.as_str(), known.iter().map(SegmentId::as_str));
        let advice = near.map(|meant| format!("did you mean `{meant}`?"));
        let (span, message) = (node.span.clone(), format!("there is no segment `{id}`"));
        reader.problems.error_with(span, message, advice);
    }
    Some(id)
}

fn read_stage(reader: &mut Reader<'_, '_>, node: &Node) -> Option<TouchpointStage> {
    let mut fields = Fields::of(node, "a stage", reader.problems)?;
    let title = fields.require("title", reader.problems);
    let goal = optional_line(reader, &mut fields, "goal");
    let touchpoints = fields.require("touchpoints", reader.problems);
    fields.finish(reader.problems);
    let title = title.and_then(|node| reader.line(node));
    let items = reader.items(touchpoints?, "touchpoints").iter();
    let touchpoints = items.filter_map(|it| read_touchpoint(reader, it)).collect();
    Some(TouchpointStage {
        title: title?,
        goal,
        touchpoints,
    })
}

fn read_touchpoint(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Touchpoint> {
    let mut fields = Fields::of(node, "a touchpoint", reader.problems)?;
    let title = fields.require("title", reader.problems);
    let channel = optional_line(reader, &mut fields, "channel");
    let thought = optional_line(reader, &mut fields, "thought");
    let expected = fields.require("expect", reader.problems);
    let link = fields.take("link");
    fields.finish(reader.problems);
    let title = title.and_then(|node| reader.line(node));
    let expected = expected.and_then(|node| reader.word(node, &Mood::WORDS));
    let link = link.and_then(|node| read_link(reader, node));
    Some(Touchpoint {
        title: title?,
        channel,
        thought,
        expected: expected?,
        link,
    })
}

fn read_link(reader: &mut Reader<'_, '_>, node: &Node) -> Option<TouchpointLink> {
    let mut fields = Fields::of(node, "a link", reader.problems)?;
    let journey = fields.require("journey", reader.problems);
    let step_nodes = fields.require("steps", reader.problems);
    fields.finish(reader.problems);
    let journey = journey.and_then(|node| reader.journey(node));
    let (mut steps, mut spans) = (Vec::new(), Vec::new());
    for node in reader.items(step_nodes?, "steps") {
        let step = reader.id::<StepId>(node);
        if let Some(step) = step.filter(|it| !steps.contains(it)) {
            steps.push(step);
            spans.push(node.span.clone());
        }
    }
    if let Some(span) = spans.get(LINKED_STEPS_MAX) {
        let message = format!("a link has at most {LINKED_STEPS_MAX} steps");
        let advice = "split the touchpoint";
        reader.problems.error(span.clone(), message, advice);
    }
    Some(TouchpointLink {
        journey: journey?,
        steps,
        spans,
    })
}

fn optional_line(
    reader: &mut Reader<'_, '_>,
    fields: &mut Fields<'_>,
    name: &'static str,
) -> Option<String> {
    reader.line(fields.take(name)?)
}
