policy: house
purposes: { news: { default: granted } }
tracking: { consent: news, domains: [shop.example], scanner_window: 0s }
caps:
  offers: { max: 1, per: 1d, channels: [whatsapp], then: digest, content: offers }
---
journey: offer
entry: [ { event: signed_up } ]
policy: { purpose: news }
steps:
  first: { message: { content: hi, channels: [whatsapp] }, next: second }
  second: { message: { content: hi, channels: [whatsapp] } }
---
journey: edited
entry: [ { event: signed_up } ]
steps: { old: { delay: 30d } }
---
journey: stopped
entry: [ { event: signed_up } ]
steps: { rest: { delay: 30d } }
---
journey: paused
entry: [ { event: signed_up } ]
steps: { rest: { wait_until: [ { event: woken, next: end }, { after: 30d, next: end } ] } }
---
journey: launched
entry: [ { api: enroll } ]
steps: { rest: { delay: 30d } }
---
journey: trial
entry: [ { api: enroll } ]
goals: [ { id: paid, event: paid, within: 7d } ]
steps:
  test: { experiment: { arms: { a: { weight: 50, next: rest }, b: { weight: 50, next: rest } } } }
  rest: { delay: 30d }
---
journey: care
entry: [ { event: signed_up } ]
steps: { call: { task: { queue: care } } }
---
journey: parked
entry: [ { event: signed_up } ]
steps:
  check: { emit: { event: scored, properties: { score: customer.traits.score + 1 } } }
---
journey: dead
entry: [ { event: signed_up } ]
policy: { purpose: service }
steps: { send: { message: { content: hi, channels: [sms] } } }
---
journey: retried
entry: [ { event: signed_up } ]
policy: { purpose: service }
steps: { send: { call: { webhook: flaky } } }
---
journey: news
entry: [ { event: signed_up } ]
policy: { purpose: news }
goals: [ { id: clicked, event: message_clicked, within: 7d } ]
steps: { send: { message: { content: hi, channels: [email] } } }
---
content: hi
variants:
  - { channel: email, subject: Hi, markdown: "[Shop](https://shop.example/sale)" }
  - { channel: sms, body: Hi }
  - { channel: push, body: Hi }
  - { channel: whatsapp, body: Hi }
---
content: offers
variants: [ { channel: whatsapp, body: "{{ messages | length }} offers" } ]
