# yaml-language-server: $schema=journeyd.schema.json
# Detects inactivity after a purchase, and asks the customer once for feedback.
# It waits five days so that the demo shows results. A real shop would wait for months.
journey: win_back
title: Win back lapsed customers
owner: care
entry:
  - event: purchase
reentry: { concurrent: 1, on_conflict: restart }
# The goal counts every repeat purchase, also without a message. The holdout shows how many the message causes.
goals:
  - { id: came_back, event: purchase, within: 30d, value: event.properties.value }
policy: { purpose: marketing, holdout: 10% }
steps:
  quiet: { delay: 5d, next: tell }
  tell: { emit: { event: lapsed, properties: { purchases: 'history.count("purchase")' } }, next: choose }
  choose:
    split:
      - { when: 'history.sum("purchase", "value") > 100', next: invite }
      - { else: mark }
  invite:
    message: { content: win_back_invite, channels: [email] }
    next: mark
  mark: { update: { lifecycle: "'lapsed'" }, next: end }
---
# yaml-language-server: $schema=journeyd.schema.json
content: win_back_invite
variants:
  - channel: email
    subject: "We miss you"
    markdown: |
      # It has been a while, {{ customer.traits.first_name | default('friend') }}

      New things have arrived since your last order. Is there anything that we could do better? Reply to this
      email and tell us.

      [See what is new](https://shop.example/new "button")
