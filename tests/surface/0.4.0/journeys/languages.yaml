# yaml-language-server: $schema=journeyd.schema.json
# Sends one message in each customer's language and at a suitable local time.
journey: languages
title: A change of our terms
owner: legal
entry: [{ api: enroll }]
reentry: { again: never }
policy: { purpose: service, quiet_hours: { from: "20:00", to: "09:00" } }
steps:
  tell: { message: { content: new_terms, channels: [email] }, next: end }
tests:
  - name: in Berlin at nine in the morning, in German
    customer: { traits: { locale: de-AT, zone: Europe/Berlin } }
    start: 2026-03-02T22:00:00Z
    given: [{ at: 0s, enroll: {} }]
    until: 11h
    expect: { state: completed, sent: [{ content: new_terms, channel: email, subject: "Neue Bedingungen" }] }
---
# yaml-language-server: $schema=journeyd.schema.json
content: new_terms
variants:
  - channel: email
    subject: "New terms"
    markdown: |
      # New terms

      Our terms change next month.

      [Read the terms](https://shop.example/terms "button")
  - channel: email
    locale: de
    subject: "Neue Bedingungen"
    markdown: |
      # Neue Bedingungen

      Unsere Bedingungen ändern sich nächsten Monat.

      [Bedingungen lesen](https://shop.example/terms "button")
  - channel: email
    locale: fr
    subject: "Nouvelles conditions"
    markdown: |
      # Nouvelles conditions

      Nos conditions changent le mois prochain.

      [Lire les conditions](https://shop.example/terms "button")
