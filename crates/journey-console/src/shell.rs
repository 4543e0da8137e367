//! The parts around every page: sign-in, the guard, the frame, the menu, errors, live updates and the
//! manual.

pub(crate) mod access;
pub(crate) mod address;
pub(crate) mod app;
pub(crate) mod assets;
pub(crate) mod authorization;
pub(crate) mod callers;
pub(crate) mod console;
pub(crate) mod fault;
pub(crate) mod guard;
pub(crate) mod limits;
pub(crate) mod live;
pub(crate) mod lockout;
pub(crate) mod manual;
pub(crate) mod notices;
pub(crate) mod page;
pub(crate) mod rights;
pub(crate) mod sign_in;
pub(crate) mod visit;
