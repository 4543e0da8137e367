# What the cases send events to.
journey: echo
entry: [ { event: echo } ]
policy: { purpose: service }
steps:
  ask: { call: { worker: echo, input: { given: entry.properties, at: entry.occurred_at } }, on_error: failed, next: keep }
  keep: { update: { traits.answer: vars.ask }, next: end }
  failed: { update: { traits.failed: "true" }, next: end }
---
journey: note
entry: [ { event: note } ]
policy: { purpose: service }
steps:
  tell: { message: { content: note, channels: [push, sms] } }
---
journey: text
entry: [ { event: text } ]
policy: { purpose: service }
steps:
  tell: { message: { content: note, channels: [sms] } }
---
journey: parcel
entry: [ { event: parcel } ]
policy: { purpose: service }
steps:
  tell: { message: { content: note, channels: [push], await: delivered }, timeout: { after: 1d, next: end }, next: keep }
  keep: { update: { traits.arrived: "true" } }
---
journey: flash
entry: [ { event: flash } ]
policy: { purpose: service }
steps:
  tell: { message: { content: note, channels: [push], await: sent }, timeout: { after: 2s, next: late }, next: end }
  late: { update: { traits.late: "true" } }
---
journey: invited
entry: [ { api: enroll, where: has(input.seat) } ]
steps:
  keep: { update: { traits.seat: input.seat } }
---
content: code
variants: [ { channel: email, subject: Your code, body: "{{ input.code }}" } ]
---
content: note
variants:
  - { channel: push, body: "{{ entry.properties.n | default(0) }}" }
  - { channel: sms, body: "{{ entry.properties.n | default(0) }}" }
---
policy: pages
placements:
  home:
    arms: [plain, seat]
    when: { plain: "!has(input.seat)", seat: "input.?seat.orValue(0) == 9007199254740993" }
---
policy: calls
channels: { phone_call: {}, letter: {} }
purposes: { sales: { default: granted } }
caps: { calls: { max: 1, per: 1d, purposes: [sales] } }
