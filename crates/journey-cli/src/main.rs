//! `journeyctl`: the command line of authors, services and operators.

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    journey_cli::run(std::env::args_os().collect())
}
