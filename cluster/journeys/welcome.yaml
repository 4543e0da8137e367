# yaml-language-server: $schema=journeyd.schema.json
# Welcomes a new customer, and sends a reminder if the profile is incomplete.
# Demo timing: real journeys would wait days, this one waits seconds so that you can watch it.
journey: welcome
title: Welcome new customers
public_title: Getting started
owner: growth
entry:
  - event: signed_up
reentry: { again: never }
goals:
  - { id: profile_completed, event: profile_completed, within: 10m }
policy: { purpose: service }
steps:
  hello:
    public_title: Welcome message
    message: { content: welcome_hello, channels: [email, push] }
    next: wait
  wait:
    wait_until:
      - { event: profile_completed, next: thanks }
      - { after: 20s, next: remind }
  remind:
    public_title: Profile reminder
    message: { content: welcome_reminder, channels: [push, email] }
    next: last_chance
  last_chance:
    wait_until:
      - { event: profile_completed, next: thanks }
      - { after: 30s, next: end }
  thanks:
    update: { traits.profile: "'complete'", lifecycle: "'active'" }
    next: end
---
# yaml-language-server: $schema=journeyd.schema.json
content: welcome_hello
variants:
  - channel: email
    subject: "Welcome, {{ customer.traits.first_name | default('friend') }}"
    preheader: Two answers, and we will show you what fits.
    markdown: |
      # Good to have you, {{ customer.traits.first_name | default('friend') }}

      Complete your profile, and we will show you what fits:

      - **Your sizes**, so that you see only what is in stock
      - **Your favorite brands**, so that you hear about new arrivals first

      [Complete your profile](https://example.com/profile "button")
  - channel: push
    body: "Welcome! Complete your profile to get started."
---
# yaml-language-server: $schema=journeyd.schema.json
content: welcome_reminder
variants:
  - channel: push
    body: "Your profile is almost there."
  - channel: email
    subject: "Almost there"
    markdown: |
      # Almost there

      Two more answers and your shop knows you.

      [Complete your profile](https://example.com/profile "button")
