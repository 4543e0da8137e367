//! Parses the command line and runs the command.

use std::ffi::OsString;
use std::io::Write as _;
use std::process::ExitCode;

use clap::{CommandFactory as _, Parser as _};
use journey_node::cores::n_cores;
use toml::Value;

use crate::arguments::{Arguments, Command};
use crate::config::{Config, Layers, load};
use crate::test_hooks::TestHooks;
use crate::{certs, demo, dev, logging, recover, repair, restore, start};

/// Minimum number of threads of the main runtime, which runs partitions and small tasks. The API
/// and Raft have their own runtimes.
const WORKER_THREADS_MIN: usize = 2;

/// Parses the arguments, which start with the program name, and runs the command. The exit code is
/// 0 for success, 1 for a failure and 2 for a usage error.
pub fn run(arguments: Vec<OsString>) -> ExitCode {
    run_with(arguments, &TestHooks::default())
}

/// Runs the program with test hooks.
pub fn run_with(arguments: Vec<OsString>, test_hooks: &TestHooks) -> ExitCode {
    let arguments = match Arguments::try_parse_from(arguments) {
        Ok(arguments) => arguments,
        Err(error) => {
            if error.use_stderr() {
                logging::say(error.render().to_string().trim_end());
                logging::flush();
            } else {
                // A closed pipe (`| head`) must not change the exit code.
                drop(error.print());
            }
            return ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2));
        }
    };
    let code = match carry_out(arguments, test_hooks) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            logging::say(&format!("journeyd: {error:#}"));
            ExitCode::FAILURE
        }
    };
    logging::flush();
    code
}

fn carry_out(arguments: Arguments, test_hooks: &TestHooks) -> anyhow::Result<()> {
    let environment = std::env::vars_os().collect();
    match arguments.command {
        Command::Start(arguments) => {
            let layers = Layers {
                file: arguments.config.clone(),
                environment,
                flags: arguments.flags(),
            };
            let config = load(layers)?;
            logging::start(&config);
            run_async(start::run(&config, test_hooks, arguments.stop_with_stdin))
        }
        Command::Restore(arguments) => run_async(restore::run(arguments.restore())),
        Command::Recover(arguments) => run_async(recover::run(arguments.recover())),
        Command::Repair(arguments) => {
            let backups = arguments.from.zip(arguments.key_file);
            run_async(repair::run(arguments.data_dir, backups))
        }
        Command::Demo(arguments) => {
            let mut flags = vec![("log.level", Value::String("warn".to_owned()))];
            flags.extend(arguments.common.flags());
            if let Some(catcher) = &arguments.mail {
                flags.push(("connectors.mail", Value::Table(catcher.connector())));
            }
            let config: Config = load(Layers {
                file: None,
                environment,
                flags,
            })?;
            logging::start(&config);
            run_async(demo::run(&arguments, config))
        }
        Command::Dev(mut arguments) => {
            // The nodes report invalid variables themselves.
            let of_nodes = load(Layers {
                environment,
                ..Layers::default()
            });
            arguments.no_inbox |= of_nodes.is_ok_and(|it| it.email_connector().is_some());
            run_async(dev::run(&arguments, &test_hooks.leading))
        }
        Command::Certs(arguments) => certs::run(&arguments),
        Command::Completion { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Arguments::command(), "journeyd", &mut script);
            std::io::stdout().write_all(&script)?;
            Ok(())
        }
    }
}

/// Runs `main` to completion and abandons the remaining tasks. `main` awaits all that must finish.
fn run_async(main: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(n_cores().max(WORKER_THREADS_MIN))
        .thread_name("journeyd")
        .enable_all()
        .build()?;
    let ended = runtime.block_on(main);
    runtime.shutdown_background();
    ended
}

#[cfg(test)]
mod tests;
