policy: house
purposes: { news: { default: granted } }
---
journey: newsletter
entry: [{ api: enroll }]
policy: { purpose: news }
steps:
  send: { message: { content: spring, channels: [email] } }
---
content: spring
variants:
  - { channel: email, subject: The spring teas are here, body: "Hello {{ customer.traits.first_name }}" }
---
content: sign_in
variants:
  - { channel: email, subject: Your sign-in code, body: "{{ input.code }}" }
