//! Selects the end-to-end tests to compile, and speeds up the start of their processes.

use std::env::var_os;

fn main() {
    let is = |variable: &str, value: &str| var_os(variable).is_some_and(|it| it == value);
    println!("cargo::rustc-check-cfg=cfg(long_tests)");
    for variable in ["RUN_LONG_TESTS", "RUN_SLOW_TESTS"] {
        println!("cargo::rerun-if-env-changed={variable}");
        if is(variable, "1") {
            println!("cargo::rustc-cfg=long_tests");
        }
    }
    // The tests start `programs` for every node and command. Relocating it takes 40% of a short run.
    if is("CARGO_CFG_TARGET_OS", "linux") && is("CARGO_CFG_TARGET_ENV", "gnu") {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
}
