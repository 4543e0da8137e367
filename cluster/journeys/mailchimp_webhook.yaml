# yaml-language-server: $schema=journeyd.schema.json
# Takes over the opt-outs of a Mailchimp audience. Use `verify = "secret-url"`. See docs/data/inbound-webhooks.md.
#
# Mailchimp knows only the address. An opt-out for the id `email:ADDRESS` covers every customer who has that address.
inbound_webhook: mailchimp
events:
  - where: body.type in ['unsubscribe', 'cleaned']
    name: "'unsubscribed'"
    customer_id: "'email:' + body['data[email]'].lowerAscii()"
    id: body.type + '/' + body.fired_at
    occurred_at: timestamp(body.fired_at + ' UTC')
    properties: { channel: "'email'" }
  # Mailchimp cleans an address after a hard bounce, and reports a complaint as a cleaning or an unsubscribe. The report
  # also stops `service` messages.
  - where: body.type == 'cleaned' || (body.type == 'unsubscribe' && body['data[reason]'] == 'abuse')
    name: "body[?'data[reason]'].orValue('') == 'abuse' ? 'message_complained' : 'message_bounced'"
    customer_id: "'email:' + body['data[email]'].lowerAscii()"
    id: "'report/' + body.fired_at"
    occurred_at: timestamp(body.fired_at + ' UTC')
    properties: { channel: "'email'", address: "body['data[email]']" }
tests:
  - name: an unsubscribe opts the address out of email
    body: { type: unsubscribe, fired_at: "2026-01-01 09:00:00", "data[email]": Ann@example.org }
    expect:
      - name: unsubscribed
        customer_id: email:ann@example.org
        occurred_at: 2026-01-01T09:00:00Z
        properties: { channel: email }
  - name: a cleaned address has bounced
    body: { type: cleaned, fired_at: "2026-01-01 09:00:00", "data[email]": ann@example.org, "data[reason]": hard }
    expect: [{ name: unsubscribed }, { name: message_bounced, properties: { address: ann@example.org } }]
  - name: an unsubscribe for abuse is a complaint
    body: { type: unsubscribe, fired_at: "2026-01-01 09:00:00", "data[email]": ann@example.org, "data[reason]": abuse }
    expect: [{ name: unsubscribed }, { name: message_complained }]
  - name: a subscription does not opt in
    body: { type: subscribe, fired_at: "2026-01-01 09:00:00", "data[email]": ann@example.org }
    expect: []
