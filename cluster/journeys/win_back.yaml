# yaml-language-server: $schema=journeyd.schema.json
# Detects inactivity after a purchase, and asks the customer once for feedback.
# Demo timing: 40 seconds instead of 90 days.
journey: win_back
title: Win back lapsed customers
owner: care
entry:
  - event: purchase
reentry: { concurrent: 1, on_conflict: restart }
goals:
  - { id: came_back, event: purchase, within: 10m }
policy: { purpose: marketing }
steps:
  quiet: { delay: 40s, next: tell }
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
    body: "It has been a while. Tell us what we could do better, {{ customer.traits.first_name | default('friend') }}."
