//! Filters customers by a number of a report that has counted them.

use std::collections::BTreeMap;

use journey_analysis::reports::invalid;
use journey_analysis::requests::selects;
use journey_customer::journeys::JourneyRecord;
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{Attribution, Order};
use journey_model::Catalog;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::report::{DROPPED, Dimension, Metric, NO_AMOUNT_REASON};
use journey_types::{Channel, Currency, JourneyId, StepId, WorkspaceId};
use journey_wire::labels_from_wire;

use super::message_log::check_journey;

/// What a report has counted of a customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Counted {
    Message(Metric),
    Entry,
    Completion,
    Conversion,
    DropOff,
    Order,
    AttributedOrder,
    Subscriber,
    FormerSubscriber,
}

impl Counted {
    /// Every kind with its name in the API.
    fn all() -> impl Iterator<Item = (&'static str, Self)> {
        let messages = Metric::OF_RECIPIENTS.map(|metric| (metric.as_str(), Self::Message(metric)));
        messages.into_iter().chain([
            (Metric::Entered.as_str(), Self::Entry),
            (Metric::Completed.as_str(), Self::Completion),
            (Metric::Goals.as_str(), Self::Conversion),
            (DROPPED, Self::DropOff),
            (Metric::Orders.as_str(), Self::Order),
            (Metric::AttributedOrders.as_str(), Self::AttributedOrder),
            (Metric::SubscribersGained.as_str(), Self::Subscriber),
            (Metric::SubscribersLost.as_str(), Self::FormerSubscriber),
        ])
    }

    const fn dimensions(self) -> &'static [Dimension] {
        use Dimension::{Arm, Channel, Experiment, Goal, Link, Message, Provider, Reason, Step};
        match self {
            Self::Message(_) => &[Step, Message, Channel, Experiment, Arm, Link, Provider],
            Self::Conversion => &[Goal],
            Self::DropOff => &[Step],
            Self::AttributedOrder => &[Step, Message, Channel, Reason],
            Self::FormerSubscriber => &[Reason],
            Self::Order => &[Reason, Dimension::Currency],
            Self::Entry | Self::Completion | Self::Subscriber => &[],
        }
    }
}

/// A validated [`wire::MessageFilter`].
pub(super) struct Recipients<'r> {
    node: &'r Node,
    journey: &'r str,
    counted: Counted,
    filter: BTreeMap<Dimension, String>,
}

impl<'r> Recipients<'r> {
    pub(super) fn of(
        node: &'r Node,
        workspace: &WorkspaceId,
        asked: &'r wire::MessageFilter,
    ) -> Result<Self, ServerError> {
        if asked.journey != "*" {
            check_journey(&node.catalog(), workspace, &asked.journey)?;
        }
        let Some((name, counted)) = Counted::all().find(|(name, _)| *name == asked.metric) else {
            let names = Vec::from_iter(Counted::all().map(|(name, _)| name)).join(", ");
            let problem = format!("is not a metric of recipients; use one of {names}");
            return Err(ServerError::invalid("message.metric", problem));
        };
        let filter = labels_from_wire("message.filter", asked.filter.clone()).map_err(invalid)?;
        if let Some(other) = filter.keys().find(|it| !counted.dimensions().contains(it)) {
            let problem = format!("names `{other}`, by which `{name}` cannot be listed; remove it");
            return Err(ServerError::invalid("message.filter", problem));
        }
        Ok(Self {
            node,
            journey: &asked.journey,
            counted,
            filter,
        })
    }

    /// Whether [`Self::contains`] reads the message history.
    pub(super) const fn needs_messages(&self) -> bool {
        matches!(self.counted, Counted::Message(_))
    }

    pub(super) fn contains(&self, state: &CustomerState, catalog: &Catalog) -> bool {
        let in_journey = |matches: &dyn Fn(&JourneyRecord) -> bool| {
            let mut records = state.journeys.memories.iter();
            records.any(|(journey, record)| self.selects(journey) && matches(record))
        };
        let subscription = || state.subscription(catalog, self.node.cluster_key());
        let mut orders = state
            .contact
            .orders
            .iter()
            .filter(|order| !order.is_refund());
        match self.counted {
            Counted::Message(metric) => {
                let messages = state.all_messages(catalog, self.node.now());
                let mut messages = messages.values();
                messages.any(|it| self.selects(&it.journey) && it.is_counted(metric, &self.filter))
            }
            Counted::Entry => in_journey(&|record| record.newest.is_some()),
            Counted::Completion => {
                in_journey(&|record| matches!(record.newest, Some((_, "completed"))))
            }
            Counted::Conversion => in_journey(&|record| {
                (record.reached_goals.iter()).any(|goal| self.allows(Dimension::Goal, Some(goal)))
            }),
            Counted::DropOff => in_journey(&|record| {
                (record.dropped_at.iter())
                    .any(|step| self.allows(Dimension::Step, Some(step.as_str())))
            }),
            Counted::Order => orders.any(|order| self.has_labels(order)),
            Counted::AttributedOrder => orders.any(|order| {
                order
                    .attribution
                    .as_deref()
                    .is_some_and(|to| self.has_earned(to))
            }),
            Counted::Subscriber => subscription().is_ok(),
            Counted::FormerSubscriber => subscription().is_err_and(|reason| {
                // Without a reason in the filter, these two would list every visitor.
                let is_named = self.filter.contains_key(&Dimension::Reason);
                self.allows(Dimension::Reason, Some(reason))
                    && (is_named || !["no_consent", "no_address"].contains(&reason))
            }),
        }
    }

    fn selects(&self, journey: &JourneyId) -> bool {
        self.journey == "*" || selects(self.journey, journey)
    }

    fn allows(&self, dimension: Dimension, label: Option<&str>) -> bool {
        let wanted = self.filter.get(&dimension);
        wanted.is_none_or(|wanted| Some(wanted.as_str()) == label)
    }

    fn has_labels(&self, order: &Order) -> bool {
        let reason = (order.value_micros == 0).then_some(NO_AMOUNT_REASON);
        let currency = order.currency.as_ref().map(Currency::as_str);
        self.allows(Dimension::Reason, reason) && self.allows(Dimension::Currency, currency)
    }

    fn has_earned(&self, message: &Attribution) -> bool {
        self.selects(&message.journey)
            && self.allows(Dimension::Step, message.step.as_ref().map(StepId::as_str))
            && self.allows(Dimension::Message, Some(message.content.as_str()))
            && self.allows(
                Dimension::Channel,
                message.channel.as_ref().map(Channel::as_str),
            )
            && self.allows(Dimension::Reason, Some(message.touch.as_str()))
    }
}
