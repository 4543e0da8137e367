//! `journeyctl discover` itself: the map, or a draft.

use journey_discovery::words::{share, span, walk};
use journey_discovery::{Map, MapOptions, MapStudy, Path, Walk};
use serde_json::json;

use super::{Reader, part, section, such_as};
use crate::arguments::MapArguments;
use crate::output::{Output, counted, remark};

/// Names that are offered where the goal is none of them.
const NAMES_OFFERED_MAX: usize = 30;
/// Letters of a row of steps; JSON has all.
const WALK_LETTERS_MAX: usize = 160;

pub(super) async fn run(
    arguments: MapArguments,
    reader: &mut Reader<'_>,
    output: Output,
) -> anyhow::Result<()> {
    let study = MapStudy::new(MapOptions {
        goal: arguments.goal,
        case: arguments.case,
        gap: arguments.gap,
        detail: arguments.detail,
        by: arguments.by,
        n_examples: arguments.examples,
        n_walks: arguments.top,
        drafts: arguments.draft,
    });
    let map = reader.study(&arguments.events, study).await?;
    if map.events_without_case > 0 {
        let (n, n_events) = (map.events_without_case, counted(map.events, "event"));
        remark(format_args!(
            "{n} of {n_events} lack the --case property: they are grouped into one case per \
             customer"
        ));
    }
    match &map.draft {
        Some(Err(_)) if map.reached == 0 => anyhow::bail!("no draft: {}", unreached(&map)),
        Some(Err(reason)) => anyhow::bail!("no draft: {reason}"),
        Some(Ok(draft)) => output.print(&json!({ "draft": draft }), draft),
        None => output.print(&map, text(&map, arguments.top)),
    }
}

fn unreached(map: &Map) -> String {
    let names = map.steps.iter().take(NAMES_OFFERED_MAX);
    let names: Vec<&str> = names.map(|it| it.name.as_str()).collect();
    match &map.goal {
        Some(goal) if map.cases > 0 => {
            format!("no event is named `{goal}`; there are {}", names.join(", "))
        }
        Some(_) | None => "no matching events found".to_owned(),
    }
}

fn text(map: &Map, top: usize) -> String {
    if map.cases == 0 {
        return unreached(map);
    }
    let mut text = summary(map);
    if map.goal.is_some() && map.reached == 0 {
        text += &format!("\n{}", unreached(map));
    }
    text += &(steps(map, top) + &transitions(map, top) + &walks(map) + &giving_up(map, top));
    if let Some(moment) = &map.moment_of_truth {
        text += &format!("\n\nMoment of truth\n{moment}");
    }
    for group in &map.groups {
        text += &format!("\n\n== {}: {}", group.name, summary(&group.map));
        text += &(transitions(&group.map, top) + &giving_up(&group.map, top));
    }
    text
}

fn summary(map: &Map) -> String {
    let mut text = format!(
        "{} in {}",
        counted(map.events, "event"),
        counted(map.cases, "case")
    );
    text.extend(
        map.people
            .map(|n| format!(" of {}", counted(n, "customer"))),
    );
    if let Some(goal) = &map.goal {
        let reached = share(map.reached, map.cases);
        text += &format!("; {} ({reached}) reached `{goal}`", map.reached);
    }
    if map.open > 0 {
        text += &format!("; {} still open", map.open);
    }
    text
}

/// Says where a list is longer than what is printed.
fn title(title: &str, top: usize, n: usize) -> String {
    if n > top {
        format!("{title} ({top} of {n})")
    } else {
        title.to_owned()
    }
}

fn steps(map: &Map, top: usize) -> String {
    let rows = map.steps.iter().take(top).map(|it| {
        vec![
            it.name.clone(),
            part(it.tally.cases, map.cases),
            it.events.to_string(),
            part(it.reached, it.tally.cases),
            part(it.failed.cases, it.tally.cases),
            span(it.stay.median_ms),
            such_as(&it.tally),
            such_as(&it.failed),
        ]
    });
    let headings = [
        "step",
        "cases",
        "events",
        "reached goal",
        "failed",
        "stay",
        "examples",
        "failed examples",
    ];
    section(
        &title("Steps", top, map.steps.len()),
        &headings,
        rows.collect(),
    )
}

fn transitions(map: &Map, top: usize) -> String {
    let rows = map.transitions.iter().take(top).map(|it| {
        vec![
            it.from.clone(),
            it.to.clone(),
            it.count.to_string(),
            it.tally.cases.to_string(),
            span(it.wait.median_ms),
            span(it.wait.p90_ms),
            such_as(&it.tally),
        ]
    });
    let headings = ["from", "to", "count", "cases", "median", "p90", "examples"];
    let title = title("Transitions", top, map.transitions.len());
    section(&title, &headings, rows.collect())
}

fn walks(map: &Map) -> String {
    let row = |it: &Walk, lead: &str, steps: &[String]| {
        let mut steps = walk(steps);
        if let Some((cut, _)) = steps.char_indices().nth(WALK_LETTERS_MAX) {
            steps.replace_range(cut.., "…");
        }
        vec![
            it.tally.cases.to_string(),
            part(it.reached, it.tally.cases),
            span(it.mean_ms),
            format!("{lead}{steps}"),
            such_as(&it.tally),
        ]
    };
    let rows = |paths: &[Path]| {
        let mut rows = Vec::new();
        for path in paths {
            rows.push(row(&path.walk, "", &path.walk.steps));
            let variants = path.variants.iter();
            let others = variants.filter(|it| it.steps != path.walk.steps);
            rows.extend(others.map(|it| row(it, "  as ", &it.steps)));
        }
        rows
    };
    let rounds = map.loops.iter();
    let rounds = rounds.map(|it| row(it, "", &it.round()));
    let headings = |what| ["cases", "reached goal", "mean", what, "examples"];
    let title = "Paths without their loops, and variants";
    let mut text = section(title, &headings("path"), rows(&map.paths));
    text += &section(
        "Paths to the goal",
        &headings("path"),
        rows(&map.paths_to_goal),
    );
    text += &section("Loops", &headings("loop"), rounds.collect());
    if map.shortfall > 0 {
        let n_cases = counted(map.shortfall, "case");
        text +=
            &format!("\nrare paths and loops were dropped: a count may be too low by {n_cases}");
    }
    text
}

fn giving_up(map: &Map, top: usize) -> String {
    let steps = map.drop_off_steps();
    let rows = steps.iter().take(top).map(|it| {
        vec![
            it.name.clone(),
            it.gave_up.cases.to_string(),
            share(it.gave_up.cases, it.tally.cases),
            such_as(&it.gave_up),
        ]
    });
    let what = match map.goal {
        Some(_) => "Where customers drop off",
        None => "Where cases end",
    };
    let headings = ["after", "cases", "share of step", "examples"];
    section(&title(what, top, steps.len()), &headings, rows.collect())
}
