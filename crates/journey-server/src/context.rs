//! Sets and lists global variables.

use journey_model::{Context, ContextValue, DocumentKind, Instruction};
use journey_node::access::grant::Workspaces;
use journey_node::catalogs;
use journey_node::control::{said, write};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{TimeSpan, Timestamp, Value, WorkspaceId, read_json};
use journey_wire::timestamp_to_wire;
use tonic::Status;

use crate::control::instruction_to_wire;

/// Sets a global variable and waits until every partition has adopted it.
pub(crate) async fn set(
    node: &Node,
    workspaces: &Workspaces,
    request: wire::SetContextRequest,
) -> Result<wire::ContextFact, Status> {
    let workspace = workspace_of(workspaces, &request.workspace)?;
    let name = request.name.as_str();
    let declared = node.catalog().context.declared.facts.get(name).cloned();
    let Some(fact) = declared else {
        return Err(ServerError::NotFound {
            kind: "global variable",
            name: name.to_owned(),
            hint: "`journeyctl context list` lists them; a `context` document declares them",
        }
        .into());
    };
    let value = match request.value_json.as_str() {
        "" => Value::Null,
        text => {
            let value = read_json(text);
            let value =
                value.map_err(|fault| ServerError::invalid("value_json", fault.to_string()))?;
            fact.accept(value)
                .map_err(|reason| ServerError::invalid("value_json", reason))?
        }
    };
    let now = node.now();
    let span_ms = i64::try_from(request.for_ms).unwrap_or(i64::MAX);
    let value = ContextValue {
        value,
        until: (span_ms > 0).then(|| now.plus(TimeSpan::from_ms(span_ms))),
        said: Instruction::new(now, &request.by),
    };
    let written = write(node, |_, _| {
        let id = Context::value_id(name, workspace.as_ref());
        let (source, hash) = value.to_document();
        Ok(vec![said(DocumentKind::ContextValue, id, source, hash)])
    });
    let (revision, _) = written.await?;
    catalogs::adopt(node, revision).await?;
    let facts = facts_to_wire(&node.catalog().context, workspace.as_ref(), now);
    let found = facts.into_iter().find(|fact| fact.name == name);
    Ok(found.unwrap_or_default())
}

/// Lists all declared variables with their current values.
pub(crate) fn list(
    node: &Node,
    workspaces: &Workspaces,
    request: &wire::ListContextRequest,
) -> Result<wire::ListContextResponse, ServerError> {
    let workspace = workspace_of(workspaces, &request.workspace)?;
    let facts = facts_to_wire(&node.catalog().context, workspace.as_ref(), node.now());
    Ok(wire::ListContextResponse { facts })
}

/// The target workspace. `None` means all workspaces and requires an unrestricted token.
fn workspace_of(workspaces: &Workspaces, name: &str) -> Result<Option<WorkspaceId>, ServerError> {
    if name.is_empty() {
        return match workspaces {
            Workspaces::All => Ok(None),
            Workspaces::Only(_) => Err(ServerError::invalid(
                "workspace",
                format!(
                    "is missing: this token is limited to {}",
                    workspaces.names()
                ),
            )),
        };
    }
    let workspace = WorkspaceId::new(name)
        .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
    workspaces.admit(&workspace)?;
    Ok(Some(workspace))
}

fn facts_to_wire(
    context: &Context,
    workspace: Option<&WorkspaceId>,
    now: Timestamp,
) -> Vec<wire::ContextFact> {
    let (values, _) = context.at(now, workspace);
    let facts = context.declared.facts.iter().map(|(name, fact)| {
        let said = context.value_at(name, workspace, now);
        wire::ContextFact {
            name: name.clone(),
            r#type: fact.kind.to_string(),
            value_json: values.get(name).map(Value::to_string).unwrap_or_default(),
            default_json: fact.default.to_string(),
            until: said.and_then(|said| said.until).map(timestamp_to_wire),
            said: said.map(|said| instruction_to_wire(&said.said)),
        }
    });
    facts.collect()
}
