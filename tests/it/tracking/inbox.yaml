# The documents of the tests in inbox.rs.
policy: house
purposes: { news: { default: granted } }
channels:
  in_app: { inbox: {} }
  flash: { inbox: { keep_for: 2s } }
placements:
  home:
    arms: [news, sale, vip]
    when: { vip: "input.?page.orValue('') == 'lounge'" }
    score: { news: 1, sale: 2, vip: 3 }
    explore: 1%
---
journey: notes
entry: [ { event: noted } ]
policy: { purpose: news }
steps: { tell: { message: { content: note, channels: [in_app] } } }
---
journey: flashes
entry: [ { event: flashed } ]
policy: { purpose: news }
steps: { tell: { message: { content: note, channels: [flash] } } }
---
journey: readers
entry: [ { event: message_opened, where: "event.properties.?journey.orValue('') == 'notes'" } ]
steps: { count: { update: { traits.n_read: "customer.traits.?n_read.orValue(0) + 1" } } }
---
content: note
variants:
  - channel: in_app
    title: "{{ entry.properties.title }}"
    body: "{{ entry.properties.title }}"
    link: "{{ entry.properties.link | default('') }}"
  - { channel: flash, title: "{{ entry.properties.title }}", body: Now, link: "{{ preferences_url }}" }
---
content: receipt
variants: [ { channel: in_app, title: "Receipt {{ input.n }}", body: Thank you, link: "/r/secret" } ]
