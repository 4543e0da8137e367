# Greets new customers, and again if their profile is incomplete after two days.
journey: hello
title: Say hello
entry: [{ event: signed_up }]
policy: { purpose: service }
steps:
  greet:
    message: { content: hello, channels: [push, email] }
    next: rest
  rest:
    wait_until:
      - { event: profile_completed, next: end }
      - { after: 2d, next: greet_again }
  greet_again:
    message: { content: hello, channels: [email] }
    next: end
tests:
  - name: a customer who completes the profile is greeted once
    given:
      - { at: 0s, event: signed_up }
      - { at: 1d, event: profile_completed }
    until: 3d
    expect: { state: completed, sent: [hello] }
---
content: hello
variants:
  - channel: push
    body: "Good to have you, {{ customer.traits.first_name | default('friend') }}"
  - channel: email
    subject: Welcome
    body: |
      Good to have you, {{ customer.traits.first_name | default('friend') }}.
      Complete your profile, and we will send you recommendations.
