# Thanks a customer for an order, and asks VIP customers for a review.
journey: thank_you
title: Thank you for your order
owner: shop
entry:
  - event: purchase
reentry: { min_gap: 30d }
policy: { purpose: marketing }
steps:
  thanks:
    message: { content: thank_you, channels: [email] }
    next: wait
  wait:
    delay: 5d
    next: is_vip
  is_vip:
    split:
      - { when: '"vip" in customer.segments', next: ask }
      - { else: end }
  ask:
    message: { content: review_request, channels: [email] }
---
content: thank_you
variants:
  - channel: email
    subject: "Thank you, {{ customer.traits.first_name | default('friend') }}"
    markdown: |
      # Your order is on its way

      Thank you, {{ customer.traits.first_name | default('friend') }}. Returns are **free for 30 days**.

      [Track your order](https://shop.example/orders "button")
---
content: review_request
variants:
  - channel: email
    subject: "How do you like it?"
    markdown: |
      # How do you like it?

      Your review helps others to choose.

      [Write a review](https://shop.example/reviews "button")
