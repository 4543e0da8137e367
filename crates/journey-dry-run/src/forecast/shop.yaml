policy: house
purposes: { news: { default: granted }, offers: { default: granted } }
detectors: {}
quiet_hours: { from: "21:00", to: "08:00" }
caps:
  daily: { max: 1, per: 1d, purposes: [offers], then: defer }
  weekly: { max: 2, per: 7d, purposes: [news], then: digest, content: digest }
---
journey: welcome
entry: [ { event: signed_up } ]
policy: { purpose: offers }
steps:
  greet: { message: { content: note, channels: [email] }, next: rest }
  rest: { delay: 3d, next: tip }
  tip: { message: { content: note, channels: [sms] } }
---
journey: cart
entry: [ { event: cart_filled } ]
reentry: { min_gap: 1h }
policy: { purpose: offers }
goals: [ { id: bought, event: bought, exit: true } ]
steps:
  wait: { delay: 5h, next: remind }
  remind: { message: { content: note, channels: [email] }, next: listen }
  listen: { wait_until: [ { event: looked, next: end }, { after: 2d, next: again } ] }
  again: { message: { content: note, channels: [sms] } }
---
journey: newsletter
entry: [ { schedule: "30 9 * * 1,3,5" } ]
reentry: { min_gap: 1h }
policy: { purpose: news }
steps: { send: { message: { content: news, channels: [email] } } }
---
journey: lapsed
entry: [ { qualify: "history.count('bought', '30d') > 0 && history.count('looked', '4d') == 0" } ]
reentry: { min_gap: 1d }
policy: { purpose: offers }
steps: { ask: { message: { content: note, channels: [email] } } }
---
content: note
variants:
  - { channel: email, subject: Note, body: "Hello {{ customer.id }}" }
  - { channel: sms, body: "Hello {{ customer.id }}" }
---
content: news
variants: [ { channel: email, subject: News, body: This week } ]
---
content: digest
variants: [ { channel: email, subject: Digest, body: "{% for it in messages %}{{ it.body }},{% endfor %}" } ]
