//! Invalid and unreachable node addresses.

use tests::{ClosedPort, Ctl, Refusals};

use super::typed;
use crate::world::programs;

/// The placeholders for the addresses of two closed ports.
const CLOSED_A: &str = "127.0.0.1:PORT_A";
const CLOSED_B: &str = "127.0.0.1:PORT_B";

/// Addresses that are none, and where nobody is.
const ADDRESSES: &[&str] = &[
    "a b",
    "localhost",
    "http://127.0.0.1:99999",
    "https://127.0.0.1:PORT_A",
    "ftp://x:1",
    "",
    ",",
    "127.0.0.1:PORT_A,127.0.0.1:PORT_B",
];

#[test]
fn every_bad_address_has_its_answer_in_the_table() -> anyhow::Result<()> {
    let mut table = Refusals::new(
        "addresses",
        "Node addresses",
        "The errors of `journeyctl` for invalid and unreachable addresses. Nothing listens on `PORT_A` and `PORT_B`.",
    );
    let (closed_a, closed_b) = (ClosedPort::bind()?, ClosedPort::bind()?);
    table.replace(closed_a.address(), CLOSED_A);
    table.replace(closed_b.address(), CLOSED_B);
    for address in ADDRESSES {
        let placed = address
            .replace(CLOSED_A, closed_a.address())
            .replace(CLOSED_B, closed_b.address());
        let output = Ctl::new(&programs(), &placed).run(&["journey", "list"])?;
        let typed = typed("journeyctl", &["--address", address, "journey", "list"]);
        table.command(&typed, output.code, &output.stderr)?;
    }
    table.hold()
}

/// The words of the system's resolver differ, so this one is no row.
#[test]
fn a_host_that_does_not_resolve_is_named_with_the_reason() -> anyhow::Result<()> {
    let address = "http://no-such-host.invalid:7701";
    let said = Ctl::new(&programs(), address)
        .run(&["journey", "list"])?
        .stderr;
    let expected =
        format!("no journeyd answers at {address}: failed to lookup address information");
    assert!(said.contains(&expected), "{said}");
    assert_eq!(said.matches("lookup").count(), 1, "told twice: {said}");
    Ok(())
}
