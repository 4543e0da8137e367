journey: new_journey
title: Abandoned cart
entry:
  - event: cart_added
reentry: { on_conflict: restart }
goals:
  - { id: purchased, event: purchase, within: 7d, exit: true }
exit:
  - event: cart_emptied
policy: { purpose: marketing }
steps:
  wait:
    delay: 2h
    next: reminder
  reminder:
    message: { content: new_journey_reminder, channels: [email] }
    next: wait_again
  wait_again:
    delay: 1d
    next: last_call
  last_call:
    message: { content: new_journey_last_call, channels: [email] }
    next: end
---
content: new_journey_reminder
variants:
  - channel: email
    subject: "You left something in your cart"
    preheader: "We have saved it for you."
    markdown: |
      # Still thinking, {{ customer.traits.first_name | default('there') }}?

      Your cart is saved, so you can continue where you left off.

      [Return to your cart](https://example.com/cart "button")
---
content: new_journey_last_call
variants:
  - channel: email
    subject: "Can we help you decide?"
    preheader: "Returns are free for 30 days."
    markdown: |
      # Questions about your order?

      Hello {{ customer.traits.first_name | default('there') }},

      If you are unsure about size, delivery or payment, reply to this email. If it does not fit, returns are free for 30 days.

      [Complete your order](https://example.com/cart "button")
