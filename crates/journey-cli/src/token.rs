//! `journeyctl token`: who may call, and what they may do.

use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use jiff::Timestamp;
use journey_client::wire;
use journey_client::wire::Role;

use crate::arguments::{RoleName, TokenCommand};
use crate::nodes::Nodes;
use crate::output::{Output, instant, remark};

pub(crate) async fn run(
    command: TokenCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    match command {
        TokenCommand::Create {
            name,
            role,
            only_workspace,
            holds_for,
        } => {
            let request = wire::CreateTokenRequest {
                name,
                roles: role.into_iter().map(|role| role_of(role) as i32).collect(),
                workspaces: only_workspace,
                expires_at: holds_for.map(instant_after).transpose()?,
            };
            let made = client.create_token(request).await?;
            if output.is_json() {
                output.json(&made)?;
            } else {
                output.text(&made.text)?;
                remark(
                    "the token is shown only once; clients send it as `authorization: Bearer …`",
                );
            }
        }
        TokenCommand::List => {
            let tokens = client.list_tokens(wire::ListTokensRequest {}).await?.tokens;
            list(&tokens, output)?;
        }
        TokenCommand::Revoke { id } => {
            let revoked = client.revoke_token(wire::RevokeTokenRequest { id }).await?;
            let token = revoked.token.unwrap_or_default();
            if output.is_json() {
                output.json(&token)?;
            } else {
                output.text(&format!("{} ({}) is revoked", token.id, token.name))?;
            }
        }
        TokenCommand::Whoami => {
            let caller = client.get_caller(wire::GetCallerRequest {}).await?;
            if output.is_json() {
                output.json(&caller)?;
            } else if caller.name.is_empty() {
                output.text("authentication is disabled: all calls are allowed")?;
            } else {
                let workspaces = workspaces_of(&caller.workspaces);
                let roles = words(&caller.roles);
                output.text(&format!("{}: {roles}, in {workspaces}", caller.name))?;
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn list(tokens: &[wire::Token], output: &Output) -> anyhow::Result<()> {
    if output.is_json() {
        return output.json(&tokens);
    }
    if tokens.is_empty() {
        return output.text("there are no tokens; create one with `journeyctl token create`");
    }
    let row = |token: &wire::Token| {
        vec![
            token.id.clone(),
            token.name.clone(),
            words(&token.roles),
            workspaces_of(&token.workspaces),
            instant(token.created_at.as_ref()),
            token
                .expires_at
                .as_ref()
                .map_or_else(|| "never".to_owned(), |at| instant(Some(at))),
        ]
    };
    let columns = ["id", "name", "roles", "workspaces", "created", "expires"];
    output.table(&columns, tokens.iter().map(row).collect())
}

fn workspaces_of(workspaces: &[String]) -> String {
    if workspaces.is_empty() {
        "all workspaces".to_owned()
    } else {
        workspaces.join(", ")
    }
}

const fn role_of(name: RoleName) -> Role {
    match name {
        RoleName::Ingest => Role::Ingest,
        RoleName::Worker => Role::Worker,
        RoleName::Author => Role::Author,
        RoleName::Operator => Role::Operator,
        RoleName::Care => Role::Care,
        RoleName::Admin => Role::Admin,
    }
}

fn words(roles: &[i32]) -> String {
    let word = |role: &i32| match Role::try_from(*role) {
        Ok(role) => role
            .as_str_name()
            .trim_start_matches("ROLE_")
            .to_lowercase(),
        // Of a later release.
        Err(_) => format!("role {role}"),
    };
    let words: Vec<String> = roles.iter().map(word).collect();
    words.join(", ")
}

fn instant_after(span: Duration) -> anyhow::Result<pbjson_types::Timestamp> {
    let at = Timestamp::now().checked_add(span);
    let at = at.context("the token lifetime is too long")?;
    Ok(pbjson_types::Timestamp {
        seconds: at.as_second(),
        nanos: 0,
    })
}
