policy: house
purposes: { news: { default: granted } }
channels: { email: { cost: 0.001 }, sms: { cost: 0.05 } }
quiet_hours: { from: "21:00", to: "08:00" }
caps: { weekly: { max: 3, per: 7d, purposes: [news], then: defer } }
---
journey: newsletter
entry: [{ schedule: "0 7 * * 1,4" }]
reentry: { min_gap: 1d }
policy: { purpose: news }
steps:
  send: { message: { content: update, channels: [email] } }
---
journey: tips
entry: [{ schedule: "0 12 * * 3", where: "customer.traits.region == 'north'" }]
reentry: { min_gap: 1d }
policy: { purpose: news }
steps:
  first: { message: { content: update, channels: [email] }, next: rest }
  rest: { delay: 3d, next: second }
  second: { message: { content: update, channels: [sms] } }
---
content: update
variants:
  - { channel: email, subject: News, body: "Hello {{ customer.traits.first_name | default('there') }}, here is what is new." }
  - { channel: sms, body: "Hello {{ customer.traits.first_name | default('there') }}, here is a tip." }
