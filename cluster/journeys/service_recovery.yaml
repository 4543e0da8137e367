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
  call: { task: { queue: care, sla: 4h }, next: end }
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
  - { channel: email, subject: "We are sorry", body: "Something went wrong, and we are on it. Answer this mail if we can do more." }
