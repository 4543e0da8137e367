//! `journeyctl broadcast send`: validates, counts, asks, publishes and launches.

use std::time::Duration;

use anyhow::Context as _;
use journey_client::broadcast::{self, State};
use journey_client::review::time_text;
use journey_client::wire::diagnostic::Severity;
use journey_client::{Client, wire};
use journey_content::CopyProblem;
use journey_edit::broadcast::{Broadcast, Goal, check_message, name_of};
use journey_edit::{Value, document};
use journey_model::{SERVICE_PURPOSE, document_format};
use serde_json::json;

use super::{Status, flags, proofread, settings_json};
use crate::arguments::broadcast::{ConfirmArguments, MessageArguments, SendArguments};
use crate::nodes::Nodes;
use crate::output::{Output, confirm, people_text, remark};
use crate::{document_files, operation};

/// A broadcast to review and publish.
pub(super) struct Submission {
    pub(super) settings: Broadcast,
    /// The content document.
    pub(super) message: Value,
    /// The journey and its content as YAML.
    pub(super) text: String,
    /// The published settings, if this is an edit.
    pub(super) replaces: Option<Broadcast>,
}

pub(super) async fn run(
    arguments: &SendArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<()> {
    let settings = settings(arguments, workspace)?;
    let message = message(&arguments.message, &nodes.connect().await?).await?;
    let submission = Submission {
        text: settings.documents(&message)?,
        settings,
        message,
        replaces: None,
    };
    submit(submission, &arguments.confirm, nodes, output).await
}

pub(super) async fn submit(
    submission: Submission,
    arguments: &ConfirmArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<()> {
    let (mut settings, message) = (submission.settings, submission.message);
    let (client, replaces) = (&nodes.connect().await?, submission.replaces.as_ref());
    check_message(&message)?;
    settings.channels = journey_edit::broadcast::channels_of(&message);
    let (text, id) = (submission.text, &settings.id);
    let warnings = validate(client, &text).await?;
    if replaces.is_none() && broadcast::plan(client, &text).await?.is_none() {
        let status = Status::read(client, id).await?;
        if status.state != Some(State::Ready) {
            remark(format!("{} already; nothing was changed", status.line()));
            return output.print_json_only(&status.json());
        }
    }
    check_time(&settings, replaces)?;
    let review = review(client, &settings, &text, warnings).await?;
    let (table, reviewed, counts) = (review.text, review.json, review.counts);
    let mut time = settings
        .schedule
        .as_ref()
        .map_or("now".to_owned(), |it| format!("at {it}"));
    if let Some(end) = review.ends_at {
        time += &format!(", until about {}", time_text(end));
    }
    let recipients = people_text(counts.reachable);
    let verb = replaces.map_or("send", |_| "send the changed");
    let intention = format!("{verb} broadcast {} to {recipients} {time}", name_of(id));
    if arguments.dry_run {
        let text = format!("{table}\nwould {intention}");
        return output.print(&with(settings_json(&settings), reviewed), text);
    }
    remark(table);
    if arguments.approve {
        broadcast::approve(client, &text).await?;
        let text = format!("approved: another user can {intention}");
        return output.print(&with(settings_json(&settings), reviewed), text);
    }
    anyhow::ensure!(
        // A concurrent command may have sent the broadcast during the review.
        counts.reachable + counts.paused + counts.finished > 0 || settings.schedule.is_some(),
        "nobody would get this broadcast; check the audience, its consent to `{}`, and the proofreading",
        settings.purpose
    );
    if !arguments.yes {
        confirm(&intention)?;
    }
    start(nodes, &settings, replaces, &text, &arguments.requested_by).await?;
    if output.is_json() {
        return output.json(&with(Status::read(client, id).await?.json(), reviewed));
    }
    output.text(&match &settings.schedule {
        _ if replaces.is_some_and(|old| old.schedule == settings.schedule) => {
            format!("broadcast {} is changed", name_of(id))
        }
        Some(schedule) => format!("broadcast {} is scheduled for {schedule}", name_of(id)),
        None => format!("broadcast {} has started", name_of(id)),
    })
}

/// Publishes the broadcast. Without a schedule, launches it and waits until the audience has entered.
async fn start(
    nodes: &Nodes,
    settings: &Broadcast,
    replaces: Option<&Broadcast>,
    text: &str,
    by: &str,
) -> anyhow::Result<()> {
    let (client, id) = (&nodes.connect().await?, &settings.id);
    check_time(settings, replaces)?;
    match replaces {
        Some(_) => broadcast::publish_edit(client, text, by).await?,
        None => drop(broadcast::publish(client, text, by).await?),
    }
    if settings.schedule.is_none() && replaces.is_none_or(|old| old.schedule.is_some()) {
        let launched = broadcast::launch(client, id, &settings.audience.expression(), by).await;
        let hint = "the broadcast is published but may not have started; repeat the command";
        if let Some(number) = launched.context(hint)? {
            operation::followed(number, nodes).await?;
        }
    }
    Ok(())
}

fn settings(arguments: &SendArguments, workspace: &str) -> anyhow::Result<Broadcast> {
    let goal = arguments.goal.clone().map(|event| Goal {
        event,
        within: arguments.within.to_string(),
        revenue: arguments.revenue.clone().unwrap_or_default(),
    });
    let title = arguments.title.as_deref().unwrap_or_default();
    let is_excluded = |it: &CopyProblem| arguments.exclude.iter().any(|code| code == it.code());
    Ok(Broadcast {
        purpose: arguments.purpose.clone(),
        audience: flags::audience(&arguments.audience).unwrap_or_default(),
        schedule: flags::schedule(&arguments.time, None)?,
        spread: arguments.over.unwrap_or_default(),
        goal,
        excluded: CopyProblem::ALL.into_iter().filter(is_excluded).collect(),
        ..Broadcast::new(&arguments.id, title, workspace)
    })
}

/// The content document to copy.
async fn message(arguments: &MessageArguments, client: &Client) -> anyhow::Result<Value> {
    let Some((format, body)) = body(arguments)? else {
        return published_content(client, arguments.content.as_deref().unwrap_or_default()).await;
    };
    let subject = arguments.subject.clone().unwrap_or_default();
    let variant = Value::map([
        ("channel", "email".into()),
        ("subject", subject.into()),
        (format, body.into()),
    ]);
    Ok(Value::map([("variants", vec![variant].into())]))
}

/// The format and the text of the file that a flag names.
pub(super) fn body(arguments: &MessageArguments) -> anyhow::Result<Option<(&'static str, String)>> {
    let files = [
        ("markdown", &arguments.markdown),
        ("html", &arguments.html),
        ("mjml", &arguments.mjml),
    ];
    if let Some((format, Some(path))) = files.into_iter().find(|(_, path)| path.is_some()) {
        anyhow::ensure!(
            !path.is_dir(),
            "{} is a directory; specify a file",
            path.display()
        );
        let body = document_files::read(std::slice::from_ref(path))?
            .remove(0)
            .text;
        if let Some(actual) = document_format(&body).filter(|it| *it != format) {
            anyhow::bail!(
                "{} is an {} document; use --{actual} instead of --{format}",
                path.display(),
                actual.to_uppercase()
            );
        }
        return Ok(Some((format, body.replace("\r\n", "\n"))));
    }
    Ok(None)
}

pub(super) async fn published_content(client: &Client, id: &str) -> anyhow::Result<Value> {
    let request = wire::GetDocumentRequest {
        kind: "content".to_owned(),
        id: id.to_owned(),
        version: 0,
    };
    let found = client.get_document(request).await?.document;
    Ok(document(&found.unwrap_or_default().source, "content", id)?.value)
}

/// Returns the node's warnings. The user has not written the documents, so lines are left out.
async fn validate(client: &Client, text: &str) -> anyhow::Result<Vec<String>> {
    let files = broadcast::files(text);
    let checked = client
        .check_journeys(wire::CheckJourneysRequest { files })
        .await?;
    let (mut errors, mut warnings) = (Vec::new(), Vec::new());
    for diagnostic in &checked.diagnostics {
        let is_error = diagnostic.severity() == Severity::Error;
        let list = if is_error { &mut errors } else { &mut warnings };
        list.push(match diagnostic.suggestion.as_str() {
            "" => diagnostic.message.clone(),
            advice => format!("{}; {advice}", diagnostic.message),
        });
    }
    anyhow::ensure!(errors.is_empty(), "nothing was sent: {}", errors.join("\n"));
    Ok(warnings)
}

/// The published time can have passed, as when a broadcast is paused.
fn check_time(settings: &Broadcast, replaces: Option<&Broadcast>) -> anyhow::Result<()> {
    match &settings.schedule {
        _ if replaces.is_some_and(|old| old.schedule == settings.schedule) => Ok(()),
        Some(schedule) => Ok(schedule.check(jiff::Timestamp::now())?),
        None => Ok(()),
    }
}

fn own_warnings(settings: &Broadcast) -> impl Iterator<Item = String> {
    let service = (settings.purpose == SERVICE_PURPOSE).then(|| {
        "the purpose `service` also reaches customers who have unsubscribed; never use it for \
         marketing"
            .to_owned()
    });
    let schedule = settings.schedule.as_ref();
    let passed = schedule.and_then(|it| it.passed_zones(jiff::Timestamp::now()));
    service.into_iter().chain(passed)
}

async fn count(
    client: &Client,
    settings: &Broadcast,
) -> anyhow::Result<wire::CountAudienceResponse> {
    let request = wire::CountAudienceRequest {
        workspace: settings.workspace.clone(),
        condition: settings.audience.expression(),
        purpose: settings.purpose.clone(),
        channels: settings.channels.clone(),
        deduplicate: true,
        ..Default::default()
    };
    Ok(client.estimate_audience(request, Duration::MAX).await?)
}

/// The recipients, problems and duration of a broadcast.
struct Review {
    counts: wire::CountAudienceResponse,
    ends_at: Option<journey_types::Timestamp>,
    text: String,
    json: serde_json::Value,
}

/// Reviews the documents of a new or edited broadcast, and prints the warnings. If the proofreading
/// fails, for example during an upgrade, the review only counts the audience.
async fn review(
    client: &Client,
    settings: &Broadcast,
    text: &str,
    mut warnings: Vec<String>,
) -> anyhow::Result<Review> {
    let request = broadcast::proofread_request(&settings.workspace, &settings.id, text);
    let result = proofread::run(client, request).await.and_then(|result| {
        let counts = result.audience.clone();
        Ok((counts.context("some nodes run an earlier release")?, result))
    });
    let counts = match &result {
        Ok((counts, _)) => counts.clone(),
        Err(_) => count(client, settings).await?,
    };
    let (table, recipients) = proofread::breakdown(&counts);
    let mut review = Review {
        counts,
        ends_at: None,
        text: table,
        json: json!({ "recipients": recipients }),
    };
    match result {
        Ok((_, result)) => {
            // The text of the proofreading has these warnings.
            warnings.retain(|text| result.broken_links.iter().all(|link| link.problem != *text));
            review.ends_at = proofread::timing(&result).ends_at;
            review.text = proofread::text(&result);
            review.json["proofreading"] = proofread::json(&result);
        }
        Err(error) => warnings.push(format!("proofreading failed: {error}")),
    }
    if review.counts.failed > 0 {
        let customers = people_text(review.counts.failed);
        warnings.push(format!("the condition cannot be evaluated for {customers}"));
    }
    for warning in warnings.into_iter().chain(own_warnings(settings)) {
        remark(format!("warning: {warning}"));
    }
    Ok(review)
}

fn with(mut json: serde_json::Value, mut review: serde_json::Value) -> serde_json::Value {
    for key in ["recipients", "proofreading"] {
        json[key] = review[key].take();
    }
    json
}
