# yaml-language-server: $schema=journeyd.schema.json
# Maps Shopify's webhooks to events. The customer id is Shopify's. See docs/data/inbound-webhooks.md.
#
# Shopify signs only the body, so the ids and times come from the body. An order is then applied once, even if its
# request is replayed with other headers.
inbound_webhook: shopify
events:
  # This rule comes first, so that a journey that the order starts has an address.
  - where: headers['X-Shopify-Topic'] == 'orders/create' && body.customer.email != null
    name: "'identify'"
    customer_id: body.customer.id
    id: "'order/' + string(body.id) + '/identify'"
    occurred_at: body.created_at
    properties: { email: body.customer.email }
  - where: headers['X-Shopify-Topic'] == 'orders/create' && body.customer != null
    name: "'order_placed'"
    customer_id: body.customer.id
    id: "'order/' + string(body.id)"
    occurred_at: body.created_at
    # A whole order can exceed the size limit of an event, so the rule picks a few fields.
    properties:
      order_id: string(body.id)
      total: double(body.total_price)
      currency: body.currency
      items: "body.line_items.map(item, {'sku': item.sku, 'quantity': item.quantity})"
  - where: headers['X-Shopify-Topic'] == 'orders/cancelled' && body.customer != null
    name: "'order_cancelled'"
    customer_id: body.customer.id
    id: "'order/' + string(body.id) + '/cancelled'"
    occurred_at: body.cancelled_at
    properties: { order_id: string(body.id) }
tests:
  - name: an order identifies its customer
    headers: { X-Shopify-Topic: orders/create }
    body: &order
      id: 5001
      created_at: 2026-01-01T09:00:00-05:00
      cancelled_at: 2026-01-02T09:00:00-05:00
      total_price: "59.90"
      currency: USD
      customer: { id: 7001, email: ann@example.org }
      line_items: [{ sku: mug-blue, title: Blue mug, quantity: 2 }]
    expect:
      - { name: identify, customer_id: "7001", properties: { email: ann@example.org } }
      - name: order_placed
        id: order/5001
        occurred_at: 2026-01-01T14:00:00Z
        properties: { order_id: "5001", total: 59.9, items: [{ sku: mug-blue, quantity: 2 }] }
  - name: a cancellation has its own id and time
    headers: { X-Shopify-Topic: orders/cancelled }
    body: *order
    expect: [{ name: order_cancelled, id: order/5001/cancelled, occurred_at: "2026-01-02T14:00:00Z" }]
  - name: an order without a customer is ignored
    headers: { X-Shopify-Topic: orders/create }
    body: { id: 5002, customer: null }
    expect: []
