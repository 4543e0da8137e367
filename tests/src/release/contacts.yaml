identity: house
verified: [default]
---
policy: house
purposes: { news: { default: granted } }
channels: { email: { address: customer.traits.email, suppress_on: [bounced, complained] } }
caps: { few: { max: 1, per: 1h, purposes: [news], then: digest, content: digest } }
---
journey: news
entry: [ { event: published } ]
policy: { purpose: news }
steps: { tell: { message: { content: news, channels: [email] } } }
---
journey: dunning
entry: [ { event: overdue } ]
policy: { purpose: service }
steps:
  grace: { delay: 10m, next: cut_off }
  cut_off: { call: { worker: billing }, timeout: { after: 30d, next: end } }
---
content: news
variants: [ { channel: email, subject: News, body: "News for {{ customer.id }}" } ]
---
content: digest
variants: [ { channel: email, subject: Digest, body: "{{ messages | length }} items" } ]
