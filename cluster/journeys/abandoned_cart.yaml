# yaml-language-server: $schema=journeyd.schema.json
# Recovers abandoned carts: one instance per cart, which ends when the customer buys.
journey: abandoned_cart
title: Bring back abandoned carts
owner: shop
entry:
  - event: cart_added
    where: event.properties.value > 10
key: event.properties.cart_id
# Each item starts the wait again, and its event has the new value of the whole cart.
reentry: { on_conflict: restart }
goals:
  - { id: bought, event: purchase, match_key: true, within: 3d, value: event.properties.value, exit: true }
exit:
  - { event: cart_emptied, match_key: true, reason: emptied }
policy: { purpose: marketing }
steps:
  wait: { delay: 1h, next: remind }
  remind:
    message: { content: cart_reminder, channels: [email, push] }
    next: think
  think: { delay: 1d, next: offer }
  offer:
    only_if: history.count("purchase") > 0
    message: { content: cart_offer, channels: [email] }
    next: end
---
# yaml-language-server: $schema=journeyd.schema.json
content: cart_reminder
variants:
  - channel: push
    body: "You left something worth {{ entry.properties.value | money('EUR') }} in your cart."
  - channel: email
    subject: "Your cart is waiting"
    markdown: |
      # Still thinking, {{ customer.traits.first_name | default('friend') }}?

      We have kept your cart for you. It is worth **{{ entry.properties.value | money('EUR') }}**, and returns are
      free for 30 days.

      [Return to your cart](https://shop.example/cart "button")
---
# yaml-language-server: $schema=journeyd.schema.json
content: cart_offer
variants:
  - channel: email
    subject: "A little help to decide"
    markdown: |
      # Delivery is on us

      You get free delivery on the cart you left, because you have bought with us before.

      [Return to your cart](https://shop.example/cart "button")
