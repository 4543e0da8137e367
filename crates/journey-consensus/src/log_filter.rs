//! The filter for openraft's log output.

/// Log filter directives, to be placed before the operator's own.
///
/// openraft logs each step of a normal election at WARN. It logs calls to a stopped group at ERROR,
/// although they are normal in a graceful shutdown. Real failures surface as group errors.
pub const LOG_FILTER: &str = "openraft=error,openraft::raft::raft_inner=off,\
                              openraft::raft::stream_append=off,openraft::core::heartbeat=off";
