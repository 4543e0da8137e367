# yaml-language-server: $schema=journeyd.schema.json
# Takes over the opt-outs and complaints in Customer.io's reporting webhook, and its sends for a parallel run. Use
# `verify = "customer-io"`. See docs/data/inbound-webhooks.md.
#
# A topic that is turned off opts out of every purpose except `service`. To keep a topic apart, add a rule with the
# property `purpose`.
inbound_webhook: customer_io
events:
  # An opt-out for the id `email:ADDRESS` covers every customer who has that address. A report has the address in one
  # of three fields, each of which can be missing or null.
  - where: >-
      (body.metric in ['unsubscribed', 'spammed']
        || (body.metric == 'cio_subscription_preferences_changed' && body.data.content.contains('false')))
      && (body.data.email_address.contains('@') || body.data.identifiers.email.contains('@')
        || body.data.recipient.contains('@'))
    name: "'unsubscribed'"
    customer_id: &address >-
      'email:' + [body.data.?email_address.orValue(null),
        (body.data.?identifiers.orValue(null) == null ? {} : body.data.identifiers).?email.orValue(null),
        body.data.?recipient.orValue(null)].filter(text, text != null && text.contains('@'))[0].lowerAscii()
    id: body.event_id + '/address'
    occurred_at: timestamp(body.timestamp)
  # This rule also covers the customer's other channels. Remove it if your customer ids differ from Customer.io's.
  - where: >-
      (body.metric == 'unsubscribed'
        || (body.metric == 'cio_subscription_preferences_changed' && body.data.content.contains('false')))
      && (!(body.data.customer_id in [null, '']) || !(body.data.identifiers.id in [null, '']))
    name: "'unsubscribed'"
    customer_id: &id >-
      body.data.?customer_id.orValue(null) in [null, ''] ? body.data.identifiers.id : body.data.customer_id
    id: body.event_id
    occurred_at: timestamp(body.timestamp)
  # A complaint also suppresses the address.
  - where: body.metric == 'spammed' && body.data.recipient.contains('@')
    name: "'message_complained'"
    customer_id: *address
    id: body.event_id + '/complaint'
    occurred_at: timestamp(body.timestamp)
    properties: { channel: "'email'", address: body.data.recipient }
  # The send log of a parallel run. Broadcasts and transactional messages have no campaign.
  - where: >-
      body.metric == 'sent' && body.data.campaign_id != null
      && !(body.?object_type.orValue('') in ['webhook', 'slack'])
      && (!(body.data.customer_id in [null, '']) || !(body.data.identifiers.id in [null, '']))
    name: "'external_message_sent'"
    customer_id: *id
    id: body.event_id
    occurred_at: timestamp(body.timestamp)
    properties: &send { campaign: body.data.campaign_id, message: "body.data.?action_id.orValue('')" }
  # The same for a person without an id. A push or an SMS to a person without an email address is left out.
  - where: >-
      body.metric == 'sent' && body.data.campaign_id != null
      && !(body.?object_type.orValue('') in ['webhook', 'slack'])
      && body.data.?customer_id.orValue(null) in [null, '']
      && (body.data.?identifiers.orValue(null) == null || body.data.identifiers.?id.orValue(null) in [null, ''])
      && (body.data.identifiers.email.contains('@') || body.data.recipient.contains('@'))
    name: "'external_message_sent'"
    customer_id: *address
    id: body.event_id
    occurred_at: timestamp(body.timestamp)
    properties: *send
tests:
  - name: a sent message is a row of the send log
    body:
      event_id: d
      timestamp: 1767258000
      metric: sent
      object_type: email
      data: { customer_id: "42", campaign_id: 7, action_id: 1, recipient: ann@example.org }
    expect: [{ name: external_message_sent, customer_id: "42", properties: { campaign: 7, message: 1 } }]
  - name: a row without an id belongs to the address
    body:
      event_id: e
      timestamp: 1767258000
      metric: sent
      data: { customer_id: null, campaign_id: 7, recipient: Ann@example.org }
    expect: [{ name: external_message_sent, customer_id: "email:ann@example.org" }]
  - name: an unsubscribe opts out the address and the customer
    body:
      event_id: 01E4C4CT6YDC7Y5M7FE1GWWPQJ
      timestamp: 1767258000
      metric: unsubscribed
      data: { customer_id: "42", email_address: ann@example.org }
    expect:
      - { name: unsubscribed, customer_id: "email:ann@example.org", occurred_at: "2026-01-01T09:00:00Z" }
      - { name: unsubscribed, customer_id: "42" }
  - name: the recipient of an email can lack an id
    body:
      event_id: a
      timestamp: 1767258000
      metric: unsubscribed
      data: { customer_id: null, recipient: a@b.example }
    expect: [{ name: unsubscribed, customer_id: "email:a@b.example" }]
  - name: a topic that is turned off opts out
    body:
      event_id: b
      timestamp: 1767258000
      metric: cio_subscription_preferences_changed
      data: { customer_id: "42", email_address: null, content: '{"topics":{"topic_1":true,"topic_2":false}}' }
    expect: [{ name: unsubscribed, customer_id: "42" }]
  - name: a topic that is turned on does not opt in
    body:
      event_id: c
      timestamp: 1767258000
      metric: cio_subscription_preferences_changed
      data: { customer_id: "42", email_address: ann@example.org, content: '{"topics":{"topic_1":true}}' }
    expect: []
  - name: a push to a person without an id belongs to the address
    body:
      event_id: f
      timestamp: 1767258000
      metric: sent
      object_type: push
      data: { customer_id: null, identifiers: { id: null, email: lee@example.org }, campaign_id: 7, recipients: [] }
    expect: [{ name: external_message_sent, customer_id: "email:lee@example.org" }]
  - name: a phone number is not an email address
    body:
      event_id: g
      timestamp: 1767258000
      metric: sent
      object_type: sms
      data: { customer_id: "", identifiers: null, campaign_id: 7, recipient: "+14155550123" }
    expect: []
  - name: an unsubscribe can name the person only in its identifiers
    body:
      event_id: h
      timestamp: 1767258000
      metric: unsubscribed
      data: { email_address: null, identifiers: { id: "42", email: ann@example.org } }
    expect: [{ name: unsubscribed, customer_id: "email:ann@example.org" }, { name: unsubscribed, customer_id: "42" }]
  - name: a deleted person has only the recipient
    body:
      event_id: i
      timestamp: 1767258000
      metric: unsubscribed
      data: { customer_id: "", email_address: null, identifiers: null, recipient: ann@example.org }
    expect: [{ name: unsubscribed, customer_id: "email:ann@example.org" }]
  - name: a complaint opts out and suppresses the address
    body: { event_id: j, timestamp: 1767258000, metric: spammed, data: { recipient: ann@example.org } }
    expect: [{ name: unsubscribed }, { name: message_complained, properties: { address: ann@example.org } }]
