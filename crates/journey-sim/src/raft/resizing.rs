//! Slot moves between the real partition actors. The mover runs on the leader of the source, and
//! ends when that node crashes or loses its leadership.

use std::sync::Arc;
use std::time::Duration;

use journey_codec::MoveStep;
use journey_partition::Refusal;
use journey_types::N_SLOTS;
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::Run;
use super::client::{ANSWER_TIMEOUT, RETRY_PAUSE, leaders};
use crate::mover::Mover;

/// With [`MOVE_PAUSE`], this spreads four moves over the safety phase.
const SLOTS_PER_MOVE: u16 = N_SLOTS / 8;
const MOVE_PAUSE: Duration = Duration::from_millis(1_500);

#[derive(Default)]
pub(super) struct Resizer {
    mover: Option<Mover>,
    answer: Option<oneshot::Receiver<Result<(), Refusal>>>,
    send_at: Duration,
}

impl Run {
    pub(super) fn resize_step(&mut self) -> Result<(), String> {
        let resizer = &mut self.resizer;
        match resizer.answer.as_mut().map(oneshot::Receiver::try_recv) {
            Some(Ok(Ok(()))) => {
                (resizer.answer, resizer.send_at) = (None, self.now);
                self.advance_mover()?;
            }
            Some(Ok(Err(_)) | Err(TryRecvError::Closed)) => {
                (resizer.answer, resizer.send_at) = (None, self.now + RETRY_PAUSE);
                // An activation can fail because it needs a new export.
                (resizer.mover).take_if(|it| matches!(it.record.step, MoveStep::Activate(_)));
            }
            Some(Err(TryRecvError::Empty)) | None => {}
        }
        if self.resizer.send_at <= self.now {
            (self.resizer.answer, self.resizer.send_at) = (None, self.now + RETRY_PAUSE);
            self.layout.claim(SLOTS_PER_MOVE);
            self.send_move_step();
        }
        Ok(())
    }

    /// Takes the mover out, if its replica still leads the source.
    fn take_mover(&mut self) -> Option<Mover> {
        self.resizer.mover.take().filter(|mover| {
            let mut sources = leaders(&self.machines, mover.moved.from);
            sources.any(|(_, it)| Arc::ptr_eq(&it.replica, &mover.source) && !it.is_retired())
        })
    }

    fn advance_mover(&mut self) -> Result<(), String> {
        let Some(mover) = self.take_mover() else {
            return Ok(());
        };
        let (moved, advanced) = (mover.moved, mover.advance(&mut self.layout));
        self.resizer.mover = advanced.map_err(|error| format!("exporting {moved:?}: {error}"))?;
        if self.layout.current.is_none() {
            let mut ledger = self.ledger.lock();
            ledger.count("slot move", format_args!("{moved:?}"));
            self.resizer.send_at = self.now + MOVE_PAUSE;
        }
        Ok(())
    }

    fn send_move_step(&mut self) {
        let mover = self.take_mover().or_else(|| {
            let moved = self.layout.current?;
            let (_, source) = leaders(&self.machines, moved.from).next()?;
            Some(Mover::new(&self.layout, moved, Arc::clone(&source.replica)))
        });
        let Some(mover) = mover else {
            return;
        };
        let is_local = mover.receiver() == mover.moved.from;
        let receiver = leaders(&self.machines, mover.receiver())
            .find(|(_, it)| !is_local || Arc::ptr_eq(&it.replica, &mover.source));
        if let Some((machine, local)) = receiver {
            let (record, (done, answer)) = (mover.record.clone(), oneshot::channel());
            machine.spawn(async move { drop(done.send(local.handle.journal_move(record).await)) });
            (self.resizer.answer, self.resizer.send_at) = (Some(answer), self.now + ANSWER_TIMEOUT);
        }
        self.resizer.mover = Some(mover);
    }
}
