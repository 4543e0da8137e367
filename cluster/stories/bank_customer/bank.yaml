policy: bank
purposes: { marketing: { default: granted } }
contagion: [ { struggle_in: password_reset, suspend: [mortgage_upsell] } ]
---
journey: password_reset
title: Reset a password
entry: [ { event: password_reset_asked } ]
goals: [ { id: reset, event: password_reset_done, exit: true } ]
policy: { purpose: service }
steps:
  link: { message: { content: reset_link, channels: [email] }, next: watch }
  watch:
    wait_until:
      - { event: struggle_began, where: "'password_reset' in struggle.journeys", next: call }
      - { after: 1d, next: end }
  call: { title: Call and help, task: { queue: care, sla: 15m, escalate: managers }, next: wait }
  wait: { delay: 1d }
---
journey: mortgage_upsell
title: Offer insurance with a mortgage
entry: [ { event: mortgage_applied } ]
policy: { purpose: marketing }
steps:
  wait:
    wait_until:
      - { event: mortgage_approved, next: offer }
      - { after: 30d, next: end }
  offer: { message: { content: insurance, channels: [push] } }
---
content: reset_link
variants: [ { channel: email, subject: Your password, body: Here is how to set a new one. } ]
---
content: insurance
variants: [ { channel: push, body: Shall we insure your new home? } ]
