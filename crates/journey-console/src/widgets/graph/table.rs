//! A diagram as a table, for screen readers and for journeys that are too large to draw.

use maud::{Html, html};

use super::diagram::Diagram;
use super::marks::{Mark, Marks};
use super::picture::add_link;
use crate::widgets::format::count;
use crate::widgets::table::Table;

/// The texts of a row. The trigger has no id.
struct Row<'d> {
    id: Option<&'d str>,
    name: &'d str,
    kind_label: &'d str,
    detail: &'d str,
}

pub(super) fn steps(diagram: &Diagram, marks: &Marks) -> Html {
    let triggers = diagram.triggers.join(" · ");
    let trigger = Row {
        id: None,
        name: "Trigger",
        kind_label: "",
        detail: &triggers,
    };
    let steps = diagram.steps.iter().map(|step| Row {
        id: Some(&step.id),
        name: &step.name,
        kind_label: &step.kind_label,
        detail: &step.detail,
    });
    let has_now = marks.steps.values().any(|mark| mark.now.is_some());
    let has_entered = marks.steps.values().any(|mark| mark.entered.is_some());
    let number = |n: Option<u64>| n.map(count).unwrap_or_default();
    let rows = [trigger].into_iter().chain(steps);
    let rows = Vec::from_iter(rows.map(|row| (marks.of(row.id), row)));
    let table = Table::of(&rows)
        .class("steps")
        .key("Step", |(mark, row)| name(row, mark))
        .plain("Details", |(mark, row)| {
            html! {
                @if !row.kind_label.is_empty() { span.tag { (row.kind_label) } " " }
                (row.detail)
                @for (name, rate) in &mark.rates { " " span.tag { (name) ": " (rate) } }
            }
        })
        .when(has_entered, |table| {
            table.number("Entered", |(mark, _)| number(mark.entered))
        })
        .when(has_now, |table| {
            table.number("Here now", |(mark, _)| number(mark.now))
        })
        .plain("Next", |(_, row)| next(diagram, marks, row.id));
    html! { (table) }
}

fn name(row: &Row<'_>, mark: &Mark) -> Html {
    html! {
        @match &mark.url {
            Some(url) => a href=(url) { (row.name) },
            None => (row.name),
        }
        @if let Some(id) = row.id { br; span.quiet { (id) } }
        @if let Some(trouble) = &mark.trouble {
            br; span.bad[trouble.is_error].warn[!trouble.is_error] { (trouble.text) }
        }
    }
}

fn next(diagram: &Diagram, marks: &Marks, step: Option<&str>) -> Html {
    html! { ul { @for (idx, edge) in diagram.edges_from(step) {
        @let mark = marks.of_edge(idx);
        li.quiet[edge.is_fallback] {
            @if !edge.label.is_empty() { (edge.label) " → " }
            b { (diagram.target_of(edge)) }
            @if let Some(flow) = mark.flow { " " span.tag { (count(flow)) } }
            " " (add_link(diagram, edge, &mark))
        }
    } } }
}
