# yaml-language-server: $schema=journeyd.schema.json
# Maps Stripe's webhooks to the events of dunning.yaml. See docs/data/inbound-webhooks.md.
#
# Stripe sends its own customer id, such as cus_1, so the rules use it as an anonymous id. Your backend links it to
# your customer id with an `alias` call.
#
# Stripe's address is for invoices, and can belong to a bookkeeper. It is stored as `billing_email`, and is only a
# default for `email`: an address that your backend sets always wins.
inbound_webhook: stripe
events:
  - where: body.type in ['customer.created', 'customer.updated'] && body.data.object.email != null
    name: "'identify'"
    anonymous_id: body.data.object.id
    id: body.id
    occurred_at: timestamp(body.created)
    properties:
      billing_email: body.data.object.email
      journeyd.default_traits: "{'email': body.data.object.email}"
  # A customer who is older than the webhook has no address yet. This rule comes before the one that starts the dunning.
  - where: >-
      body.type == 'invoice.payment_failed' && body.data.object.customer != null
      && body.data.object.customer_email != null
    name: "'identify'"
    anonymous_id: body.data.object.customer
    id: body.id + '/identify'
    occurred_at: timestamp(body.created)
    properties:
      billing_email: body.data.object.customer_email
      journeyd.default_traits: "{'email': body.data.object.customer_email}"
  - where: >-
      body.type in ['invoice.payment_failed', 'invoice.paid', 'invoice.voided', 'invoice.marked_uncollectible']
      && body.data.object.customer != null
    name: >-
      {'invoice.payment_failed': 'invoice_due', 'invoice.paid': 'invoice_paid',
      'invoice.voided': 'invoice_cancelled', 'invoice.marked_uncollectible': 'invoice_cancelled'}[body.type]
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
  - name: a billing address is only a default for the login address
    body: { id: evt_2, type: customer.created, created: 1767225600, data: { object: { id: cus_1, email: ann@example.org } } }
    expect:
      - name: identify
        customer_id: "anonymous:cus_1"
        properties: { billing_email: ann@example.org, journeyd.default_traits: { email: ann@example.org } }
  - name: a failed payment supplies the address of an older customer
    body:
      id: evt_5
      type: invoice.payment_failed
      created: 1767225600
      data: { object: { id: in_1, customer: cus_1, customer_email: ann@example.org, amount_due: 1999, currency: eur } }
    expect: [{ name: identify, properties: { billing_email: ann@example.org } }, { name: invoice_due }]
  - name: an uncollectible invoice ends the dunning
    body:
      id: evt_6
      type: invoice.marked_uncollectible
      created: 1767225600
      data: { object: { id: in_1, customer: cus_1, amount_due: 1999, currency: eur } }
    expect: [{ name: invoice_cancelled }]
  - name: a customer without an email address keeps the known one
    body: { id: evt_3, type: customer.updated, created: 1767225600, data: { object: { id: cus_1, email: null } } }
    expect: []
  - name: other types are ignored
    body: { id: evt_4, type: payout.paid, created: 1767225600, data: { object: { id: po_1 } } }
    expect: []
