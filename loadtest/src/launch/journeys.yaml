journey: affordability
entry: [{ api: enroll }]
# A second entry would be let in, and counted.
reentry: { concurrent: 2 }
policy: { purpose: service }
steps:
  offer: { message: { content: help_with_bills, channels: [email] }, next: rest }
  rest: { delay: 30d }
---
content: help_with_bills
variants:
  - channel: email
    subject: "Help with your bills"
    body: "Hello {{ customer.traits.first_name | default('there') }}, if your bills worry you, we can spread them over the year."
---
journey: appointment
entry: [{ event: appointment_booked }]
steps:
  wait: { delay: 20d }
