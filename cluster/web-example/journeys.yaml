# The documents of the example page: an inbox channel, a placement and two journeys.
policy: web_example
channels:
  in_app: { inbox: { keep_for: 30d } }
placements:
  banner: { arms: [free_shipping, new_arrivals], learn: thompson, window: 1h }
---
journey: order_update
entry: [ { event: order_placed } ]
policy: { purpose: service }
steps:
  confirm: { message: { content: order_confirmed, channels: [in_app] } }
---
journey: order_follow_up
entry: [ { event: message_opened, where: "event.properties.?content.orValue('') == 'order_confirmed'" } ]
policy: { purpose: service }
steps:
  ask: { message: { content: order_help, channels: [in_app] } }
---
content: order_confirmed
variants:
  - channel: in_app
    title: Thank you for your order
    body: We are packing your {{ entry.properties.item | default("items") }}.
    link: "#orders"
---
content: order_help
variants:
  - channel: in_app
    title: Need help?
    body: You read the confirmation, so a second journey sent this message.
