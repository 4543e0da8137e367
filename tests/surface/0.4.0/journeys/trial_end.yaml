# yaml-language-server: $schema=journeyd.schema.json
# Helps customers decide before their trial ends.
journey: trial_end
title: End of a trial
owner: growth
entry: [{ event: trial_started }]
reentry: { again: never }
goals: [{ id: subscribed, event: subscribed, within: 30d, value: 49, exit: true }]
policy: { purpose: service }
steps:
  halfway: { delay: 7d, next: is_used }
  is_used:
    split:
      - { when: 'history.count("project_created") > 0', next: wait }
      - { else: help }
  help: { message: { content: trial_help, channels: [email] }, next: wait }
  wait: { delay: { until: entry.occurred_at + span("14d"), offset: -2d }, next: offer }
  offer: { message: { content: trial_ends, channels: [email, push] }, next: end }
tests:
  - name: who has not begun gets help first
    given: [{ at: 0s, event: trial_started }]
    until: 13d
    expect: { state: completed, sent: [trial_help, trial_ends] }
  - name: who works with it is left to it
    given:
      - { at: 0s, event: trial_started }
      - { at: 1d, event: project_created }
      - { at: 5d, event: subscribed }
    until: 20d
    expect: { outcome: subscribed, sent: [] }
---
# yaml-language-server: $schema=journeyd.schema.json
content: trial_help
variants:
  - channel: email
    subject: "Shall we help?"
    markdown: |
      # Shall we help?

      Your first project takes five minutes. Reply to this email, and we will do it together.

      [Start a project](https://shop.example/projects "button")
---
# yaml-language-server: $schema=journeyd.schema.json
content: trial_ends
variants:
  - channel: email
    subject: "Your trial ends in two days"
    markdown: |
      # Your trial ends in two days

      Keep everything as it is, or take your data with you.

      [Choose a plan](https://shop.example/plans "button")
  - { channel: push, body: "Your trial ends in two days." }
