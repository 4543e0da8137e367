# Note: this is a parallel run, which sends nothing until you set `parallel_run.live`
# Note: the purpose is `marketing`
# Note: the goal counts from the entry, and not from a message
journey: trial_onboarding_7
workspace: outlet
title: Trial onboarding
policy: { purpose: marketing }
entry:
  - event: trial_started
    where: isTrue(event.properties.seats > 1)
reentry: { concurrent: 100 }
goals:
  - { event: paid, id: conversion, within: 7d }
exit:
  - { event: paid, reason: exit_condition }
start: welcome
parallel_run:
  live: false
  campaigns:
    - "7"
    - Trial onboarding
  messages: { welcome: ["1", Welcome] }
steps:
  delay_seconds: { delay: 2d, next: is_pro }
  welcome:
    message: { content: trial_onboarding_7_welcome, channels: [email] }
    next: delay_seconds
  is_pro:
    split:
      - when: isTrue(string(customer.traits.plan).lowerAscii() == "pro")
        next: conditional_wait
  conditional_wait:
    wait_until:
      - { event: invited, next: end }
      - { after: 1h }
    next: delay_time_window
  delay_time_window:
    delay:
      for: 1s
      window: { zone: customer, days: [mon, tue], hours: "09:00-17:00" }
    next: random_cohort_branch
  random_cohort_branch:
    experiment:
      arms:
        cohort_1: { weight: 30, next: attribute_update }
        cohort_2: { weight: 70, next: end }
  attribute_update:
    update: { traits.stage: '"nudged"' }
---
content: trial_onboarding_7_welcome
workspace: outlet
variants:
  - channel: email
    subject: Hi {{ customer.traits.first_name | text("there") }}
    html: |-
      <p>You have {{ entry.properties.seats | text }} seats.</p>
      <a href="{{ unsubscribe_url }}">Unsubscribe</a>
