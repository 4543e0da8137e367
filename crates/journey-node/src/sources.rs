//! The configured sources of this node, their status and their way into the cluster.

pub mod hosted;
pub mod report;
pub mod sink;
