# Note: this is a parallel run, which sends nothing until you set `parallel_run.live`
# Note: the purpose is `marketing`
# Note: events have the names of Klaviyo's metrics; check that yours do
# Note: a delay waits its full length before its time of day, and can end a day later
# Note: Smart Sending is on in Klaviyo; add a frequency cap to the policy
journey: abandoned_cart_f1
workspace: outlet
title: Abandoned cart
policy: { purpose: marketing }
entry:
  - event: Started Checkout
    where: "true"
reentry: { concurrent: 100, min_gap: 7d }
start: time_delay
parallel_run:
  live: false
  campaigns:
    - F1
    - Abandoned cart
  messages: { reminder: ["3", Reminder] }
steps:
  time_of_day:
    delay: { zone: customer, until_local: "09:00" }
    next: trigger_split
  time_delay: { delay: 1d, next: time_of_day }
  trigger_split:
    split:
      - when: isTrue(entry.properties["$value"] > 50) || !(isTrue(customer.traits.tier == "basic"))
        next: reminder
    next: update_profile
  reminder:
    message: { content: abandoned_cart_f1_reminder, channels: [email] }
    only_if: '!(isTrue(history.last("Placed Order") > entry.occurred_at))'
    next: update_profile
  update_profile:
    update: { traits.left_cart: "true" }
    only_if: '!(isTrue(history.last("Placed Order") > entry.occurred_at))'
---
content: abandoned_cart_f1_reminder
workspace: outlet
variants:
  - channel: email
    subject: Still there, {{ customer.traits.first_name | default("friend", true) | text }}?
    sender: '"Corner shop" <hello@shop.example>'
    html: '<p>Your cart is waiting. <a href="{{ unsubscribe_url }}">Unsubscribe</a></p>'
