# yaml-language-server: $schema=journeyd.schema.json
# Takes over the opt-outs in Customer.io's reporting webhook, and its sends for a parallel run. Use
# `verify = "customer-io"`. See docs/data/inbound-webhooks.md.
#
# A topic that is turned off opts out of every purpose except `service`. To keep a topic apart, add a rule with the
# property `purpose`.
inbound_webhook: customer_io
events:
  # An opt-out for the id `email:ADDRESS` covers every customer who has that address.
  - where: >-
      (body.metric == 'unsubscribed'
        || (body.metric == 'cio_subscription_preferences_changed' && body.data.content.contains('false')))
      && body.data.?email_address.orValue(body.data.?recipient.orValue('')).contains('@')
    name: "'unsubscribed'"
    customer_id: "'email:' + body.data.?email_address.orValue(body.data.?recipient.orValue('')).lowerAscii()"
    id: body.event_id + '/address'
    occurred_at: timestamp(body.timestamp)
  # This rule also covers the customer's other channels. Remove it if your customer ids differ from Customer.io's.
  - where: >-
      (body.metric == 'unsubscribed'
        || (body.metric == 'cio_subscription_preferences_changed' && body.data.content.contains('false')))
      && body.data.customer_id != null && body.data.customer_id != ''
    name: "'unsubscribed'"
    customer_id: body.data.customer_id
    id: body.event_id
    occurred_at: timestamp(body.timestamp)
  # The send log of a parallel run. Broadcasts and transactional messages have no campaign.
  - where: >-
      body.metric == 'sent' && body.data.campaign_id != null
      && !(body.?object_type.orValue('') in ['webhook', 'slack'])
    name: "'external_message_sent'"
    customer_id: >-
      body.data.?customer_id.orValue(null) in [null, ''] ? 'email:' + body.data.recipient.lowerAscii()
      : body.data.customer_id
    id: body.event_id
    occurred_at: timestamp(body.timestamp)
    properties: { campaign: body.data.campaign_id, message: "body.data.?action_id.orValue('')" }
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
