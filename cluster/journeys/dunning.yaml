# yaml-language-server: $schema=journeyd.schema.json
# Collects an unpaid invoice: a friendly reminder, a firm reminder, then a call from an agent.
journey: dunning
title: Unpaid invoices
owner: billing
entry: [{ event: invoice_due }]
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
content: invoice_reminder
variants:
  - channel: email
    subject: "Your invoice"
    markdown: |
      # Your invoice is due

      Invoice **{{ instance.key }}** is due. If you have just paid it, thank you.

      [Pay the invoice](https://example.com/invoices "button")
---
# yaml-language-server: $schema=journeyd.schema.json
content: invoice_last_reminder
variants:
  - channel: email
    subject: "Your invoice is overdue"
    markdown: |
      # Your invoice is overdue

      Please pay invoice **{{ instance.key }}**, or tell us what is wrong with it.

      [Pay the invoice](https://example.com/invoices "button")
  - { channel: sms, body: "Invoice {{ instance.key }} is overdue. Need help? Just answer." }
