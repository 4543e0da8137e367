# yaml-language-server: $schema=journeyd.schema.json
# Helps customers who struggle to submit a meter reading, on the channel that suits them.
journey: meter_reading
title: Help with meter readings
owner: care
entry: [{ event: reading_failed, where: 'history.count("reading_failed", "1h") >= 2' }]
key: event.properties.meter
policy: { purpose: service, priority: 80 }
goals: [{ id: reading_submitted, event: reading_submitted, match_key: true, within: 14d, value: 3.5, exit: true }]
exit: [{ event: meter_removed, match_key: true, reason: removed }]
steps:
  teach: { message: { content: meter_help, channels: [push, sms, email] }, next: wait }
  wait: { delay: { for: 2d, window: { days: [mon-fri], hours: "09:00-18:00" } }, next: call }
  call: { task: { queue: care, sla: 4h, input: { meter: instance.key } }, next: end }
tests:
  - name: one failure is no struggle, two are
    given:
      - { at: 0s, event: reading_failed, properties: { meter: m1 } }
      - { at: 5m, event: reading_failed, properties: { meter: m1 } }
      - { at: 1d, event: reading_submitted, properties: { meter: m1 } }
    expect: { entered: 1, outcome: reading_submitted, sent: [meter_help] }
---
# yaml-language-server: $schema=journeyd.schema.json
content: meter_help
variants:
  - { channel: push, body: "Two minutes of help with your meter" }
  - { channel: sms, body: "Read your meter like this: the black digits only." }
  - channel: email
    subject: "Your meter"
    markdown: |
      # How to read your meter

      Only the **black digits** count. Reply with a photo, and we will do the rest.

      [Enter the reading](https://shop.example/meter "button")
