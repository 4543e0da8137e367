//! The counters that each fact increments.
//!
//! Merges, migrations and reverts move an instance with other facts, so they change no counter.

use journey_types::report::{
    Dimension, Metric, NO_AMOUNT_REASON, REFUND_REASON, SHARED_REASON, UtcDay,
};
use journey_types::{Channel, Currency, JourneyId, StepId, TimeSpan, Timestamp};

use super::{LABEL_SIZE_BYTES_MAX, Labels, SeriesDay};
use crate::journeys::{
    ArmRef, BranchFact, Departure, Ending, ExperimentFact, InstanceEntered, InstanceFact,
};
use crate::kernel::{Conversion, Fact, FactBody};
use crate::messaging::{Attribution, ContactFact, Order, TrackedMessage};

/// The change that one fact makes to the counters of a journey.
#[derive(Debug, Clone, Copy)]
pub struct SeriesUpdate<'f> {
    /// The journey.
    pub journey: &'f JourneyId,
    /// The time for which the fact counts: its stamp, or the earlier time of a goal's event or an
    /// order.
    pub at: Timestamp,
    change: Change<'f>,
}

#[derive(Debug, Clone, Copy)]
enum Change<'f> {
    Entered(&'f InstanceEntered),
    Drawn(&'f ArmRef),
    Forked(&'f StepId),
    Moved {
        from: &'f StepId,
        how: &'f Departure,
        to: Option<&'f StepId>,
        stayed: TimeSpan,
    },
    Ended {
        left: Option<&'f StepId>,
        ending: &'f Ending,
        arms: &'f [ArmRef],
    },
    Goal {
        goal: &'f str,
        conversion: Conversion,
        arms: &'f [ArmRef],
    },
    Message {
        message: &'f TrackedMessage,
        metrics: u32,
        provider: &'f str,
    },
    Subscriber {
        is_lost: bool,
        reason: &'f str,
    },
    Ordered(&'f Order),
    Attributed {
        order: &'f Order,
        attribution: &'f Attribution,
        is_removed: bool,
    },
}

impl<'f> SeriesUpdate<'f> {
    /// Returns `None` for a fact that no report counts.
    #[must_use]
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "reports count only a few kinds of facts"
    )]
    pub fn of(fact: &'f Fact) -> Option<Self> {
        let (journey, change) = match &fact.body {
            FactBody::Instance(body) => return Self::of_instance(body, fact.stamp),
            FactBody::Contact(ContactFact::StatusChanged {
                message,
                new_metrics: metrics @ 1..,
                provider,
                ..
            }) => {
                let metrics = *metrics;
                (
                    &message.journey,
                    Change::Message {
                        message,
                        metrics,
                        provider,
                    },
                )
            }
            FactBody::Contact(ContactFact::SubscriberCounted {
                totals,
                is_lost,
                reason,
            }) => {
                let is_lost = *is_lost;
                (totals, Change::Subscriber { is_lost, reason })
            }
            FactBody::Contact(body) => return Self::of_order(body),
            FactBody::Experiment(ExperimentFact::ArmDrawn {
                instance,
                arm,
                is_first: true,
                ..
            }) => (&instance.journey, Change::Drawn(arm)),
            FactBody::Branch(BranchFact::Forked { branch, step, .. }) => {
                (&branch.journey, Change::Forked(step))
            }
            _ => return None,
        };
        Some(Self {
            journey,
            at: fact.stamp,
            change,
        })
    }

    fn of_order(fact: &'f ContactFact) -> Option<Self> {
        let (journey, order, change) = if let ContactFact::OrderRecorded { totals, order } = fact {
            (totals, order, Change::Ordered(order))
        } else if let ContactFact::OrderAttributed {
            order, is_removed, ..
        } = fact
        {
            let attribution = order.attribution.as_deref()?;
            let change = Change::Attributed {
                order,
                attribution,
                is_removed: *is_removed,
            };
            (&attribution.journey, order, change)
        } else {
            return None;
        };
        Some(Self {
            journey,
            at: order.occurred_at,
            change,
        })
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "reports count only a few kinds of facts"
    )]
    fn of_instance(fact: &'f InstanceFact, mut at: Timestamp) -> Option<Self> {
        let (journey, change) = match fact {
            InstanceFact::Entered(entered) => (&entered.journey, Change::Entered(entered)),
            InstanceFact::StepMoved {
                instance,
                from,
                how,
                to,
                stayed,
                ..
            } => {
                let (to, stayed) = (to.as_ref(), *stayed);
                let change = Change::Moved {
                    from,
                    how,
                    to,
                    stayed,
                };
                (&instance.journey, change)
            }
            // The person is still in the journey, with the instance that the merge kept.
            InstanceFact::Ended {
                ending: Ending::Exited(reason),
                ..
            } if reason == Ending::MERGED => return None,
            InstanceFact::Ended {
                instance,
                left,
                ending,
                arms,
                ..
            } => {
                let left = left.as_ref();
                (&instance.journey, Change::Ended { left, ending, arms })
            }
            InstanceFact::GoalReached {
                instance,
                goal,
                conversion,
                arms,
                ..
            } => {
                at = conversion.map_or(at, |it| it.occurred_at.min(at));
                let change = Change::Goal {
                    goal,
                    conversion: conversion.unwrap_or_default(),
                    arms,
                };
                (&instance.journey, change)
            }
            _ => return None,
        };
        Some(Self {
            journey,
            at,
            change,
        })
    }

    /// Increments the counters of the day that contains [`Self::at`].
    pub fn add_to(&self, day: &mut SeriesDay) {
        let hour = UtcDay::hour_of(self.at);
        let mut counter = Counter { day, hour };
        match self.change {
            Change::Entered(entered) => {
                counter.add(Metric::Entered, &[], &[], 1);
                match entered.held_out_until {
                    Some(_) => counter.add(Metric::HeldOut, &[], &[], 1),
                    None => counter.arrive(&entered.step),
                }
            }
            Change::Drawn(arm) => counter.add_to_arm(Metric::Entered, Labels::default(), arm, 1),
            Change::Forked(step) => counter.arrive(step),
            Change::Moved {
                from,
                how,
                to,
                stayed,
            } => {
                let step = step_label(Some(from));
                let reason = to.map_or_else(|| how.end_reason(), |_| String::new());
                let labels = [step, (Dimension::Reason, reason.as_str())];
                counter.add(Metric::StepCompleted, &labels, &[], 1);
                counter.add(Metric::StepTimeMs, &[step], &[], stayed.ms());
                if let Some(to) = to {
                    counter.arrive(to);
                }
            }
            Change::Ended { left, ending, arms } => {
                let (metric, cause) = match ending {
                    Ending::Completed => (Metric::Completed, (Dimension::Goal, "")),
                    Ending::Goal(goal) => (Metric::Completed, (Dimension::Goal, goal.as_str())),
                    Ending::Exited(why) => (Metric::Exited, (Dimension::Reason, why.as_str())),
                };
                counter.add(metric, &[step_label(left), cause], arms, 1);
            }
            Change::Goal {
                goal,
                conversion,
                arms,
            } => counter.add_conversion(goal, conversion, arms),
            Change::Message {
                message,
                metrics,
                provider,
            } => counter.add_message(message, metrics, provider),
            Change::Subscriber { is_lost, reason } => {
                let metric = if is_lost {
                    Metric::SubscribersLost
                } else {
                    Metric::SubscribersGained
                };
                counter.add(metric, &[(Dimension::Reason, reason)], &[], 1);
            }
            Change::Ordered(order) => counter.add_order(order),
            Change::Attributed {
                order,
                attribution,
                is_removed,
            } => counter.add_attributed(order, attribution, if is_removed { -1 } else { 1 }),
        }
    }
}

