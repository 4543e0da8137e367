# yaml-language-server: $schema=journeyd.schema.json
# Apologizes immediately after a service failure, and escalates to an agent if needed.
journey: service_recovery
title: Put it right
owner: care
entry: [{ event: complaint_opened }, { event: order_failed }]
reentry: { min_gap: 1d }
policy: { purpose: service, priority: 90 }
goals: [{ id: satisfied, event: complaint_closed, within: 14d, value: 20 }]
steps:
  apologise: { message: { content: apology, channels: [push, email] }, next: wait }
  wait:
    wait_until:
      - { event: complaint_closed, next: end }
      - { event: complaint_opened, next: call }
      - { after: 2d, next: call }
  call: { task: { queue: care, sla: 4h }, next: outcome }
  outcome:
    split:
      - { when: 'vars.call.outcome == "resolved"', next: end }
      - { when: 'vars.call.outcome == "not_reached"', next: write }
    on_error: end
  write: { message: { content: missed_call, channels: [email] }, next: end }
tests:
  - name: who complains again is called at once
    given:
      - { at: 0s, event: complaint_opened }
      - { at: 1h, event: complaint_opened }
    expect: { state: active, step: call, sent: [apology] }
  - name: a closed complaint ends it
    given:
      - { at: 0s, event: complaint_opened }
      - { at: 1h, event: complaint_closed }
    expect: { state: completed, goals: [satisfied] }
---
# yaml-language-server: $schema=journeyd.schema.json
content: apology
variants:
  - { channel: push, body: "We are sorry. We are on it, and will tell you how it goes." }
  - channel: email
    subject: "We are sorry"
    markdown: |
      # We are sorry, {{ customer.traits.first_name | default('friend') }}

      Something went wrong, and we are working on it. Reply to this email if we can do more.
---
# yaml-language-server: $schema=journeyd.schema.json
content: missed_call
variants:
  - channel: email
    subject: "We tried to call you"
    markdown: |
      # We tried to call you

      We would like to put things right. Tell us when we can reach you.

      [Choose a time](https://shop.example/callback "button")
