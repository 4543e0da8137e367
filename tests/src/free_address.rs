//! Addresses for nodes that a test stops and starts again.

use std::sync::atomic::{AtomicU32, Ordering};

use anyhow::Context as _;
use tokio::net::TcpSocket;

/// Below the ephemeral range, so the kernel never reassigns a node's port while the node is down.
const PORTS: std::ops::Range<u32> = 10_000..32_000;

/// The distance between the first ports of two test processes, so that they rarely overlap.
const PORTS_PER_PROCESS: u32 = 200;

/// Returns a free loopback address. Each call in a process takes the next port of the range.
///
/// # Errors
/// When all ports are in use.
pub fn free_address() -> anyhow::Result<String> {
    static N_TRIED: AtomicU32 = AtomicU32::new(0);
    let n_ports = PORTS.end - PORTS.start;
    let first = std::process::id() % (n_ports / PORTS_PER_PROCESS) * PORTS_PER_PROCESS;
    let free = (0..n_ports).find_map(|_| {
        let at = first + N_TRIED.fetch_add(1, Ordering::Relaxed);
        let address = format!("127.0.0.1:{}", PORTS.start + at % n_ports);
        probe(&address).is_ok().then_some(address)
    });
    free.context("every port is taken")
}

/// Binds the address without listening. A child process that another thread starts at this moment
/// inherits the socket until its `exec`, and an inherited listener would block the port.
fn probe(address: &str) -> anyhow::Result<()> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    Ok(socket.bind(address.parse()?)?)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::process::Command;
    use std::thread::ScopedJoinHandle;

    use super::*;

    #[test]
    fn the_probe_rejects_a_port_with_a_listener() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        assert!(probe(&listener.local_addr().unwrap().to_string()).is_err());
    }

    #[test]
    fn an_address_is_free_while_other_threads_start_processes() {
        let start_processes = || {
            for _ in 0..300 {
                assert!(Command::new("true").status().unwrap().success());
            }
        };
        std::thread::scope(|scope| {
            let threads = [(); 3].map(|()| scope.spawn(start_processes));
            while !threads.iter().all(ScopedJoinHandle::is_finished) {
                let address = free_address().unwrap();
                assert!(TcpListener::bind(&address).is_ok(), "{address} is in use");
            }
        });
    }
}
