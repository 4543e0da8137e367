//! Every file limit leaves descriptors for the node itself.

use super::{Acceptor, Ports, limit, n_open, raise_limit};

#[test]
fn no_port_takes_the_files_of_the_node_itself() {
    for n_files in [64, 256, 1_024, 4_096, 65_536, 1 << 20, u64::MAX] {
        for public in [None, Some(Acceptor::default())] {
            let ports = Ports::sharing(n_files, None, public);
            let n_connections: usize = ports.all().iter().map(|port| port.metrics().n_max).sum();
            let n_left = n_files - n_connections as u64;
            assert!(n_left >= n_files / 4, "{n_left} of {n_files}");
        }
    }
}

#[test]
fn the_soft_limit_becomes_the_hard_one() {
    let n_files = raise_limit();
    let hard = rustix::process::getrlimit(rustix::process::Resource::Nofile).maximum;
    assert_eq!(n_files, hard.unwrap_or(u64::MAX));
    assert_eq!(limit(), n_files);
    assert!(n_open().is_some_and(|n_open| (3..n_files).contains(&n_open)));
}
