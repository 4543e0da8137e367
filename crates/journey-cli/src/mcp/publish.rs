//! The tool `publish`: saves a draft, and releases it as a canary once a person has approved it.
//!
//! The approval is stored on the cluster, for exactly these documents, by another token. No tool
//! gives an approval, and no argument replaces one.

use anyhow::Context as _;
use journey_client::{Client, wire};
use journey_model::{CanarySize, DocumentKind};
use journey_types::TimeSpan;
use rmcp::model::JsonObject;
use serde_json::{Value as Json, json};

use super::process::{Invocation, Journeyctl, Outcome};
use super::tool::{Kind, Place, Tool, YAML_FILE};
use super::tools::{FORECAST, YAML, optional, tool};
use crate::nodes::Nodes;

/// A canary affects only new entries, so its forecast needs events. A week includes every weekday.
const REPEAT_DAYS: u32 = 7;

pub(super) const PUBLISH: Tool = tool(
    "publish",
    "journey publish",
    "Proposes a change: saves the YAML as a draft and returns its plan and forecast. After a person \
     has approved the draft, call this tool again with the same YAML to start a canary release, \
     which reverts itself if it performs worse. A person must publish any change other than new \
     versions of live journeys and new `content`. Read `status` and `next` in the result.",
    &[
        YAML,
        optional(
            "reason",
            Kind::Text,
            Place::Nowhere,
            "The purpose of the change, for the audit log.",
        ),
    ],
);

pub(super) struct Publisher {
    pub(super) nodes: Nodes,
    pub(super) canary: CanarySize,
    pub(super) bake: TimeSpan,
}

impl Publisher {
    pub(super) async fn publish(
        &self,
        journeyctl: &Journeyctl,
        arguments: &JsonObject,
    ) -> anyhow::Result<Outcome> {
        let text = |name: &str| arguments.get(name).and_then(Json::as_str);
        let given = text("yaml").unwrap_or_default();
        let planned = run(journeyctl, &["journey", "plan"], given).await?;
        if !planned.is_success {
            return Ok(planned);
        }
        let mut plan: wire::PlanEditResponse = serde_json::from_value(planned.json)?;
        if plan.documents.is_empty() {
            let next = "These documents are already published.";
            return Ok(success(json!({ "status": "unchanged", "next": next })));
        }
        let client = self.nodes.connect().await?;
        // The console approves only the documents that change.
        let yaml = without_unchanged(given, &plan)?;
        plan.approved = is_approved(&client, &yaml, &plan).await?;
        let draft = save_draft(&client, &yaml, &plan).await?;
        let review = format!("/console/drafts/{}/review", draft.id);
        let mut result = json!({ "plan": plan, "forecast": forecast(journeyctl, &yaml).await? });
        let (status, next) = if let Some(problem) = canary_problem(&plan) {
            result["review"] = json!(review);
            let next = format!("Ask a person to publish the draft in the console: {problem}.");
            ("needs_manual_publish", next)
        } else if plan.approved {
            let reason = text("reason").unwrap_or_default();
            let released = self.release(journeyctl, &yaml, &plan, reason).await?;
            if !released.is_success {
                return Ok(released);
            }
            result["operation"] = released.json["operation"].clone();
            if draft.text == yaml {
                let revision = wire::DraftRevision {
                    id: draft.id,
                    revision: draft.revision,
                    published: true,
                };
                // The canary is live, so a leftover draft must not turn this call into a failure.
                drop(client.delete_draft(revision).await);
            }
            let next = "Follow the release with `get_experiment_results` and `list_operations`.";
            ("canary_started", next.to_owned())
        } else {
            result["review"] = json!(review);
            ("needs_approval", approval_advice(&plan).to_owned())
        };
        result["status"] = json!(status);
        result["next"] = json!(next);
        Ok(success(result))
    }

    /// The node rejects the publish if the plan is out of date, and the command if a test fails.
    async fn release(
        &self,
        journeyctl: &Journeyctl,
        yaml: &str,
        plan: &wire::PlanEditResponse,
        reason: &str,
    ) -> anyhow::Result<Outcome> {
        let flags = [
            format!("--plan={}", plan.plan_id),
            format!("--canary={}", self.canary),
            format!("--bake={}", self.bake),
            format!("--reason={reason}"),
        ];
        let mut words = vec![
            "journey",
            "publish",
            "--require-tests",
            "--requested-by=mcp",
        ];
        words.extend(flags.iter().map(String::as_str));
        run(journeyctl, &words, yaml).await
    }
}

