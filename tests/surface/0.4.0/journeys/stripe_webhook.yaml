# yaml-language-server: $schema=journeyd.schema.json
# Maps Stripe's webhooks to the events of dunning.yaml. See docs/data/inbound-webhooks.md.
#
# Stripe sends its own customer id, such as cus_1, so the rules use it as an anonymous id. Your backend links it to
# your customer id with an `alias` call.
inbound_webhook: stripe
events:
  - where: body.type in ['customer.created', 'customer.updated'] && body.data.object.email != null
    name: "'identify'"
    anonymous_id: body.data.object.id
    id: body.id
    occurred_at: timestamp(body.created)
    properties: { email: body.data.object.email }
  - where: body.type in ['invoice.payment_failed', 'invoice.paid', 'invoice.voided'] && body.data.object.customer != null
    name: >-
      {'invoice.payment_failed': 'invoice_due', 'invoice.paid': 'invoice_paid',
      'invoice.voided': 'invoice_cancelled'}[body.type]
    anonymous_id: body.data.object.customer
    id: body.id
    occurred_at: timestamp(body.created)
    properties:
      invoice: body.data.object.id
      # In the currency's smallest unit, such as cents.
      amount_due: body.data.object.amount_due
      currency: body.data.object.currency.upperAscii()
tests:
  - name: a failed payment makes the invoice due
    body:
      id: evt_1
      type: invoice.payment_failed
      created: 1767225600
      data: { object: { id: in_1, customer: cus_1, amount_due: 1999, currency: eur } }
    expect:
      - name: invoice_due
        customer_id: "anonymous:cus_1"
        id: evt_1
        occurred_at: 2026-01-01T00:00:00Z
        properties: { invoice: in_1, amount_due: 1999, currency: EUR }
  - name: a new customer gets an email address
    body: { id: evt_2, type: customer.created, created: 1767225600, data: { object: { id: cus_1, email: ann@example.org } } }
    expect: [{ name: identify, customer_id: "anonymous:cus_1", properties: { email: ann@example.org } }]
  - name: a customer without an email address keeps the known one
    body: { id: evt_3, type: customer.updated, created: 1767225600, data: { object: { id: cus_1, email: null } } }
    expect: []
  - name: other types are ignored
    body: { id: evt_4, type: payout.paid, created: 1767225600, data: { object: { id: po_1 } } }
    expect: []
