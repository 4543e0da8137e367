//! Forecasts the entries and messages of the next days, one page of customers at a time.

pub mod limits;
pub mod page;
mod position;
mod response;