/// Runs a command with the YAML's file as its last argument.
async fn run(journeyctl: &Journeyctl, words: &[&str], yaml: &str) -> anyhow::Result<Outcome> {
    let words = words.iter().copied().chain([YAML_FILE]);
    let invocation = Invocation {
        words: words.map(str::to_owned).collect(),
        files: vec![(YAML_FILE, yaml.to_owned())],
    };
    journeyctl.run(&invocation).await
}

fn success(json: Json) -> Outcome {
    Outcome {
        json,
        remarks: String::new(),
        is_success: true,
    }
}

fn without_unchanged(yaml: &str, plan: &wire::PlanEditResponse) -> anyhow::Result<String> {
    let mut text = yaml.to_owned();
    for document in journey_edit::documents(yaml)? {
        let (kind, id) = (&document.kind, &document.id);
        if !plan
            .documents
            .iter()
            .any(|it| it.kind == *kind && it.id == *id)
        {
            text = journey_edit::remove(&text, kind, id)
                .with_context(|| format!("{kind} `{id}` is unchanged; leave it out"))?;
        }
    }
    Ok(text)
}

/// Whether the YAML still has this plan, and another user has approved it.
async fn is_approved(
    client: &Client,
    yaml: &str,
    plan: &wire::PlanEditResponse,
) -> anyhow::Result<bool> {
    let request = wire::PlanEditRequest {
        files: vec![wire::SourceFile {
            name: YAML_FILE.to_owned(),
            text: yaml.to_owned(),
        }],
        ..Default::default()
    };
    let current = client.plan_edit(request).await?;
    Ok(current.approved && current.plan_id == plan.plan_id)
}

/// Creates the plan's draft, or returns it if it exists. Other drafts stay as they are.
async fn save_draft(
    client: &Client,
    yaml: &str,
    plan: &wire::PlanEditResponse,
) -> anyhow::Result<wire::Draft> {
    let mut bases = Vec::new();
    for edited in &plan.documents {
        if edited.is_new || edited.restores {
            continue;
        }
        let request = wire::GetDocumentRequest {
            kind: edited.kind.clone(),
            id: edited.id.clone(),
            version: 0,
        };
        let live = client.get_document(request).await?.document;
        bases.extend(live.map(|it| wire::DraftBase {
            kind: it.kind,
            id: it.id,
            version: it.version,
            source: it.source,
        }));
    }
    let request = wire::CreateDraftRequest {
        text: yaml.to_owned(),
        bases,
        request_id: format!("mcp-{}", plan.plan_id),
    };
    let created = client.create_draft(request).await?;
    created.draft.context("the node's response has no draft")
}

/// The forecast for a release to all customers, or the reason why there is none.
async fn forecast(journeyctl: &Journeyctl, yaml: &str) -> anyhow::Result<Json> {
    let repeat = format!("--repeat-days={REPEAT_DAYS}");
    let mut outcome = run(journeyctl, &["forecast", &repeat, "--journeys"], yaml).await?;
    if !outcome.is_success {
        return Ok(json!({ "error": outcome.remarks }));
    }
    (FORECAST.shorten)(&mut outcome.json, &JsonObject::new())?;
    Ok(outcome.json)
}

/// Why a canary would not contain the whole change.
fn canary_problem(plan: &wire::PlanEditResponse) -> Option<String> {
    if !plan.canary_problem.is_empty() {
        return Some(plan.canary_problem.clone());
    }
    plan.documents.iter().find_map(|it| {
        let (kind, id) = (&it.kind, &it.id);
        if it.migrates {
            Some(format!(
                "the `migrate` section of `{id}` moves running instances"
            ))
        } else if it.is_new && kind != DocumentKind::Content.word() {
            Some(format!(
                "the new {kind} `{id}` would apply to all customers at once"
            ))
        } else {
            None
        }
    })
}

fn approval_advice(plan: &wire::PlanEditResponse) -> &'static str {
    if plan.requires_approval {
        "Ask a person to open `review` in the console, choose Canary release and select Approve. \
         Then call this tool again with the same YAML."
    } else {
        "Ask a person to open `review` in the console and publish the draft. Or ask them to run \
         `journeyctl journey approve` on the changed documents, and then call this tool again."
    }
}
