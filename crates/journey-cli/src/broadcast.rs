//! `journeyctl broadcast`: lists, shows and cancels broadcasts.

mod edit;
mod flags;
mod proofread;
mod send;

use std::process::ExitCode;

use journey_client::broadcast::{self, ReasonKind, Results, State};
use journey_client::report_table::amount_name;
use journey_client::{Client, wire};
use journey_edit::broadcast::{Broadcast, PREFIX, name_of};
use journey_edit::document;
use journey_types::Amount;
use journey_types::report::Metric;
use serde_json::json;

use crate::arguments::BroadcastCommand;
use crate::nodes::Nodes;
use crate::output::{Output, confirm, instant, table_text};
use crate::overview::total_text;
use crate::partial;

pub(crate) async fn run(
    command: BroadcastCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    match command {
        BroadcastCommand::Send(arguments) => {
            send::run(&arguments, nodes, workspace, output).await?
        }
        BroadcastCommand::Edit(arguments) => edit::edit(&arguments, nodes, output).await?,
        BroadcastCommand::Resend(arguments) => edit::resend(&arguments, nodes, output).await?,
        BroadcastCommand::Proofread { file, id, customer } => {
            let mut request = wire::ProofreadRequest {
                workspace: workspace.to_owned(),
                journey: id.unwrap_or_default(),
                customer_id: customer.unwrap_or_default(),
                ..Default::default()
            };
            file.map_or(Ok(()), |it| proofread::add_file(&mut request, it))?;
            let result = proofread::run(&nodes.connect().await?, request).await?;
            output.print(&proofread::json(&result), proofread::text(&result))?;
        }
        BroadcastCommand::List => {
            let client = nodes.connect().await?.with_partial_results();
            list(&client, output).await?;
            return Ok(partial::warn(&client.partitions_missing()));
        }
        BroadcastCommand::Show { id } => {
            let client = nodes.connect().await?.with_partial_results();
            show(&client, &id, output).await?;
            return Ok(partial::warn(&client.partitions_missing()));
        }
        BroadcastCommand::Cancel {
            id,
            yes,
            requested_by,
        } => {
            let client = nodes.connect().await?;
            Status::read(&client, &id).await?;
            if !yes {
                confirm(&format!("cancel broadcast {} permanently", name_of(&id)))?;
            }
            broadcast::cancel(&client, &id, &requested_by).await?;
            let status = Status::read(&client, &id).await?;
            let text = format!(
                "{}; only the messages that are already dispatched can still arrive",
                status.line()
            );
            output.print(&status.json(), text)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// A published broadcast.
#[derive(Debug)]
struct Status {
    journey: wire::Journey,
    /// The journey as it was published.
    source: String,
    settings: Broadcast,
    /// `None` for a journey with settings that a broadcast does not have.
    state: Option<State>,
    /// The node's warnings, including why messages wait.
    warnings: Vec<String>,
}

impl Status {
    async fn read(client: &Client, id: &str) -> anyhow::Result<Self> {
        let listed = client.list_operations(Default::default()).await?;
        Self::among(client, id, &listed.operations).await
    }

    async fn among(
        client: &Client,
        id: &str,
        operations: &[wire::Operation],
    ) -> anyhow::Result<Self> {
        let found = match broadcast::get(client, id).await {
            Err(error) if error.is_not_found() => anyhow::bail!(
                "there is no broadcast `{}`; `journeyctl broadcast list` shows the broadcasts",
                name_of(id)
            ),
            found => found?,
        };
        let value = document(&found.source, "journey", id)?.value;
        let (journey, settings) = (found.journey.unwrap_or_default(), Broadcast::of(&value));
        let (now, missing) = (jiff::Timestamp::now(), client.partitions_missing());
        let open_until = settings.open_until(broadcast::published_at(&journey));
        let state = State::of(&journey, operations, open_until, now, &missing);
        Ok(Self {
            state: settings.describes(&value).then_some(state),
            journey,
            source: found.source,
            settings,
            warnings: found.warnings,
        })
    }

    fn state_name(&self) -> &'static str {
        self.state.map_or("custom", State::as_str)
    }

    fn line(&self) -> String {
        let name = name_of(&self.settings.id);
        format!("broadcast {name} is {}", self.state_name())
    }

    fn time(&self) -> String {
        let schedule = self.settings.schedule.as_ref();
        schedule.map_or_else(
            || instant(self.journey.published_at.as_ref()),
            ToString::to_string,
        )
    }

    fn json(&self) -> serde_json::Value {
        let mut json = settings_json(&self.settings);
        json["state"] = self.state_name().into();
        json["published_at"] = instant(self.journey.published_at.as_ref()).into();
        json["entered"] = self.journey.entered.into();
        json["waiting"] = self.journey.active.into();
        json["warnings"] = self.warnings.clone().into();
        json
    }
}

fn settings_json(settings: &Broadcast) -> serde_json::Value {
    let schedule = settings.schedule.as_ref();
    let goal = settings.goal.as_ref();
    json!({
        "name": name_of(&settings.id),
        "journey": settings.id,
        "title": settings.title,
        "workspace": settings.workspace,
        "purpose": settings.purpose,
        "segments": settings.audience.segments,
        "where": settings.audience.condition,
        "channels": settings.channels,
        "schedule": schedule.map(|it| {
            json!({ "at": it.time.to_string(), "time_zone": it.zone, "local": it.is_local,
                "if_passed": it.is_local.then(|| it.if_passed.word()) })
        }),
        "exclude": Vec::from_iter(settings.excluded.iter().map(|it| it.code())),
        "over": settings.spread.to_string(),
        "goal": goal.map(|it| {
            json!({ "event": it.event, "within": it.within, "revenue": it.revenue })
        }),
    })
}

async fn list(client: &Client, output: Output) -> anyhow::Result<()> {
    let listed = client.list_operations(Default::default()).await?;
    let mut statuses = Vec::new();
    for journey in broadcast::list(client, PREFIX).await? {
        statuses.push(Status::among(client, &journey.id, &listed.operations).await?);
    }
    let broadcasts: Vec<_> = statuses.iter().map(Status::json).collect();
    let json = json!({ "broadcasts": broadcasts });
    let json = partial::json(&json, &client.partitions_missing())?;
    let is_waiting = |status: &Status| status.journey.active > 0 && !status.warnings.is_empty();
    let row = |status: &Status| {
        let mut cells = vec![
            name_of(&status.settings.id).to_owned(),
            status.state_name().to_owned(),
            status.time(),
            status.journey.entered.to_string(),
            status.settings.title.clone(),
        ];
        cells.extend(is_waiting(status).then(|| status.warnings.join(". ")));
        cells
    };
    let mut headings = vec!["NAME", "STATE", "TIME", "ENTERED", "TITLE"];
    headings.extend(statuses.iter().any(is_waiting).then_some("WARNINGS"));
    let empty = "no broadcasts; `journeyctl broadcast send` sends one";
    output.print_list(&json, &headings, statuses.iter().map(row), empty)
}

/// The results of a broadcast, with their names in the output.
const RESULTS: [(&str, Metric); 16] = [
    ("sent", Metric::Sent),
    ("delivered", Metric::Delivered),
    ("opened", Metric::Opened),
    ("machine_opened", Metric::MachineOpened),
    ("clicked", Metric::Clicked),
    ("bounced", Metric::Bounced),
    ("unsubscribed", Metric::Unsubscribed),
    ("complained", Metric::Complained),
    ("skipped", Metric::Suppressed),
    ("failed", Metric::Failed),
    ("conversions", Metric::Goals),
    ("conversions_before_message", Metric::GoalsBeforeMessage),
    ("revenue", Metric::Revenue),
    ("revenue_before_message", Metric::RevenueBeforeMessage),
    ("attributed_orders", Metric::AttributedOrders),
    ("attributed_revenue", Metric::AttributedRevenue),
];

async fn show(client: &Client, id: &str, output: Output) -> anyhow::Result<()> {
    let status = Status::read(client, id).await?;
    let results = Results::read(client, id).await?;
    let reasons = broadcast::reasons(client, id).await?;
    let mut json = status.json();
    let mut rows = Vec::new();
    for (name, metric) in RESULTS {
        if !metric.is_amount() {
            json["results"][name] = results.totals.count(metric).into();
            rows.push(vec![
                name.to_owned(),
                results.totals.count(metric).to_string(),
            ]);
            continue;
        }
        let amounts = results.totals.get(metric);
        json["results"][name] = 0.0.into();
        for (currency, micros) in amounts {
            let key = amount_name(name, currency, amounts.len());
            json["results"][key] = Amount::from_micros(*micros).to_f64().into();
        }
        rows.push(vec![name.to_owned(), total_text(metric, amounts)]);
    }
    let audience = match status.settings.audience.expression() {
        all if all.is_empty() => "all customers".to_owned(),
        expression => expression,
    };
    let (line, purpose, time) = (status.line(), &status.settings.purpose, status.time());
    let header = format!("{line}\naudience: {audience}\npurpose: {purpose}\ntime: {time}");
    let mut lines = vec![header];
    lines.extend((status.warnings.iter()).map(|warning| format!("warning: {warning}")));
    lines.push(table_text(&["METRIC", "TOTAL"], rows));
    lines.extend(
        ReasonKind::ALL
            .into_iter()
            .filter_map(|kind| add_reasons(&mut json, kind, &reasons)),
    );
    output.print_lines(&partial::json(&json, &client.partitions_missing())?, lines)
}

/// Adds the reasons of one kind to the JSON, and returns their table if there are any.
fn add_reasons(
    json: &mut serde_json::Value,
    kind: ReasonKind,
    reasons: &[wire::ObstacleCount],
) -> Option<String> {
    let (key, heading) = match kind {
        ReasonKind::Skip => ("skip_reasons", "SKIP REASON"),
        ReasonKind::Failure => ("failures", "BOUNCE OR FAILURE"),
        ReasonKind::Delay => ("delays", "DELAY"),
        ReasonKind::Notice => ("notices", "NOTICE"),
    };
    let reasons = kind.select(reasons);
    let to_json = |one: &&wire::ObstacleCount| json!({ "code": one.code, "detail": one.detail, "text": one.text, "count": one.count });
    json[key] = reasons.iter().map(to_json).collect();
    let rows = reasons
        .iter()
        .map(|one| vec![one.count.to_string(), one.text.clone()]);
    (!reasons.is_empty()).then(|| table_text(&["CUSTOMERS", heading], rows.collect()))
}
