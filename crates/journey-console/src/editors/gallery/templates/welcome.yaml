journey: new_journey
title: Welcome series
entry:
  - event: signed_up
reentry: { again: never }
goals:
  - { id: first_purchase, event: purchase, within: 14d }
policy: { purpose: marketing }
steps:
  hello:
    message: { content: new_journey_hello, channels: [email] }
    next: wait
  wait:
    delay: 2d
    next: has_bought
  has_bought:
    split:
      - { when: 'history.count("purchase") >= 1', next: tips }
      - { else: favorites }
  tips:
    message: { content: new_journey_tips, channels: [email] }
    next: end
  favorites:
    message: { content: new_journey_favorites, channels: [email] }
    next: end
---
content: new_journey_hello
variants:
  - channel: email
    subject: "Welcome, it is good to have you"
    preheader: "Three things to try first."
    markdown: |
      # Welcome, {{ customer.traits.first_name | default('there') }}

      Thank you for signing up. Here is how to get the most from your account:

      - **Complete your profile**, so that we show you what fits
      - **Save your favorites**, and hear first when their price drops
      - **Ask us anything**: a person reads every reply

      [Get started](https://example.com/start "button")
---
content: new_journey_tips
variants:
  - channel: email
    subject: "Get more from your first order"
    preheader: "Delivery, returns and help in one place."
    markdown: |
      # Thank you for your order, {{ customer.traits.first_name | default('there') }}

      You can follow your delivery, download invoices and start a free return from your account.

      [Open your account](https://example.com/account "button")
---
content: new_journey_favorites
variants:
  - channel: email
    subject: "Not sure where to start?"
    preheader: "These are the favorites of our new customers."
    markdown: |
      # A few ideas for you

      Hello {{ customer.traits.first_name | default('there') }},

      We have collected the products that new customers like most. Returns are free for 30 days.

      [See the favorites](https://example.com/favorites "button")
