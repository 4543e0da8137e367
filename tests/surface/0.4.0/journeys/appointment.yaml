# yaml-language-server: $schema=journeyd.schema.json
# Confirms an appointment and sends a reminder a day before, also after it is rescheduled.
journey: appointment
title: Appointments
owner: service
entry:
  - { event: appointment_booked, where: has(event.properties.at) }
  - { event: appointment_moved, where: has(event.properties.at) }
key: event.properties.appointment
reentry: { on_conflict: restart }
exit: [{ event: appointment_cancelled, match_key: true, reason: cancelled }]
policy: { purpose: service }
steps:
  confirm: { message: { content: appointment_confirmed, channels: [sms, email] }, next: wait }
  wait: { delay: { until: timestamp(entry.properties.at), offset: -1d }, next: remind }
  remind: { message: { content: appointment_tomorrow, channels: [sms, email] }, next: end }
tests:
  - name: a moved appointment is reminded of once, at its new time
    start: 2026-03-02T09:00:00Z
    given:
      - { at: 0s, event: appointment_booked, properties: { appointment: a1, at: "2026-03-05T10:00:00Z" } }
      - { at: 1d, event: appointment_moved, properties: { appointment: a1, at: "2026-03-12T10:00:00Z" } }
    until: 10d
    expect: { entered: 2, state: completed, sent: [appointment_confirmed, appointment_confirmed, appointment_tomorrow] }
---
# yaml-language-server: $schema=journeyd.schema.json
content: appointment_confirmed
variants:
  - { channel: sms, body: "We see you on {{ entry.properties.at | date }} at {{ entry.properties.at | time }}." }
  - channel: email
    subject: "Your appointment"
    markdown: |
      # Your appointment is booked

      We will see you on **{{ entry.properties.at | date }} at {{ entry.properties.at | time }}**.

      [Change the appointment](https://shop.example/appointments "button")
---
# yaml-language-server: $schema=journeyd.schema.json
content: appointment_tomorrow
variants:
  - { channel: sms, body: "See you tomorrow at {{ entry.properties.at | time }}." }
  - channel: email
    subject: "See you tomorrow"
    markdown: |
      # See you tomorrow

      We expect you at **{{ entry.properties.at | time }}**.

      [Get directions](https://shop.example/stores "button")
