journey: new_journey
title: Win-back
entry:
  - qualify: history.count("purchase") >= 1 && history.absent("purchase", "90d")
reentry: { min_gap: 180d }
goals:
  - { id: came_back, event: purchase, within: 30d, exit: true }
policy: { purpose: marketing }
steps:
  news:
    message: { content: new_journey_news, channels: [email] }
    next: wait
  wait:
    delay: 7d
    next: offer
  offer:
    message: { content: new_journey_offer, channels: [email] }
    next: end
---
content: new_journey_news
variants:
  - channel: email
    subject: "See what is new since your last visit"
    preheader: "New arrivals and old favorites."
    markdown: |
      # It has been a while, {{ customer.traits.first_name | default('there') }}

      A lot has arrived since your last order. We have picked the best of it for you.

      [See what is new](https://example.com/new "button")
---
content: new_journey_offer
variants:
  - channel: email
    subject: "15% off your next order"
    preheader: "A small thank-you for coming back."
    markdown: |
      # We would love to see you again

      Hello {{ customer.traits.first_name | default('there') }},

      Use the code **WELCOMEBACK** for 15% off your next order.

      [Use your discount](https://example.com/shop "button")
