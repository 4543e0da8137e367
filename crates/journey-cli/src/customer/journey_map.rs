//! `journeyctl customer map`: the done, current and next steps of each running instance.

use journey_client::wire::eta::Estimate;
use journey_client::wire::step_progress::State;
use journey_client::{Client, Pages, wire};

use crate::arguments::JourneyMapArguments;
use crate::output::{Output, instant, table_text};

pub(super) async fn run(
    client: &Client,
    workspace: &str,
    arguments: JourneyMapArguments,
    output: Output,
) -> anyhow::Result<()> {
    let request = wire::GetCustomerJourneyMapRequest {
        workspace: workspace.to_owned(),
        customer_id: arguments.id,
        journey: arguments.journey.unwrap_or_default(),
        ..Default::default()
    };
    let pages = Pages::new(request, |it| client.get_customer_journey_map(it));
    let map = pages.all().await?;
    if map.instances.is_empty() {
        let text = "no running instances; `journeyctl customer explain` shows why";
        return output.print(&map, text);
    }
    let sections: Vec<String> = map.instances.iter().filter_map(section).collect();
    output.print(&map, sections.join("\n"))
}

fn section(progress: &wire::InstanceProgress) -> Option<String> {
    let instance = progress.instance.as_ref()?;
    let key = match instance.key.as_str() {
        "" => String::new(),
        key => format!(" [{}]", key.escape_debug()),
    };
    let mut text = format!(
        "#{} {} v{}{key} {}\n",
        instance.number, instance.journey, instance.version, instance.state
    );
    let rows = progress.steps.iter().filter_map(|it| row(progress, it));
    let table = table_text(
        &["state", "step", "kind", "leads to", "detail"],
        rows.collect(),
    );
    text.push_str(table.trim_end());
    text.push('\n');
    for milestone in &progress.milestones {
        let time = match &milestone.reached_at {
            Some(at) => format!("reached {}", instant(Some(at))),
            None => "ahead".to_owned(),
        };
        text.push_str(&format!("milestone {}: {time}\n", milestone.id));
    }
    match progress.eta.as_ref().and_then(|it| it.estimate.as_ref()) {
        Some(Estimate::At(at)) => text.push_str(&format!("ETA {}\n", instant(Some(at)))),
        Some(Estimate::Date(date)) => text.push_str(&format!("ETA {date}\n")),
        None => {}
    }
    Some(text)
}

fn row(progress: &wire::InstanceProgress, of_step: &wire::StepProgress) -> Option<Vec<String>> {
    let step = of_step.step.as_ref()?;
    let state = match of_step.state() {
        State::Current => "current",
        State::Done => "done",
        State::Next => "next",
        State::Later => "later",
        State::NotTaken => "not taken",
        State::Unknown | State::Unspecified => "unknown",
    };
    let mut targets: Vec<&str> = Vec::new();
    for transition in &step.transitions {
        let target = Some(transition.to.as_str()).filter(|it| !it.is_empty());
        let target = target.unwrap_or("end");
        if !targets.contains(&target) {
            targets.push(target);
        }
    }
    let mut running = progress.instance.iter().chain(&progress.branches);
    let detail = match (running.find(|it| it.step == step.id), &of_step.left_at) {
        (Some(here), _) => format!("waits for {}", here.waits_for),
        (None, Some(at)) => format!("left {}", instant(Some(at))),
        (None, None) => String::new(),
    };
    let (id, kind) = (step.id.clone(), step.kind.clone());
    Some(vec![state.to_owned(), id, kind, targets.join(", "), detail])
}
