# What the supplier runs in an ordinary week.
journey: tariff_upsell
title: Offer the green tariff
owner: sales
entry: [ { event: tariff_viewed } ]
policy: { purpose: marketing, priority: 20 }
steps:
  consider:
    wait_until:
      - { event: tariff_switched, next: end }
      - { after: 3d, next: offer }
  offer: { message: { content: green_tariff, channels: [push] } }
---
journey: meter_visit
title: Fit a smart meter
owner: field
entry: [ { event: visit_booked } ]
goals: [ { id: fitted, event: meter_fitted, exit: true } ]
steps:
  booked: { delay: 5d, next: visit }
  visit: { task: { queue: engineers } }
---
journey: meter_reading
title: Get a reading
owner: billing
entry: [ { event: reading_due } ]
goals: [ { id: read, event: reading_sent, exit: true } ]
policy: { purpose: service }
steps:
  wait: { delay: 7d, next: help }
  help: { message: { content: reading_help, channels: [push] }, next: helped }
  helped: { delay: 7d }
---
policy: house
purposes: { marketing: { default: denied } }
---
segment: struggling_with_reading
when: history.count("reading_failed", "7d") >= 2
---
content: green_tariff
variants: [ { channel: push, body: "The green tariff is one tap away." } ]
---
content: reading_help
variants: [ { channel: push, body: "Send us a photo of your meter, and we read it for you." } ]
