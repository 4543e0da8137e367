//! The node's rules for broadcasts: which edits it accepts, and why their messages wait.

pub(crate) mod edits;
pub(crate) mod waits;
