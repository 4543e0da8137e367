# yaml-language-server: $schema=journeyd.schema.json
# Welcomes a new customer, and sends a reminder if the profile is incomplete.
# An A/B test measures whether a voucher makes more customers complete their profile.
journey: welcome
title: Welcome new customers
public_title: Getting started
owner: growth
entry:
  - event: signed_up
reentry: { again: never }
goals:
  - { id: profile_completed, event: profile_completed, within: 7d }
  - { id: first_order, event: purchase, within: 7d, value: event.properties.value }
policy: { purpose: service }
steps:
  greeting:
    experiment:
      arms:
        plain: { weight: 50, next: hello }
        voucher: { weight: 50, next: hello_voucher }
  hello:
    public_title: Welcome message
    message: { content: welcome_hello, channels: [email, push] }
    next: wait
  hello_voucher:
    public_title: Welcome message
    message: { content: welcome_voucher, channels: [email, push] }
    next: wait
  wait:
    wait_until:
      - { event: profile_completed, next: thanks }
      - { after: 2d, next: remind }
  remind:
    public_title: Profile reminder
    message: { content: welcome_reminder, channels: [push, email] }
    next: last_chance
  last_chance:
    wait_until:
      - { event: profile_completed, next: thanks }
      - { after: 3d, next: end }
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

      [Complete your profile](https://shop.example/profile "button")
  - channel: push
    body: "Welcome! Complete your profile to get started."
---
# yaml-language-server: $schema=journeyd.schema.json
content: welcome_voucher
variants:
  - channel: email
    subject: "Welcome, {{ customer.traits.first_name | default('friend') }}: here is 10% off"
    markdown: |
      # A gift to start with, {{ customer.traits.first_name | default('friend') }}

      Complete your profile, and take **10% off** your first order. It takes two answers: your sizes and your
      favorite brands.

      [Get 10% off](https://shop.example/profile "button")
  - channel: push
    body: "Welcome! Complete your profile and get 10% off."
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

      [Complete your profile](https://shop.example/profile "button")
