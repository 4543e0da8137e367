# yaml-language-server: $schema=../journeys/journeyd.schema.json
# Notifies a customer in their shared Slack channel. The connector is in slack.toml.
journey: export_ready
entry: [{ event: export_finished }]
policy: { purpose: service }
steps:
  notify: { message: { content: export_ready, channels: [slack] } }
tests:
  - name: a trait cannot notify the whole channel
    customer: { traits: { slack_channel: C123, first_name: "<!channel>" } }
    given:
      - { at: 0s, event: export_finished }
    expect:
      requests:
        - step: notify
          path: /chat.postMessage
          json:
            channel: C123
            text: "Hi &lt;!channel&gt;, your export is ready. <https://example.com/preferences|Settings>"
            unfurl_links: false
            metadata: { event_type: journeyd_message, event_payload: { token: MESSAGE_TOKEN } }
---
# yaml-language-server: $schema=../journeys/journeyd.schema.json
content: export_ready
variants:
  - channel: slack
    request:
      path: /chat.postMessage
      headers: { content-type: application/json;charset=utf-8 }
      escape: slack
      json:
        channel: "{{ address }}"
        text: >-
          Hi {{ customer.traits.first_name | default('there') }}, your export is ready.
          <{{ preferences_url }}|Settings>
        unfurl_links: false
        metadata: { event_type: journeyd_message, event_payload: { token: "{{ message_token }}" } }
---
# yaml-language-server: $schema=../journeys/journeyd.schema.json
policy: slack
channels:
  slack: { address: customer.traits.slack_channel, suppress_on: [bounced] }
