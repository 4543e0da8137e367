//! From arguments to an exit code.

use std::ffi::OsString;
use std::process::ExitCode;

use clap::CommandFactory as _;
use clap_complete::Shell;

use crate::arguments::{Arguments, Command, Given};
use crate::output::{Output, remark};
use crate::target::Target;
use crate::{
    atlas, audit, backup, broadcast, cluster, config, connector, console, contact, context,
    customer, deadletter, debug, decision, discover, document, event, image, ingest, job, journey,
    link_key, log_level, mail, message, node, operation, partition, quarantine, queue, restore,
    retention, schema, segment, simulate, source, stream, suppression, token, top, upgrade, user,
    worker, workspace, write_key,
};

/// Parses the arguments (the first is the program's name), carries the command out, and says how it
/// went.
pub fn run(arguments: Vec<OsString>) -> ExitCode {
    let (arguments, given) = match Arguments::read(arguments) {
        Ok(read) => read,
        Err(error) => {
            // clap writes help to standard output and mistakes to standard error; whether all of it
            // was read (`| head`) is no part of how it went.
            drop(error.print());
            return ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2));
        }
    };
    let runtime = match tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
    {
        Ok(runtime) => runtime,
        Err(error) => {
            remark(format_args!(
                "journeyctl: cannot start its threads: {error}"
            ));
            return ExitCode::FAILURE;
        }
    };
    match runtime.block_on(carry_out(arguments, given)) {
        Ok(code) => code,
        Err(error) if is_broken_pipe(&error) => ExitCode::SUCCESS,
        Err(error) => {
            remark(format_args!("journeyctl: {error:#}"));
            crate::help_pages::print_for_error(&error);
            ExitCode::FAILURE
        }
    }
}

async fn carry_out(arguments: Arguments, given: Given) -> anyhow::Result<ExitCode> {
    let output = Output::new(arguments.output);
    // These two go nowhere, and `config` is there to mend what says where the others go.
    let goes_nowhere = matches!(
        arguments.command,
        Command::Config(_) | Command::Completion { .. }
    );
    let target = if goes_nowhere {
        Target::default()
    } else {
        Target::of(&arguments.target, given)?
    };
    let (nodes, workspace) = (&target.nodes, target.workspace.as_str());
    match arguments.command {
        Command::Journey(command) => journey::run(command, nodes, workspace, &output).await,
        Command::Broadcast(command) => broadcast::run(command, nodes, workspace, output).await,
        Command::Ingest(command) => ingest::run(command, nodes, workspace, &output).await,
        Command::Event(command) => event::run(command, nodes, workspace, output).await,
        Command::Customer(command) => customer::run(command, nodes, workspace, &output).await,
        Command::Schema(command) => schema::run(command, nodes, workspace, output).await,
        Command::Queue(command) => queue::run(command, nodes, workspace, output).await,
        Command::Contact(command) => contact::run(command, nodes, workspace, output).await,
        Command::Decision(command) => decision::run(command, nodes, workspace, output).await,
        Command::Source(command) => source::run(command, nodes, output).await,
        Command::Stream(command) => stream::run(command, nodes, workspace, output).await,
        Command::Atlas { map, from } => atlas::run(map, from, nodes, output).await,
        Command::Forecast(it) => crate::forecast::run(&it, nodes, workspace, output).await,
        Command::Discover(command) => discover::run(*command, nodes, workspace, output).await,
        Command::Segment(command) => segment::run(command, nodes, workspace, &output).await,
        Command::Context(command) => context::run(command, nodes, &output).await,
        Command::Document(command) => document::run(command, nodes, &output).await,
        Command::Migrate(it) => crate::migrate::run(it, nodes, workspace, output).await,
        Command::Mcp(arguments) => crate::mcp::run(arguments, &target).await,
        Command::Console => console::run(nodes, &output).await,
        Command::Doctor => crate::doctor::run(&target, output).await,
        Command::Cluster(command) => cluster::run(command, nodes, &output).await,
        Command::Node(command) => node::run(command, nodes, &output).await,
        Command::Upgrade(command) => upgrade::run(command, nodes, &output).await,
        Command::Job(command) => job::run(command, nodes, output).await,
        Command::Partition(command) => partition::run(command, nodes, &output).await,
        Command::Deadletter(command) => deadletter::run(command, nodes, workspace, &output).await,
        Command::Quarantine(command) => quarantine::run(command, nodes, workspace, &output).await,
        Command::Worker(command) => worker::run(command, nodes, workspace, &output).await,
        Command::Message(command) => message::run(command, nodes, workspace, output).await,
        Command::Connector(command) => connector::run(command, nodes, workspace, &output).await,
        Command::Mail(command) => mail::run(command, nodes, &output).await,
        Command::Suppression(command) => suppression::run(command, nodes, workspace, output).await,
        Command::Op(command) => operation::run(command, nodes, output).await,
        Command::Workspace(command) => workspace::run(command, nodes, &output).await,
        Command::Backup(command) => backup::run(command, nodes, &output).await,
        Command::Overview(arguments) => crate::overview::run(&arguments, nodes, output).await,
        Command::Report(command) => crate::report::run(&command, nodes, workspace, output).await,
        Command::Restore(command) => restore::run(command, nodes, output).await,
        Command::Retention(command) => retention::run(command, nodes, output).await,
        Command::Top(arguments) => top::run(arguments, nodes, &output).await,
        Command::Debug(command) => debug::run(command, nodes, &output).await,
        Command::LogLevel(command) => log_level::run(command, nodes, &output).await,
        Command::Simulate(command) => simulate::run(&command, nodes, workspace, &output).await,
        Command::Audit(command) => audit::run(command, nodes, &output).await,
        Command::Token(command) => token::run(command, nodes, &output).await,
        Command::User(command) => user::run(command, nodes, &output).await,
        Command::Image(command) => image::run(command, nodes, workspace, &output).await,
        Command::WriteKey(command) => write_key::run(command, nodes, workspace, &output).await,
        Command::LinkKey(command) => link_key::run(command, nodes, &output).await,
        Command::Config(command) => config::run(&command, &arguments.target, given, output),
        Command::Completion { shell } => complete(shell, output),
    }
}

fn complete(shell: Shell, output: Output) -> anyhow::Result<ExitCode> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Arguments::command(), "journeyctl", &mut script);
    output.text(&String::from_utf8(script)?)?;
    Ok(ExitCode::SUCCESS)
}

/// Whoever reads our output went away (`| head`): that is no failure.
fn is_broken_pipe(error: &anyhow::Error) -> bool {
    error
        .chain()
        .filter_map(|cause| cause.downcast_ref::<std::io::Error>())
        .any(|cause| cause.kind() == std::io::ErrorKind::BrokenPipe)
}
