//! The simulator's command line.

use std::process::Command;

#[test]
fn a_failure_prints_the_seed_and_the_command() {
    let output = Command::new(env!("CARGO_BIN_EXE_journey-sim"))
        .args(["--ring", "cluster", "--seeds", "2", "--steps", "400"])
        .args(["--flaw", "receipts-forged", "--without", "faults"])
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success(), "{printed}");
    let command = "repeat with: cargo xtask sim --ring cluster --seed ";
    assert!(printed.contains(command), "{printed}");
}
