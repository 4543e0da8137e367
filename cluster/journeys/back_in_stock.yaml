# yaml-language-server: $schema=journeyd.schema.json
# Notifies a customer once when a requested product is back in stock.
journey: back_in_stock
title: Back in stock
owner: shop
entry: [{ event: notify_me }]
key: event.properties.sku
policy: { purpose: marketing }
goals:
  - id: bought
    event: purchase
    match_key: false
    # The product is the whole order, or one of its items.
    where: >-
      ([event.properties] + event.properties.?items.orValue([]))
        .exists(item, item.?sku.orValue(null) == entry.properties.sku)
    within: 3d
    since: message
steps:
  wait:
    wait_until:
      - { event: restocked, match_key: true, next: tell }
      - { after: 90d, next: end }
  tell: { message: { content: in_stock_again, channels: [push, email] }, next: end }
tests:
  - name: only the article that was asked for counts
    given:
      - { at: 0s, event: consent, properties: { purpose: marketing, granted: true } }
      - { at: 1s, event: notify_me, properties: { sku: blue-7 } }
      - { at: 1d, event: restocked, properties: { sku: red-1 } }
      - { at: 2d, event: restocked, properties: { sku: blue-7 } }
      - { at: 3d, event: purchase, properties: { sku: blue-7 } }
    expect: { state: completed, sent: [in_stock_again], goals: [bought] }
---
# yaml-language-server: $schema=journeyd.schema.json
content: in_stock_again
variants:
  - { channel: push, body: "Back in stock: {{ instance.key }}" }
  - channel: email
    subject: "Back in stock"
    markdown: |
      # It is back

      You asked for **{{ instance.key }}**. It is in stock again.

      [Order now](https://shop.example/products "button")
