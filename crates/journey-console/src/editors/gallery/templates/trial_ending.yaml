journey: new_journey
title: Trial ending
entry:
  - event: trial_started
reentry: { again: never }
goals:
  - { id: subscribed, event: subscribed, within: 30d, exit: true }
policy: { purpose: service }
steps:
  first_week:
    delay: 7d
    next: is_active
  is_active:
    split:
      - { when: 'history.count("project_created") >= 1', next: second_week }
      - { else: help }
  help:
    message: { content: new_journey_help, channels: [email] }
    next: second_week
  second_week:
    delay: 5d
    next: reminder
  reminder:
    message: { content: new_journey_reminder, channels: [email] }
    next: end
---
content: new_journey_help
variants:
  - channel: email
    subject: "Need a hand getting started?"
    preheader: "Your first project takes five minutes."
    markdown: |
      # One week of your trial is left

      Hello {{ customer.traits.first_name | default('there') }},

      Your first project takes five minutes. If something is in the way, reply to this email and we will set it up with you.

      [Create a project](https://example.com/projects/new "button")
---
content: new_journey_reminder
variants:
  - channel: email
    subject: "Your trial ends in two days"
    preheader: "Choose a plan to keep your work."
    markdown: |
      # Your trial ends in two days

      Hello {{ customer.traits.first_name | default('there') }},

      Choose a plan to keep everything as it is. If you decide against it, you can export your data at any time.

      [Choose a plan](https://example.com/plans "button")
