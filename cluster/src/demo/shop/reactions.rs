//! What customers do with a message: it bounces, or they open it, click it and convert.

use journey_customer::messaging::engagement::{CLICKED, EMAIL, OPENED, SOURCE};
use journey_types::Timestamp;
use serde_json::{Value, json};

use super::people::{has_dead_address, number_of, traits_of};
use super::scenes::UNREACHABLE_BY_SMS;
use super::{HOUR, MINUTE, SECOND, Shop};
use crate::demo::samples::first_link;

/// A message that a provider has accepted.
#[derive(Debug)]
pub(in crate::demo) struct Message<'a> {
    pub(in crate::demo) customer: &'a str,
    pub(in crate::demo) effect_id: &'a str,
    pub(in crate::demo) content: &'a str,
    pub(in crate::demo) channel: &'a str,
}

impl Message<'_> {
    /// The error with which the provider fails to send this message.
    pub(in crate::demo) fn gateway_error(&self) -> Option<&'static str> {
        let fails = self.customer == UNREACHABLE_BY_SMS && self.channel == "sms";
        fails.then_some("the SMS gateway returned 503 Service Unavailable")
    }

    pub(in crate::demo) fn bounces(&self) -> bool {
        self.channel == EMAIL && number_of(self.customer).is_some_and(has_dead_address)
    }

    /// The percentage of recipients who open the message, and of those who then click.
    fn appeal(&self) -> (u32, u32) {
        match self.content {
            // The arms of the A/B test differ so much that a few hundred customers decide it.
            "welcome_hello" => (45, 15),
            "welcome_voucher" => (80, 85),
            "cart_reminder" | "cart_offer" | "in_stock_again" => (55, 50),
            _ => (42, 25),
        }
    }
}

impl Shop {
    /// Plans the provider's receipt for an email that the node itself has sent.
    pub(in crate::demo) fn confirm_delivery(&mut self, message: &Message<'_>, now: Timestamp) {
        if number_of(message.customer).is_some() && !message.bounces() {
            let receipt = json!({ "effect_id": message.effect_id, "channel": message.channel });
            self.plan_in_mailbox(now, message, "message_delivered", &receipt);
        }
    }

    /// Plans the reaction of a generated customer. Other customers do not react.
    pub(in crate::demo) fn receive(&mut self, message: &Message<'_>, now: Timestamp) {
        let Some(number) = number_of(message.customer) else {
            return;
        };
        if message.bounces() {
            let bounce = json!({
                "effect_id": message.effect_id,
                "channel": EMAIL,
                "address": traits_of(number)["email"],
                "permanent": true,
                "cause": "dead_address",
                "status": "5.1.1",
                "reason": "550 5.1.1 User unknown",
            });
            let at = self.after(now, SECOND..MINUTE);
            return self.plan_in_mailbox(at, message, "message_bounced", &bounce);
        }
        let (open_percent, click_percent) = message.appeal();
        if !self.happens(open_percent) {
            return;
        }
        // An earlier open would count as that of a scanner.
        let latest = self.pick(&[MINUTE, 30 * MINUTE, 8 * HOUR]);
        let opened_at = self.after(now, 20 * SECOND..latest);
        let clicked_at = self.after(opened_at, 2 * SECOND..30 * SECOND);
        let clicks = self.happens(click_percent);
        if message.channel == EMAIL {
            let mut link = json!({ "effect_id": message.effect_id });
            self.plan_in_mailbox(opened_at, message, OPENED, &link);
            if clicks {
                link["url"] = first_link(message.content)
                    .unwrap_or("https://shop.example/")
                    .into();
                self.plan_in_mailbox(clicked_at, message, CLICKED, &link);
            } else if self.happens(2) {
                link["purpose"] = "marketing".into();
                self.plan(clicked_at, message.customer, "unsubscribed", &link);
            }
        }
        if clicks {
            let at = self.after(clicked_at, 5 * SECOND..MINUTE);
            self.convert(at, message);
        }
    }

    /// Plans what a customer does after a click.
    fn convert(&mut self, at: Timestamp, message: &Message<'_>) {
        let customer = message.customer;
        let purchase_percent = match message.content {
            "welcome_hello" | "welcome_voucher" | "welcome_reminder" => {
                self.plan(at, customer, "profile_completed", &json!({}));
                25
            }
            "trial_help" | "trial_ends" => {
                return self.plan(at, customer, "subscribed", &json!({}));
            }
            "cart_reminder" | "cart_offer" | "in_stock_again" => 70,
            _ => 20,
        };
        if self.happens(purchase_percent) {
            let cart = self.carts.remove(customer);
            let cart = cart.unwrap_or_else(|| self.new_cart());
            self.check_out(at, customer, &cart);
        }
    }

    /// Plans an event that the provider or a tracked link reports.
    fn plan_in_mailbox(
        &mut self,
        at: Timestamp,
        message: &Message<'_>,
        name: &str,
        properties: &Value,
    ) {
        let mut event = self.event(at, message.customer, name, properties);
        EMAIL.clone_into(&mut event.channel);
        if [OPENED, CLICKED].contains(&name) {
            SOURCE.clone_into(&mut event.source);
        }
        self.insert(at, event);
    }
}
