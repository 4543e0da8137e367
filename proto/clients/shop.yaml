# The journeys of the two web shops: python/examples/shop.py and typescript/examples/shop.ts.
schema: web_shop
events:
  shop_cart_added: { sku: text }
  shop_ordered: { order_id: int, sku: text, quantity: int }
traits: { name: text }
---
policy: web_shop
# These shops use opt-out. Set `denied` if customers must opt in to marketing.
purposes: { marketing: { default: granted } }
---
journey: shop_order
entry: [ { event: shop_ordered } ]
key: event.properties.order_id
policy: { purpose: service }
steps:
  reserve:
    call: { worker: warehouse, input: { sku: entry.properties.sku, quantity: entry.properties.quantity } }
    on_error: sorry
    next: receipt
  receipt: { message: { content: shop_receipt, channels: [email] }, next: end }
  sorry: { message: { content: shop_sorry, channels: [email] }, next: end }
---
journey: shop_cart
entry: [ { event: shop_cart_added } ]
policy: { purpose: marketing }
steps:
  rest:
    wait_until:
      - { event: shop_ordered, next: end }
      - { after: 1h, next: remind }
  remind: { message: { content: shop_reminder, channels: [email] } }
---
content: shop_receipt
variants:
  - channel: email
    subject: "Your order {{ entry.properties.order_id }}"
    body: "Thank you, {{ customer.traits.name | default('dear customer') }}. It ships on {{ vars.reserve.ships_at | date }}."
---
content: shop_sorry
variants:
  - { channel: email, subject: "Sorry about order {{ entry.properties.order_id }}", body: "We have too few left." }
---
content: shop_reminder
variants:
  - { channel: email, subject: "Still in your cart", body: "Your {{ entry.properties.sku }} is waiting." }
