journey: new_journey
title: Failed payment
entry:
  - event: payment_failed
goals:
  - { id: recovered, event: payment_succeeded, within: 30d, exit: true }
exit:
  - event: subscription_cancelled
policy: { purpose: service }
steps:
  notice:
    message: { content: new_journey_notice, channels: [email] }
    next: wait
  wait:
    delay: 3d
    next: reminder
  reminder:
    message: { content: new_journey_reminder, channels: [email] }
    next: wait_again
  wait_again:
    delay: 4d
    next: call
  call:
    task: { queue: billing, sla: 2d }
    next: end
---
content: new_journey_notice
variants:
  - channel: email
    subject: "Your payment did not go through"
    preheader: "Updating it takes one minute."
    markdown: |
      # We could not process your payment

      Hello {{ customer.traits.first_name | default('there') }},

      This often happens when a card has expired. Please check your payment method, and we will try again.

      [Update payment method](https://example.com/billing "button")
---
content: new_journey_reminder
variants:
  - channel: email
    subject: "Please update your payment method"
    preheader: "Keep your subscription active."
    markdown: |
      # Your payment is still open

      Hello {{ customer.traits.first_name | default('there') }},

      To keep your subscription active, please update your payment method. If you need more time, reply to this email.

      [Update payment method](https://example.com/billing "button")
