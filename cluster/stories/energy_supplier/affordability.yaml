journey: affordability
title: Offer help with the bill
owner: care
entry: [ { api: enroll } ]
reentry: { again: never }
goals: [ { id: plan_agreed, event: payment_plan_agreed, exit: true } ]
policy: { purpose: service }
steps:
  offer: { message: { content: bill_help, channels: [push] }, next: listen }
  listen: { delay: 30d }
---
content: bill_help
variants: [ { channel: push, body: "Worried about the bill? We can spread it." } ]
