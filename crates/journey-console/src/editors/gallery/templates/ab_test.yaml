journey: new_journey
title: A/B test
entry:
  - event: product_viewed
reentry: { again: never }
goals:
  - { id: purchased, event: purchase, within: 7d }
policy: { purpose: marketing }
steps:
  wait:
    delay: 4h
    next: test
  test:
    experiment:
      arms:
        discount: { weight: 45, next: discount }
        free_delivery: { weight: 45, next: free_delivery }
      control: { weight: 10, next: end }
  discount:
    message: { content: new_journey_discount, channels: [email] }
    next: end
  free_delivery:
    message: { content: new_journey_free_delivery, channels: [email] }
    next: end
---
content: new_journey_discount
variants:
  - channel: email
    subject: "10% off your next order"
    preheader: "Use the code TAKE10."
    markdown: |
      # Seen something you like, {{ customer.traits.first_name | default('there') }}?

      Use the code **TAKE10** for 10% off your next order.

      [Shop now](https://example.com/shop "button")
---
content: new_journey_free_delivery
variants:
  - channel: email
    subject: "Free delivery on your next order"
    preheader: "Use the code SHIPFREE."
    markdown: |
      # Seen something you like, {{ customer.traits.first_name | default('there') }}?

      Use the code **SHIPFREE**, and the delivery of your next order is on us.

      [Shop now](https://example.com/shop "button")
