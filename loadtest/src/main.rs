//! `loadtest`: generates load through a node's public API and verifies the totals.

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    loadtest::run(&[], std::env::args_os().collect())
}
