//! The read-only tools. Agents read the descriptions.

use anyhow::Context as _;
use journey_dry_run::{FORECAST_DAYS_MAX, REPEAT_DAYS_MAX};
use rmcp::model::JsonObject;
use serde_json::Value as Json;

use super::tool::Kind::{Count, Events, Switch, Text, Yaml};
use super::tool::Place::{Flag, Nowhere, Positional};
use super::tool::{Kind, Parameter, Place, Tool};

pub(super) const fn optional(
    name: &'static str,
    kind: Kind,
    place: Place,
    description: &'static str,
) -> Parameter {
    Parameter {
        name,
        kind,
        place,
        is_required: false,
        description,
    }
}

const fn required(
    name: &'static str,
    kind: Kind,
    place: Place,
    description: &'static str,
) -> Parameter {
    Parameter {
        is_required: true,
        ..optional(name, kind, place, description)
    }
}

pub(super) const fn tool(
    name: &'static str,
    command: &'static str,
    description: &'static str,
    parameters: &'static [Parameter],
) -> Tool {
    Tool {
        name,
        description,
        command,
        parameters,
        one_of: &[],
        shorten: |_, _| Ok(()),
    }
}

const KINDS: &str =
    "A kind of document, such as journey, content (a message), segment, schema or policy.";
const DOCUMENTS: &str = "The text of one or more YAML documents, separated by `---`.";
const JOURNEY: Parameter = required("journey", Text, Positional, "The journey's ID.");
pub(super) const YAML: Parameter = required("yaml", Yaml, Positional, DOCUMENTS);

#[rustfmt::skip]
pub(super) const READ_ONLY: &[Tool] = &[
    tool("list_journeys", "journey list",
        "Lists the published journeys with their versions, states and numbers of customers.", &[]),
    tool("list_documents", "document list",
        "Lists the published documents: journeys, messages, segments, event schemas and policies.",
        &[optional("kind", Text, Flag("--kind"), KINDS)]),
    tool("get_document", "document show", "Returns the YAML source of a published document.", &[
        required("kind", Text, Positional, KINDS),
        required("id", Text, Positional, "The document's ID."),
        optional("version", Count(u32::MAX as u64), Flag("--version"), "Default: the newest version."),
    ]),
    Tool {
        shorten: one_definition,
        ..tool("get_language_schema", "journey schema",
            "Returns the JSON Schema of one kind of document. Read it before you write YAML.",
            &[required("kind", Text, Nowhere, KINDS)])
    },
    tool("list_event_fields", "schema sources",
        "Lists the events and fields that each source has sent. Needs the role `care`.",
        &[optional("since", Text, Flag("--since"), "A duration ago or a day. Default: 7d.")]),
    tool("get_report", "report",
        "Returns a journey's entries, messages, conversions and revenue over time, or its funnel.", &[
        JOURNEY,
        optional("from", Text, Flag("--from"), "The first day (2026-01-05), or a number of days. Default: 30d."),
        optional("to", Text, Flag("--to"), "The last day. Default: today."),
        optional("interval", Text, Flag("--interval"), "hour, day or total. Default: day."),
        optional("by", Text, Flag("--by"), "Comma-separated dimensions, such as step, channel, link, goal or reason."),
        optional("funnel", Switch, Flag("--funnel"), "Return each step's drop-off. Excludes `interval` and `by`."),
    ]),
    tool("get_experiment_results", "journey results",
        "Returns the results of a journey's A/B tests, holdout and canary release.", &[JOURNEY]),
    tool("list_skip_reasons", "journey skip-reasons",
        "Counts why messages were skipped or held back today, across all journeys.", &[]),
    tool("list_operations", "op list",
        "Lists the latest publishes and bulk operations, and shows which were reverted.", &[]),
    tool("explain_customer", "customer explain",
        "Explains a customer's journey entries, messages and next steps. Needs the role `care`.", &[
        required("customer", Text, Positional, "The customer's ID."),
        optional("journey", Text, Flag("--journey"), "Only this journey, also if the customer never entered it."),
    ]),
    tool("compare_parallel_run", "migrate report",
        "Compares a journey's parallel run with the send log of the tool that it replaces, and explains each \
         difference. Needs the role `care`.", &[
        JOURNEY,
        optional("tolerance", Text, Flag("--tolerance"), "Sends this close count as the same. Default: 15m."),
    ]),
    tool("check", "journey check --online",
        "Validates YAML against the published documents, and returns errors and warnings.", &[YAML]),
    tool("test", "journey test --online",
        "Runs the `tests` of the journeys in virtual time. The YAML can refer to published documents.", &[YAML]),
    tool("plan", "journey plan",
        "Returns what a publish would change, and its effect on the customers inside the journeys.", &[YAML]),
    SIMULATE,
    FORECAST,
    tool("proofread", "broadcast proofread",
        "Reviews a broadcast. `recipients.reachable` is the number of messages that will leave. Also returns when \
         the send ends, broken links, and the copies that fail, have a blank value or an empty link, take several \
         SMS segments or are clipped. `skip_if` on the message step excludes such copies.", &[
        required("yaml", Yaml, Positional,
            "One journey with one `api` or `schedule` trigger and one message step, and its content if unpublished."),
        optional("customer", Text, Flag("--customer"), "Return only this customer's copy. Needs the role `care`."),
    ]),
];

