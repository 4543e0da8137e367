//! The data that this area keeps during a turn.

#[derive(Default)]
pub(crate) struct InsightScratch {
    /// Whether a struggle has ended and the messages it held need a new ruling.
    pub(super) struggle_ended: bool,
}

impl InsightScratch {
    /// Whether a struggle has ended since the last call.
    pub(crate) fn take_struggle_ended(&mut self) -> bool {
        std::mem::take(&mut self.struggle_ended)
    }
}
