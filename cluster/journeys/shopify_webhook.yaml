# yaml-language-server: $schema=journeyd.schema.json
# Maps Shopify's webhooks to events. The customer id is Shopify's. See docs/data/inbound-webhooks.md.
#
# Shopify signs only the body, so the ids and times come from the body. An order is then applied once, even if its
# request is replayed with other headers.
#
# Subscribe to orders/create, orders/cancelled, customers_email_marketing_consent/update,
# customers_marketing_consent/update and customers/redact. The opt-in rules need the purpose `marketing`.
inbound_webhook: shopify
events:
  # This rule comes first, so that a journey that the order starts has an address. The address is only a default: an
  # address that your backend sets always wins.
  - where: headers['X-Shopify-Topic'] == 'orders/create' && body.customer.email != null
    name: "'identify'"
    customer_id: body.customer.id
    id: "'order/' + string(body.id) + '/identify'"
    occurred_at: body.created_at
    properties: { journeyd.default_traits: "{'email': body.customer.email}" }
  # Email consent has its own topic. Older API versions report it in an order's customer and in customers/update. These
  # rules precede the order, so that its journeys see the choice. An opt-in needs the time of the choice.
  - where: >-
      body.?customer.orValue(body).email_marketing_consent.state in ['unsubscribed', 'redacted', 'invalid']
    name: "'unsubscribed'"
    customer_id: &customer "has(body.customer) ? body.customer.id : has(body.customer_id) ? body.customer_id : body.id"
    id: &email_choice >-
      [body.?customer.orValue(body).email_marketing_consent].map(choice, 'email/' + choice.state + '/'
        + (choice.?consent_updated_at.orValue(null) == null ? string(now) : choice.consent_updated_at))[0]
    occurred_at: &email_time "body.?customer.orValue(body).email_marketing_consent.?consent_updated_at.orValue(null)"
    properties: { channel: "'email'" }
  - where: >-
      [body.?customer.orValue(body).email_marketing_consent]
        .all(choice, choice.state == 'subscribed' && choice.consent_updated_at != null)
    name: "'consent'"
    customer_id: *customer
    id: *email_choice
    occurred_at: *email_time
    properties: { purpose: "'marketing'", channel: "'email'", granted: true }
  # An opt-out for the id `email:ADDRESS` covers every customer who has that address, also one with another id.
  - where: >-
      body.email_marketing_consent.state in ['unsubscribed', 'redacted', 'invalid'] && body.email_address.contains('@')
    name: "'unsubscribed'"
    customer_id: "'email:' + body.email_address.lowerAscii()"
    id: >-
      'address/' + (body.email_marketing_consent.?consent_updated_at.orValue(null) == null ? string(now)
        : body.email_marketing_consent.consent_updated_at)
    occurred_at: *email_time
    properties: { channel: "'email'" }
  - where: >-
      body.?customer.orValue(body).sms_marketing_consent.state in ['unsubscribed', 'redacted']
    name: "'unsubscribed'"
    customer_id: *customer
    id: &sms_choice >-
      [body.?customer.orValue(body).sms_marketing_consent].map(choice, 'sms/' + choice.state + '/'
        + (choice.?consent_updated_at.orValue(null) == null ? string(now) : choice.consent_updated_at))[0]
    occurred_at: &sms_time "body.?customer.orValue(body).sms_marketing_consent.?consent_updated_at.orValue(null)"
    properties: { channel: "'sms'" }
  - where: >-
      [body.?customer.orValue(body).sms_marketing_consent]
        .all(choice, choice.state == 'subscribed' && choice.consent_updated_at != null)
    name: "'consent'"
    customer_id: *customer
    id: *sms_choice
    occurred_at: *sms_time
    properties: { purpose: "'marketing'", channel: "'sms'", granted: true }
  # A webhook cannot erase. It stops marketing, and raises an event on which a journey can create a task for your staff.
  - where: &redact "headers['X-Shopify-Topic'] == 'customers/redact' && body.customer.id != null"
    name: "'unsubscribed'"
    customer_id: body.customer.id
    id: "'redact/opt-out'"
  - where: *redact
    name: "'erasure_requested'"
    customer_id: body.customer.id
    id: "'redact'"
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
      - { name: identify, customer_id: "7001", properties: { journeyd.default_traits: { email: ann@example.org } } }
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
  - name: an email opt-out covers the customer and the address
    headers: { X-Shopify-Topic: customers_email_marketing_consent/update }
    body:
      customer_id: 7001
      email_address: Ann@example.org
      email_marketing_consent: { state: unsubscribed, consent_updated_at: "2026-01-01T09:00:00Z" }
    expect:
      - { name: unsubscribed, customer_id: "7001", occurred_at: "2026-01-01T09:00:00Z", properties: { channel: email } }
      - { name: unsubscribed, customer_id: "email:ann@example.org" }
  - name: an opt-in counts from the time of the choice
    headers: { X-Shopify-Topic: customers_email_marketing_consent/update }
    body:
      customer_id: 7001
      email_marketing_consent: { state: subscribed, consent_updated_at: "2026-01-01T09:00:00Z" }
    expect: [{ name: consent, occurred_at: "2026-01-01T09:00:00Z", properties: { channel: email, granted: true } }]
  - name: an SMS opt-out needs no time
    headers: { X-Shopify-Topic: customers_marketing_consent/update }
    body: { id: 7001, sms_marketing_consent: { state: unsubscribed, consent_updated_at: null } }
    expect: [{ name: unsubscribed, customer_id: "7001", properties: { channel: sms } }]
  - name: an order of an older API version has the choices
    headers: { X-Shopify-Topic: orders/create }
    body:
      id: 5003
      created_at: 2026-01-01T09:00:00-05:00
      total_price: "5.00"
      currency: USD
      line_items: []
      customer: { id: 7001, email_marketing_consent: { state: unsubscribed }, sms_marketing_consent: null }
    expect: [{ name: unsubscribed, customer_id: "7001" }, { name: order_placed }]
  - name: a request for erasure stops marketing
    headers: { X-Shopify-Topic: customers/redact }
    body: { shop_id: 1, customer: { id: 7001, email: ann@example.org } }
    expect: [{ name: unsubscribed, customer_id: "7001" }, { name: erasure_requested }]