/// The counters of one hour.
struct Counter<'d> {
    day: &'d mut SeriesDay,
    hour: usize,
}

impl Counter<'_> {
    fn arrive(&mut self, step: &StepId) {
        self.add(Metric::StepEntered, &[step_label(Some(step))], &[], 1);
    }

    fn add_conversion(&mut self, goal: &str, conversion: Conversion, arms: &[ArmRef]) {
        let labels = |is_shared| {
            let reason = if is_shared { SHARED_REASON } else { "" };
            [
                (Dimension::Goal, goal),
                (Dimension::Reason, reason),
                currency_label(conversion.currency.as_ref()),
            ]
        };
        let of_count = labels(conversion.is_shared);
        let of_value = labels(conversion.is_value_shared);
        let n_before = i64::from(conversion.is_before_message);
        let counts: [(Metric, &[_], i64); 4] = [
            (Metric::Goals, &of_count, 1),
            (Metric::Revenue, &of_value, conversion.value_micros),
            (Metric::GoalsBeforeMessage, &of_count, n_before),
            (
                Metric::RevenueBeforeMessage,
                &of_value,
                n_before * conversion.value_micros,
            ),
        ];
        for (metric, named, n) in counts.into_iter().filter(|(.., n)| *n != 0) {
            if !conversion.is_duplicate {
                self.add(metric, named, &[], n);
            }
            for arm in arms {
                self.add_to_arm(metric, labels_of(named), arm, n);
            }
        }
    }

    fn add_order(&mut self, order: &Order) {
        let reason = match order.value_micros {
            ..0 => REFUND_REASON,
            0 => NO_AMOUNT_REASON,
            1.. => "",
        };
        let labels = [
            (Dimension::Reason, reason),
            currency_label(order.currency.as_ref()),
        ];
        self.add(Metric::Orders, &labels, &[], i64::from(!order.is_refund()));
        self.add(Metric::TotalRevenue, &labels, &[], order.value_micros);
    }

    fn add_attributed(&mut self, order: &Order, attribution: &Attribution, sign: i64) {
        let channel = attribution.channel.as_ref().map_or("", Channel::as_str);
        let labels = [
            currency_label(order.currency.as_ref()),
            step_label(attribution.step.as_ref()),
            (Dimension::Message, attribution.content.as_str()),
            (Dimension::Channel, channel),
            (Dimension::Reason, attribution.touch.as_str()),
        ];
        let (arms, n_orders) = (&attribution.arms, i64::from(!order.is_refund()));
        self.add(Metric::AttributedOrders, &labels, arms, sign * n_orders);
        self.add(
            Metric::AttributedRevenue,
            &labels,
            arms,
            sign * order.value_micros,
        );
    }

    fn add_message(&mut self, message: &TrackedMessage, metrics: u32, provider: &str) {
        let channel = message.channel.as_ref().map_or("", Channel::as_str);
        for metric in Metric::ALL.iter().filter(|it| metrics & it.bit() != 0) {
            let link = message.clicked_links.last();
            let link = link.filter(|_| *metric == Metric::LinkClicked);
            let labels = [
                step_label(message.step.as_ref()),
                (Dimension::Message, message.content.as_str()),
                (Dimension::Channel, channel),
                (Dimension::Link, link.map_or("", String::as_str)),
            ];
            self.add(*metric, &labels, &message.arms, 1);
            if !provider.is_empty() && Metric::OF_PROVIDERS.contains(metric) {
                self.add(*metric, &[(Dimension::Provider, provider)], &[], 1);
            }
        }
    }

    /// Adds to the journey's counter, and to the counter of each arm.
    fn add(&mut self, metric: Metric, named: &[(Dimension, &str)], arms: &[ArmRef], n: i64) {
        if n == 0 {
            return;
        }
        let labels = labels_of(named);
        self.day.add(metric, &labels, self.hour, n);
        for arm in arms {
            self.add_to_arm(metric, labels, arm, n);
        }
    }

    fn add_to_arm<'l>(
        &mut self,
        metric: Metric,
        mut labels: Labels<&'l str>,
        arm: &'l ArmRef,
        n: i64,
    ) {
        labels[Dimension::Experiment as usize] = truncated(arm.experiment_label());
        labels[Dimension::Arm as usize] = truncated(&arm.arm);
        self.day.add(metric, &labels, self.hour, n);
    }
}

fn labels_of<'l>(named: &[(Dimension, &'l str)]) -> Labels<&'l str> {
    let mut labels = Labels::<&str>::default();
    for (dimension, label) in named {
        labels[*dimension as usize] = truncated(label);
    }
    labels
}

fn currency_label(currency: Option<&Currency>) -> (Dimension, &str) {
    (Dimension::Currency, currency.map_or("", Currency::as_str))
}

fn step_label(step: Option<&StepId>) -> (Dimension, &str) {
    (Dimension::Step, step.map_or("", StepId::as_str))
}

fn truncated(label: &str) -> &str {
    &label[..label.floor_char_boundary(LABEL_SIZE_BYTES_MAX)]
}
