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
  - { channel: email, subject: "New terms", body: "Our terms change on 1 May." }
  - { channel: email, locale: de, subject: "Neue Bedingungen", body: "Unsere Bedingungen ändern sich am 1. Mai." }
  - { channel: email, locale: fr, subject: "Nouvelles conditions", body: "Nos conditions changent le 1er mai." }
