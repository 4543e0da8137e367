policy: house
purposes: { news: { default: granted }, tracking: { default: granted } }
tracking:
  consent: tracking
  domains: [shop.example]
  utm: { source: newsletter, medium: email, campaign: "{journey}" }
safety_brake: {}
---
brand: shop
name: Corner shop
color: "#0f766e"
address: 1 Market Street, London
---
journey: broadcast/newsletter
entry: [{ api: enroll }]
reentry: { again: never }
policy: { purpose: news }
steps:
  send: { message: { content: broadcast/newsletter, channels: [email] } }
---
content: invoice
variants:
  - { channel: email, subject: Your invoice, body: The invoice is attached. }
