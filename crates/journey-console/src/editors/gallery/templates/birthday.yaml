journey: new_journey
title: Birthday
entry:
  - { anniversary: birthday, at: "10:00" }
goals:
  - { id: purchased, event: purchase, within: 14d }
policy: { purpose: marketing }
steps:
  gift:
    message: { content: new_journey_gift, channels: [email] }
    next: end
---
content: new_journey_gift
variants:
  - channel: email
    subject: "Happy birthday!"
    preheader: "A small gift is waiting for you."
    markdown: |
      # Happy birthday!

      Hello {{ customer.traits.first_name | default('there') }},

      We hope that you have a wonderful day. Use the code **BIRTHDAY** for 20% off your next order.

      [Choose your gift](https://example.com/shop "button")
