//! `journeyctl config`: clusters by name, and which one is in use.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::check_addresses;
use serde_json::json;

use crate::arguments::{ConfigCommand, Given, Said, TargetArguments};
use crate::contexts::{Context, Contexts};
use crate::output::{Output, remark, table_text};

pub(crate) fn run(
    command: &ConfigCommand,
    arguments: &TargetArguments,
    given: Given,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let mut contexts = Contexts::open(arguments.config.as_deref())?;
    let done = match command {
        ConfigCommand::GetContexts => {
            list(&contexts, output)?;
            return Ok(ExitCode::SUCCESS);
        }
        ConfigCommand::CurrentContext => {
            contexts.in_use()?;
            let name = contexts.name_in_use();
            let name = name.context(
                "no context is in use; select one with `journeyctl config use-context NAME`",
            )?;
            name.to_owned()
        }
        ConfigCommand::UseContext { name } => {
            contexts.use_context(name)?;
            tell_what_goes_first(arguments, given);
            format!("{name} is in use: {}", contexts.get(name)?.address)
        }
        ConfigCommand::SetContext { name } => {
            let context = changed(contexts.all().get(name), name, arguments, given)?;
            contexts.set(name, &context)?;
            format!("{name} is {}", context.address)
        }
        ConfigCommand::DeleteContext { name } => {
            let was_in_use = contexts.name_in_use() == Some(name);
            contexts.delete(name)?;
            let now = if was_in_use {
                "; none is in use now"
            } else {
                ""
            };
            format!("deleted context {name}{now}")
        }
    };
    output.print(&to_json(&contexts), done)?;
    Ok(ExitCode::SUCCESS)
}

/// Whoever has set a variable and forgotten it would wonder why the context is not heard.
fn tell_what_goes_first(arguments: &TargetArguments, given: Given) {
    let names_context = arguments.context.as_ref().is_some_and(|it| !it.is_empty());
    for (variable, is_set) in [
        ("JOURNEYCTL_ADDRESS", given.address == Said::Environment),
        (
            "JOURNEYCTL_CONTEXT",
            given.context == Said::Environment && names_context,
        ),
    ] {
        if is_set {
            remark(format_args!(
                "journeyctl: {variable} is set in this shell and takes precedence"
            ));
        }
    }
}

/// What a context becomes by the flags. Variables are not asked: they say where commands go, not
/// what a name means.
fn changed(
    known: Option<&Context>,
    name: &str,
    arguments: &TargetArguments,
    given: Given,
) -> anyhow::Result<Context> {
    let address = (given.address == Said::Flag).then(|| arguments.address.clone());
    let workspace = (given.workspace == Said::Flag).then(|| arguments.workspace.clone());
    let file = |said: Said, file: &Option<PathBuf>| {
        let file = file.clone().filter(|_| said == Said::Flag);
        // It is read wherever commands are typed.
        file.map(|file| std::path::absolute(&file).unwrap_or(file))
    };
    let ca_file = file(given.ca_file, &arguments.ca_file);
    let token_file = file(given.token, &arguments.token_file);
    let changes = workspace.is_some() || ca_file.is_some() || token_file.is_some();
    anyhow::ensure!(
        address.is_some() || (known.is_some() && changes),
        "context `{name}` needs an address: journeyctl config set-context {name} --address \
         http://127.0.0.1:7701"
    );
    if let Some(address) = &address {
        check_addresses(address)?;
    }
    let known = known.cloned().unwrap_or_default();
    Ok(Context {
        address: address.unwrap_or(known.address),
        workspace: workspace.or(known.workspace),
        ca_file: ca_file.or(known.ca_file),
        token_file: token_file.or(known.token_file),
    })
}

fn to_json(contexts: &Contexts) -> serde_json::Value {
    json!({ "current": contexts.name_in_use(), "contexts": contexts.all() })
}

fn list(contexts: &Contexts, output: Output) -> anyhow::Result<()> {
    let in_use = contexts.name_in_use();
    let row = |(name, context): (&String, &Context)| {
        let star = if in_use == Some(name) { "*" } else { "" };
        let workspace = context.workspace.clone().unwrap_or_default();
        vec![
            star.to_owned(),
            name.clone(),
            context.address.clone(),
            workspace,
        ]
    };
    let rows = contexts.all().iter().map(row).collect();
    let headings = ["current", "name", "address", "workspace"];
    output.print(&to_json(contexts), table_text(&headings, rows))
}
