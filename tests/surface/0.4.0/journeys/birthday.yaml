# yaml-language-server: $schema=journeyd.schema.json
# Sends a birthday gift every year. The trait `birthday` is a string such as `05-17`.
journey: birthday
title: Birthdays
owner: growth
entry: [{ event: birthday_told, where: has(customer.traits.birthday) }]
reentry: { on_conflict: restart }
policy: { purpose: marketing }
steps:
  this_year: { update: { vars.day: 'timestamp(string(now.getFullYear()) + "-" + string(customer.traits.birthday) + "T09:00:00Z")' }, next: is_ahead }
  is_ahead: { split: [{ when: vars.day > now, next: wait }, { else: next_year }] }
  next_year: { update: { vars.day: 'timestamp(string(now.getFullYear() + 1) + "-" + string(customer.traits.birthday) + "T09:00:00Z")' }, next: wait }
  wait: { delay: { until: vars.day }, next: greet }
  greet: { message: { content: birthday_present, channels: [email, push] }, next: rest }
  rest: { delay: 1d, next: this_year }
tests:
  - name: a present this year and the next
    customer: { traits: { birthday: "05-17" } }
    start: 2026-03-02T09:00:00Z
    given:
      - { at: 0s, event: consent, properties: { purpose: marketing, granted: true } }
      - { at: 1s, event: birthday_told }
    until: 500d
    expect: { state: active, step: wait, sent: [birthday_present, birthday_present] }
---
# yaml-language-server: $schema=journeyd.schema.json
content: birthday_present
variants:
  - channel: email
    subject: "Happy birthday"
    markdown: |
      # Happy birthday, {{ customer.traits.first_name | default('friend') }}!

      Delivery is on us today.

      [Choose a present](https://shop.example/gifts "button")
  - { channel: push, body: "Happy birthday! Delivery is on us today." }
