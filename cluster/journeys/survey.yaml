# yaml-language-server: $schema=journeyd.schema.json
# Sends a satisfaction survey and follows up on the response.
journey: survey
title: After a delivery
owner: care
entry: [{ event: delivered }]
# One survey a month, however many orders the customer places.
reentry: { min_gap: 30d }
policy: { purpose: marketing }
steps:
  rest: { delay: 2d, next: ask }
  ask: { message: { content: how_was_it, channels: [email] }, next: wait }
  wait:
    wait_until:
      - { event: survey_answered, next: read }
      - { after: 14d, next: end }
  read:
    split:
      - { when: vars.wait.properties.score <= 6, next: call }
      - { when: vars.wait.properties.score >= 9, next: thank }
      - { else: end }
  call:
    task: { queue: care, input: { order: "entry.properties.?order.orValue(null)", score: vars.wait.properties.score } }
    next: end
  thank: { message: { content: tell_others, channels: [email] }, next: end }
tests:
  - name: a bad score brings a person
    given:
      - { at: 0s, event: consent, properties: { purpose: marketing, granted: true } }
      - { at: 1s, event: delivered, properties: { order: o1 } }
      - { at: 3d, event: survey_answered, properties: { order: o1, score: 3 } }
    expect: { state: active, step: call, sent: [how_was_it] }
  - name: a good one a thank-you
    given:
      - { at: 0s, event: consent, properties: { purpose: marketing, granted: true } }
      - { at: 1s, event: delivered, properties: { order: o1 } }
      - { at: 3d, event: survey_answered, properties: { order: o1, score: "10" } }
    expect: { state: completed, sent: [how_was_it, tell_others] }
---
# yaml-language-server: $schema=journeyd.schema.json
content: how_was_it
variants:
  - channel: email
    subject: "How was it?"
    markdown: |
      # How was your order?

      On a scale from 0 to 10, how likely are you to recommend us?

      [Give your answer](https://shop.example/survey "button")
---
# yaml-language-server: $schema=journeyd.schema.json
content: tell_others
variants:
  - channel: email
    subject: "Thank you"
    markdown: |
      # Thank you

      We are glad that you liked it. A review helps others to choose.

      [Write a review](https://shop.example/reviews "button")
