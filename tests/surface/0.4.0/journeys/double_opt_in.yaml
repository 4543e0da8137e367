# yaml-language-server: $schema=journeyd.schema.json
# Double opt-in: marketing starts only after the customer confirms the link in an email.
# The node needs --public-url.
journey: double_opt_in
title: Confirm a newsletter sign-up
entry: [{ event: newsletter_requested }]
# Anyone can enter an address in a form, so it gets at most two emails in a week.
reentry: { min_gap: 7d }
# The request is a service message, because the customer has not consented yet.
policy: { purpose: service, confirms: marketing }
goals:
  - id: confirmed
    event: consent
    where: event.properties.purpose == "marketing" && event.properties.granted == true
    exit: true
steps:
  ask: { message: { content: confirm_subscription, channels: [email] }, next: wait }
  wait: { delay: 2d, next: remind }
  remind: { message: { content: confirm_subscription, channels: [email] }, next: wait_again }
  wait_again: { delay: 5d, next: end }
tests:
  - name: a customer who confirms gets no reminder
    given:
      - { at: 0s, event: newsletter_requested }
      - { at: 1h, event: consent, properties: { purpose: marketing, granted: true } }
    until: 3d
    expect: { outcome: confirmed, sent: [confirm_subscription] }
  - name: other customers get one reminder
    given:
      - { at: 0s, event: newsletter_requested }
    until: 8d
    expect: { state: completed, sent: [confirm_subscription, confirm_subscription] }
---
# yaml-language-server: $schema=journeyd.schema.json
content: confirm_subscription
variants:
  - channel: email
    subject: Confirm your subscription
    body: |
      Please confirm that you want to receive our newsletter:

      {{ confirm_url }}

      If you did not sign up, ignore this email.
