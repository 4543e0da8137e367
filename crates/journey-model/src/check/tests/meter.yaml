journey: meter_reading_help
title: Help customers who struggle with their meter reading
owner: care
zone: Europe/London
entry:
  - event: reading_failed
    where: event.properties.attempt >= 2
key: event.properties.meter_id
reentry: { again: always, concurrent: 1, min_gap: 7d, on_conflict: restart }
goals:
  - { id: reading_submitted, event: reading_submitted, match_key: true, within: 14d, value: 3.5 }
exit:
  - { event: moved_house, match_key: false, reason: moved }
policy: { purpose: service }
start: teach
steps:
  teach:
    message: { content: meter_video, channels: [push, sms, email] }
    on_error: tell
    next: wait
  wait:
    wait_until:
      - { event: reading_submitted, match_key: true, next: thanks }
      - { when: 'history.count("reading_failed", "1d") > 3', rising: true, next: tell }
      - { after: 2d, window: { zone: customer, days: [mon-fri], hours: "09:00-18:00" }, next: choose }
  choose:
    split:
      - { when: vars.?tries.orValue(0) < 2, next: video_2 }
      - { else: tell }
  video_2:
    message: { content: meter_video, channels: [email] }
    next: again
  again: { update: { vars.tries: vars.?tries.orValue(0) + 1 }, next: wait } # loops are legal
  tell: { emit: { event: help_needed, properties: { meter_id: instance.key } }, next: morning }
  morning: { delay: { until_local: "09:00", days: [mon-fri] }, next: wait }
  thanks: { update: { traits.digital_reader: true }, next: end }
---
content: meter_video
variants:
  - { channel: push, body: "Read your meter in one minute" }
  - { channel: sms, body: "Read your meter in one minute" }
  - channel: email
    subject: "Your meter"
    body: "Hello {{ customer.traits.first_name | default('there') }}"