#[rustfmt::skip]
const SIMULATE: Tool = Tool {
    one_of: &["events", "archive"],
    ..tool("simulate", "simulate --online",
        "Replays either `events` or the `archive` through YAML in virtual time. Starts with no customers. \
         If the YAML refers to published documents, all published journeys run too.", &[
        required("yaml", Yaml, Flag("--journeys"), DOCUMENTS),
        optional("events", Events, Flag("--events"),
            "Events, each with `id`, `customer_id`, `name`, `occurred_at` (RFC 3339) and optional `properties`."),
        optional("archive", Text, Flag("--archive"),
            "Replay the real events since a duration ago, such as 7d. Needs the role `care`."),
        optional("until", Text, Flag("--until"),
            "Stop virtual time at this RFC 3339 timestamp. Default: up to 400 days after the last event, \
             which takes minutes if a journey has a recurring schedule."),
        optional("compare_live", Switch, Flag("--compare=live"),
            "Apply the YAML on top of the published documents, and compare the results with theirs."),
        optional("answer", Text, Flag("--answer"), "The result of a call or task step, as STEP=JSON."),
    ])
};

#[rustfmt::skip]
pub(super) const FORECAST: Tool = Tool {
    shorten: without_daily_breakdown,
    ..tool("forecast", "forecast",
        "Forecasts the messages and cost of the current customers, and the difference that a change makes.", &[
        optional("yaml", Yaml, Flag("--journeys"), "Changed documents to compare with the published ones."),
        optional("operation", Text, Flag("--operation"), "A bulk operation to compare, such as `pause: upsell`."),
        optional("days", Count(FORECAST_DAYS_MAX as u64), Flag("--days"), "Default: 30."),
        optional("repeat_days", Count(REPEAT_DAYS_MAX as u64), Flag("--repeat-days"),
            "Repeat the events of this many past days, such as 7. Default: no new events, so few new entries."),
        optional("time_zone", Text, Flag("--time-zone"), "The time zone of the days. Default: UTC."),
    ])
};

/// The whole schema exceeds the size limit of a result.
fn one_definition(schema: &mut Json, arguments: &JsonObject) -> anyhow::Result<()> {
    let definitions = schema["definitions"].as_object();
    let definitions = definitions.context("the schema has no definitions")?;
    let kind = arguments.get("kind").and_then(Json::as_str);
    let definition = kind.and_then(|it| definitions.get(it)).cloned();
    let kinds: Vec<&String> = definitions.keys().collect();
    let definition = definition.with_context(|| format!("`kind` must be one of {kinds:?}"))?;
    *schema = definition;
    Ok(())
}

/// Keeps the totals of each day, channel and journey, but not their combinations.
fn without_daily_breakdown(forecast: &mut Json, _: &JsonObject) -> anyhow::Result<()> {
    for path in ["/live/days", "/change/changed/days"] {
        let days = forecast.pointer_mut(path).and_then(Json::as_array_mut);
        for day in days.into_iter().flatten().filter_map(Json::as_object_mut) {
            day.retain(|key, _| key != "channels" && key != "journeys");
        }
    }
    Ok(())
}
