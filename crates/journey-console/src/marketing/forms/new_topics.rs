//! Declares the topics that were typed into a sign-up form, so that they are published with it.

use journey_client::wire::DraftBase;
use journey_edit::{Value, id_from_title};
use journey_model::{Catalog, DocumentKind};
use journey_types::WorkspaceId;

use crate::editors::drafts::published;
use crate::editors::panel::topics;
use crate::shell::app::App;
use crate::shell::fault::Fault;

/// Returns the text of the draft with a policy that declares the form's new topics. If that is a
/// published policy, it becomes a base of the draft.
pub(crate) async fn declare(
    app: &App,
    text: &str,
    id: &str,
) -> Result<(String, Option<DraftBase>), Fault> {
    let mut form = journey_edit::document(text, "form", id)?.value;
    let workspace = form.get("workspace").and_then(Value::as_text);
    let workspace = workspace.and_then(|name| WorkspaceId::new(name).ok());
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let documents = journey_edit::documents(text)?;
    let drafted = documents
        .into_iter()
        .find(|document| document.kind == "policy");
    let declared = drafted
        .as_ref()
        .and_then(|policy| policy.value.get("purposes"));
    let declared = declared.cloned().unwrap_or_default();
    let new = resolve(&mut form, catalog.around(workspace.as_ref()), &declared);
    let mut text = journey_edit::replace(text, "form", id, &form)?;
    if new.is_empty() {
        return Ok((text, None));
    }
    let own = own_policy(&catalog, workspace.as_ref());
    let mut base = None;
    let policy_id = if let Some(policy) = drafted {
        policy.id
    } else if let Some(id) = own {
        let document = published::read(&app.client, "policy", id, 0).await?;
        text = published::joined([&text, &document.source]);
        base = Some(published::base_of(document));
        id.to_owned()
    } else {
        let name = workspace.as_ref().map_or("", WorkspaceId::as_str);
        let id = id_from_title(&format!("{name} main"), |id| {
            catalog.has(DocumentKind::Policy, id)
        });
        let mut policy = Value::map([("policy", id.as_str().into())]);
        if !name.is_empty() {
            policy.set("workspace", name.into());
        }
        text = journey_edit::append(&text, &policy)?;
        id
    };
    let mut policy = journey_edit::document(&text, "policy", &policy_id)?.value;
    let purposes = policy.get("purposes").map_or(&[][..], Value::entries);
    policy.set("purposes", Value::Map([purposes, &new].concat()));
    Ok((
        journey_edit::replace(&text, "policy", &policy_id, &policy)?,
        base,
    ))
}

/// The policy that Rules opens for the workspace.
fn own_policy<'c>(catalog: &'c Catalog, workspace: Option<&WorkspaceId>) -> Option<&'c str> {
    let mut ids = catalog.policy_documents.keys().map(|id| id.as_str());
    ids.find(|id| catalog.owners.of(DocumentKind::Policy, id) == workspace)
}

/// Replaces each typed name in the form with the id of its topic, and returns the rules of the
/// topics that are new. `declared` has the purposes of the draft's own policy.
fn resolve(form: &mut Value, published: &Catalog, declared: &Value) -> Vec<(String, Value)> {
    let mut known = published.topics.sendable();
    known.extend(
        declared
            .entries()
            .iter()
            .map(|(id, _)| (id.as_str(), id.as_str())),
    );
    let mut new: Vec<(String, Value)> = Vec::new();
    for row in form
        .get_mut("topics")
        .map(Value::items_mut)
        .unwrap_or_default()
    {
        let name = row
            .get("purpose")
            .map(Value::scalar_text)
            .unwrap_or_default();
        // The check reports an empty name and `service`.
        let is_id = known.contains_key(&*name) || published.policies.purposes.contains_key(&name);
        if is_id || name.is_empty() || name == journey_model::SERVICE_PURPOSE {
            continue;
        }
        let is_taken =
            |id: &str| known.contains_key(id) || new.iter().any(|(other, _)| other == id);
        let id = topics::id_of(&name, is_taken);
        let is_same = |text: &str| text.to_lowercase() == name.to_lowercase();
        let found = known
            .iter()
            .find(|(other, label)| **other == id || is_same(other) || is_same(label));
        if let Some((id, _)) = found {
            row.set("purpose", (*id).into());
            continue;
        }
        if !is_taken(&id) {
            let label = row
                .get("label")
                .cloned()
                .unwrap_or_else(|| name.as_str().into());
            new.push((
                id.clone(),
                Value::map([("label", label), ("default", "denied".into())]),
            ));
        }
        row.set("purpose", id.into());
    }
    new
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typed_name_finds_its_topic_or_becomes_a_new_one() {
        let form = |names: [&str; 4]| {
            let rows = names.map(|name| Value::map([("purpose", name.into())]));
            Value::map([("topics", Value::List(rows.into()))])
        };
        let mut typed = form(["Marketing", "Tea tips", "Новости", "Акции"]);
        let new = resolve(&mut typed, &Catalog::default(), &Value::Null);
        assert_eq!(typed, form(["marketing", "tea_tips", "novosti", "aktsii"]));
        let label = |rule: &Value| rule.get("label").unwrap().scalar_text();
        let labels: Vec<_> = new.iter().map(|(_, rule)| label(rule)).collect();
        assert_eq!(labels, ["Tea tips", "Новости", "Акции"]);
        assert!(resolve(&mut typed, &Catalog::default(), &Value::Map(new)).is_empty());
    }
}
