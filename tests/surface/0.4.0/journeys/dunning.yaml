# yaml-language-server: $schema=journeyd.schema.json
# Collects an unpaid invoice: a friendly reminder, a firm reminder, then a call from an agent.
journey: dunning
title: Unpaid invoices
owner: billing
entry:
  - event: invoice_due
    # A webhook can report a failed payment after the invoice was settled.
    where: "!customer.traits.?settled_invoices.orValue([]).exists(it, it.id == event.properties.?invoice.orValue(null))"
key: event.properties.invoice
goals: [{ id: paid, event: invoice_paid, match_key: true, exit: true }]
exit: [{ event: invoice_cancelled, match_key: true, reason: cancelled }]
policy: { purpose: service }
steps:
  remind: { message: { content: invoice_reminder, channels: [email] }, next: wait }
  wait: { delay: { for: 7d, window: { days: [mon-fri], hours: "09:00-17:00" } }, next: insist }
  insist: { message: { content: invoice_last_reminder, channels: [email, sms] }, next: wait_again }
  wait_again: { delay: 7d, next: call }
  call: { task: { queue: billing, sla: 2d, input: { invoice: instance.key } }, next: end }
tests:
  - name: who pays after the first reminder hears no more
    given:
      - { at: 0s, event: invoice_due, properties: { invoice: i7 } }
      - { at: 3d, event: invoice_paid, properties: { invoice: i7 } }
    until: 30d
    expect: { outcome: paid, sent: [invoice_reminder] }
  - name: who never pays is called
    given: [{ at: 0s, event: invoice_due, properties: { invoice: i7 } }]
    until: 15d
    expect: { state: active, step: call, sent: [invoice_reminder, invoice_last_reminder] }
---
# yaml-language-server: $schema=journeyd.schema.json
# Remembers the invoices that were paid or cancelled in the last 30 days. Stripe repeats an event for three days, and
# an operator can resend it for 30.
journey: settled_invoices
title: Settled invoices
owner: billing
entry: [{ event: invoice_paid }, { event: invoice_cancelled }]
key: event.properties.invoice
steps:
  remember:
    update:
      traits.settled_invoices: >-
        customer.traits.?settled_invoices.orValue([]).filter(it, timestamp(it.at) > now - span('30d'))
        + [{'id': entry.properties.invoice, 'at': now}]
    next: end
tests:
  - name: a payment is remembered
    given: [{ at: 0s, event: invoice_paid, properties: { invoice: i7 } }]
    expect: { state: completed }
---
# yaml-language-server: $schema=journeyd.schema.json
content: invoice_reminder
variants:
  - channel: email
    subject: "Your invoice"
    markdown: |
      # Your invoice is due

      Invoice **{{ instance.key }}** is due. If you have just paid it, thank you.

      [Pay the invoice](https://shop.example/invoices "button")
---
# yaml-language-server: $schema=journeyd.schema.json
content: invoice_last_reminder
variants:
  - channel: email
    subject: "Your invoice is overdue"
    markdown: |
      # Your invoice is overdue

      Please pay invoice **{{ instance.key }}**, or tell us what is wrong with it.

      [Pay the invoice](https://shop.example/invoices "button")
  - { channel: sms, body: "Invoice {{ instance.key }} is overdue. Need help? Just answer." }
