//! `reschedule`: moves the current wait, and shifts every date that the instance waits for later.
//!
//! An instance and its parallel branches share one shift. Their armed date timers always include all of
//! it, so a revert can subtract an operation's part at any later step.

use std::collections::BTreeMap;

use journey_model::{Directive, Operation, Verb};
use journey_types::{InstanceNumber, StoredFormat, TimeSpan};

use crate::instance::Instance;
use crate::instance::fact::InstanceFact;
use crate::steering::InstanceChange;
use crate::steering::fact::SteeringFact;
use crate::step::date_timers;
use crate::turn::{Position, Turn};

impl<'a> Turn<'a> {
    pub(super) fn reschedule(&mut self, operation: &Operation, directive: &Directive) {
        let mut by_root: BTreeMap<InstanceNumber, Vec<Position<'a>>> = BTreeMap::new();
        for at in self.meant(directive) {
            let root = self.root_of(at.instance.number);
            by_root.entry(root).or_default().push(at);
        }
        for (root, mut meant) in by_root {
            // With a target date, each branch moves by its own span. The wait that ends first counts.
            meant.sort_by_key(|at| at.instance.wait_ends_at());
            let moved = meant.iter().filter_map(|at| {
                let by = self.move_wait(operation, &directive.verb, &at.instance)?;
                Some((at.instance.number, by))
            });
            let moved: Vec<_> = moved.collect();
            if self.context.stored_format < StoredFormat::DATES {
                continue;
            }
            let by = match (moved.first(), &directive.verb) {
                (Some((_, by)), _) => *by,
                (None, Verb::WaitLonger(by)) if has_only_later_dates(&meant) => {
                    self.touch(operation, &meant[0].instance, InstanceChange::Rescheduled);
                    *by
                }
                (None, _) => continue,
            };
            for number in [root].into_iter().chain(self.all_branches_of(root)) {
                let has_moved = moved.iter().any(|(it, _)| *it == number);
                self.shift_dates(number, operation.number, by, has_moved);
            }
        }
    }

    /// Undoes the move and the shift that operation `of` gave an instance.
    pub(super) fn undo_move(&mut self, instance: &Instance, of: u32) {
        let back = |by: &TimeSpan| TimeSpan::from_ms(-by.ms());
        let (moved, shifted) = (instance.moved_by.get(&of), instance.shifts.get(&of));
        if let Some(by) = moved {
            self.shift_wait(instance, of, back(by));
        }
        if let Some(by) = shifted {
            self.shift_dates(instance.number, of, back(by), moved.is_some());
        }
    }

    /// Adds to the shift of an instance. Unless its wait `has_moved` already, also moves the date
    /// timers of that wait.
    pub(super) fn shift_dates(
        &mut self,
        instance: InstanceNumber,
        operation: u32,
        by: TimeSpan,
        has_moved: bool,
    ) {
        let Some(at) = self.position(instance).filter(|_| by != TimeSpan::ZERO) else {
            return;
        };
        self.record(SteeringFact::Shifted {
            instance,
            operation,
            by,
        });
        if has_moved {
            return;
        }
        let (dates, mut wait) = (date_timers(at.step), at.instance.wait.clone());
        for timer in wait.timers.iter_mut().filter(|it| dates.contains(&it.kind)) {
            timer.due_at = timer.due_at.plus(by);
        }
        wait.timers.sort_unstable();
        if wait != at.instance.wait {
            let position = instance.into();
            self.record(InstanceFact::Waiting { position, wait });
        }
    }
}

/// Whether the instance has no timed wait now, as at a task, but its journey waits for dates.
fn has_only_later_dates(meant: &[Position<'_>]) -> bool {
    meant.iter().all(|at| {
        let mut steps = at.plan.steps.iter();
        at.instance.wait_ends_at().is_none() && steps.any(|step| !date_timers(step).is_empty())
    })
}
