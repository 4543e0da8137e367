# Every internal name of the journeys that a customer sees contains `secret`.
policy: house
channels: { in_app: { inbox: { keep_for: 2d } } }
purchases: { event: secret_placed, value: total }
placements:
  secret_banner:
    arms: [secret_sale]
    public_reason: You bought <i>shoes</i>.
---
journey: secret_delivery
public_title: Your order
entry: [ { event: secret_placed } ]
key: event.properties.order
show_key: true
milestones:
  - { id: secret_first, public_title: Ordered, event: secret_placed, match_key: true }
  - id: secret_second
    public_title: On its <b>way</b>
    event: secret_shipped
    match_key: true
    eta: event.properties.eta
  - { id: secret_late, public_title: Delayed, event: secret_delayed, match_key: true, optional: true }
  - { id: secret_third, public_title: Delivered, event: secret_delivered, match_key: true }
steps:
  secret_pack:
    wait_until: [ { event: secret_shipped, match_key: true }, { after: 9d } ]
    next: secret_tell
  secret_tell:
    public_reason: You ordered <script>this</script>.
    message: { content: secret_note, channels: [in_app] }
    next: secret_rest
  secret_rest: { delay: 30d }
---
journey: secret_recovery
public_title: Help
entry: [ { event: struggle_began } ]
steps:
  secret_sorry: { message: { content: secret_note, channels: [in_app] }, next: secret_wait }
  secret_wait: { public_title: We are here, wait_until: [ { event: struggle_ended }, { after: 1d } ] }
---
journey: loan
entry: [ { event: applied } ]
steps:
  begin: { update: { vars.ok: true }, next: check }
  check: { split: [ { when: vars.ok, next: thanks }, { else: sorry } ] }
  thanks: { message: { content: thanks, channels: [push] }, next: route }
  sorry: { message: { content: sorry, channels: [push] }, next: route }
  route: { split: [ { when: vars.ok, next: fast }, { else: slow } ] }
  fast: { update: { vars.days: 1 }, next: both }
  slow: { update: { vars.days: 9 }, next: both }
  both: { parallel: { branches: [sign, note] }, next: pay }
  sign: { wait_until: [ { event: signed }, { after: 9d, next: remind } ] }
  remind: { delay: 1d }
  note: { update: { vars.noted: true }, next: review }
  review: { task: { queue: loans } }
  pay: { delay: 1d, next: close }
  close: { delay: 1d }
---
content: secret_note
variants: [ { channel: in_app, title: News, body: Hello } ]
---
content: thanks
variants: [ { channel: push, body: Thanks } ]
---
content: sorry
variants: [ { channel: push, body: Sorry } ]
