# An example value for every field of every document. Editors show the comment above each field.
# A field that takes several kinds of values, or depends on other fields, has an example of each.

---
# The journey id: lowercase letters, digits and `_`, in parts separated by `/`.
journey: shop/order
# The workspace that it applies to. Defaults to all customers.
workspace: shop
# The display name.
title: Orders
# The title on the customer's privacy page. Without it, the page omits the journey.
public_title: Your order
# Tells customers why they receive the journey's messages. A text, or a text for each locale.
public_reason:
  # The text for a locale. The first one is also the default.
  en: You placed an order with us.
# Whether the privacy page shows each instance's key, such as an order number.
show_key: true
# Outside events that the customer sees as progress, in their expected order.
milestones:
  # The milestone id. Templates read it as `vars.milestones.<id>`.
  - id: shipped
    # The text that the customer sees.
    public_title: Your parcel is on its way
    # The event that reaches the milestone.
    event: parcel_shipped
    # Counts only if this condition is true.
    where: event.channel != "test"
    # Whether the event must match the instance's key, or an expression for the event's key.
    match_key: true
    # The estimated time of arrival: an expression on the event, or a duration such as 2d.
    eta: event.properties.eta
    # Whether the milestone is hidden until it is reached.
    optional: false
# The team that owns the journey.
owner: shop
# Whom the journey is for: customers or employees. Defaults to customers.
participants: customers
# The time zone for customers who have none, such as Europe/London.
zone: Europe/London
# The triggers. The first one that matches is used.
entry:
  # Enrolls a customer on an event with this name.
  - event: order_placed
    # Enrolls only if this condition is true.
    where: event.properties.total > 100
    # The maximum age of the event, such as 1d.
    max_age: 1d
  # Enrolls customers through `journeyctl journey enroll` or the API.
  - api: enroll
# Distinguishes a customer's instances, such as an order id. By default, all share one key.
key: "has(input.order_id) ? input.order_id : event.properties.order_id"
# The re-entry rules.
reentry:
  # Whether a key re-enters: always, never, or automatically while the customer matches `qualify`.
  again: always
  # The maximum number of concurrent instances per key. Defaults to 1.
  concurrent: 1
  # The minimum time between entries of one key, such as 7d.
  min_gap: 1h
  # At the concurrency limit: ignore the entry, restart the oldest instance, or queue the entry.
  on_conflict: queue
# How `journeyctl journey plan` and `migrate` move instances of earlier versions.
migrate:
  # The versions to migrate from: all earlier ones, or only the previous one. Defaults to all.
  from: previous
  # Maps an instance's current step to the step to continue at, or to keep, restart or exit.
  map:
    # The target for instances at this step.
    thanks: receipt
  # For running waits: keep their end, recompute it from their start, or restart them now.
  timers: keep
  # For instances at a step that was removed: keep them on their version, restart or exit.
  unknown: exit
# Runs the journey without sending, to compare it with the campaign of another tool that it replaces.
parallel_run:
  # The campaign's ids or names in the tool's send log. The journey's id always matches.
  campaigns: ["7", Orders]
  # Maps message steps to their ids or names in the send log. A step's id always matches.
  messages:
    # The ids or names of this step's message.
    receipt: ["101"]
  # Whether the journey sends. It then skips the messages that the other tool has already sent.
  live: true
# The conversion goals. Each counts at most once per instance, and once per event.
goals:
  # The goal id. It is also the outcome of instances that the goal ends.
  - id: paid
    # The event that reaches the goal.
    event: paid
    # Counts only if this condition is true.
    where: event.properties.total > 0
    # Whether the event must match the instance's key, or an expression for the event's key.
    match_key: true
    # The conversion window. It stays open after the instance ends.
    within: 14d
    # The start of the window: entry, which is the default, or message for the first message.
    since: entry
    # The revenue of a conversion: a number, or an expression such as event.properties.total.
    value: 3.5
    # Whether the goal ends the instance.
    exit: true
# The exit rules, which end an instance at any step.
exit:
  # The event that ends the instance.
  - event: cancelled
    # Exits only if this condition is true.
    where: event.channel != "test"
    # Whether the event must match the instance's key, or an expression for the event's key.
    match_key: event.properties.cancelled_order
    # The reason after `exited:` in the outcome. Defaults to the event name.
    reason: cancelled
  # A condition on the customer that ends the instance as soon as it is true.
  - when: customer.lifecycle == "closed"
# The journey's own policy settings, in addition to the shared policies.
policy:
  # The consent purpose of its messages. Defaults to the `default_purpose` of a policy, else `service`.
  purpose: marketing
  # The priority of its messages, from 0 to 100. Defaults to 50.
  priority: 70
  # The `opt_in` frequency caps that apply to this journey.
  caps: [gentle]
  # The journey's quiet hours, in addition to those of the policies.
  quiet_hours: &quiet_hours
    # The time zone: `customer`, or a name such as Europe/London.
    zone: customer
    # The start time, such as "21:00".
    from: "21:00"
    # The end time, such as "08:00".
    to: "08:00"
    # Whether a message is deferred or skipped.
    then: defer
    # The maximum time that a message is deferred. Defaults to 3d.
    for: 1d
    # The purposes that are exempt.
    except: [service]
  # The share of customers in the control group, used to measure the journey's effect.
  holdout: 5%
  # While the customer struggles elsewhere: continue, defer messages, or pause with the timers.
  when_struggling_elsewhere: slow
  # The purpose that the customer grants with `confirm_url` (double opt-in). Defaults to `purpose`.
  confirms: marketing
# The first step. Defaults to the first one listed.
start: choose
# The steps of the journey.
steps:
  # A step. It performs one action, then continues at `next`.
  choose:
    # Branches to the first arm whose condition is true.
    split:
      # The condition for this arm.
      - when: entry.properties.total > 1000
        # The next step for this arm.
        next: score
      # The next step if no other arm matches.
      - else: receipt
  receipt:
    # A one-line description.
    title: Say thanks
    # The title on the customer's privacy page. Without it, the page omits the step.
    public_title: Order confirmation
    # Tells customers why they receive this message. A text, or a text for each locale.
    public_reason:
      # The text for a locale. The first one is also the default.
      en: You paid for an order.
    # Skips the step if this condition is false.
    only_if: customer.traits.?vip.orValue(false)
    # Sends a message.
    message:
      # The content to send.
      content: receipt
      # The channels in order of preference. The first available one is used.
      channels: [email]
      # When the step completes: when the message is granted, sent or delivered.
      await: delivered
      # Whether the message is sent even if an exit or a goal ends the instance first.
      keep: true
      # Uses the channel and hour at which the customer responds most.
      placement: best
      # Skips each copy that has one of these problems.
      skip_if: [blank_value]
    # The next step if the message is skipped. Defaults to `next`.
    refused: visit
    # The next step after a failure.
    on_error: visit
    # Leaves the step if the instance is still waiting there.
    timeout:
      # The timeout, such as 2h.
      after: 2d
      # The next step after the timeout.
      next: visit
    # The next step. Defaults to `end`.
    next: score
  score:
    # Calls a worker or webhook. The response is stored in `vars.<step>`.
    call:
      # The worker queue.
      worker: risk
      # The input of the call.
      input:
        # An expression or a literal value.
        total: entry.properties.total
    next: tell
  tell:
    call:
      # The webhook connector, as named in the node's configuration.
      webhook: crm
    next: put
  put:
    call:
      # The connector of kind `http`, as named in the node's configuration.
      http: api
      # The HTTP request. Its `status` and `body` are stored in `vars.<step>`.
      request:
        # The HTTP method, a template. Defaults to POST with a body, and to GET without one.
        method: PUT
        # The path below the connector's URL, a template. Values are percent-encoded.
        path: "/contacts/{{ customer.id }}"
        # The query parameters.
        query:
          # A template. A list repeats the parameter.
          source: journeyd
        # The request headers. Credentials belong to the connector.
        headers:
          # A template.
          accept: application/json
        # The JSON body. Each text is a template, and a single `{{ … }}` keeps the type of its value.
        json: { id: "{{ customer.id }}" }
        # With `slack`, `&`, `<` and `>` are escaped in the values of the query and the body.
        escape: slack
    next: post_form
  post_form:
    call:
      http: api
      request:
        # The body as a URL-encoded form.
        form:
          # A template. A list repeats the field.
          id: "{{ customer.id }}"
    next: post_text
  post_text:
    call:
      http: api
      request:
        # The body as one template. Values are encoded for the `content-type` header.
        body: "{{ customer.id }}"
    next: visit
  visit:
    # Creates a task for a person. The response is stored in `vars.<step>`.
    task:
      # The task queue.
      queue: care
      # The time after which the task is overdue, such as 4h.
      sla: 4h
      # The queue that an overdue task moves to.
      escalate: managers
      # The input of the task.
      input:
        # An expression or a literal value.
        why: "'no answer'"
    next: rest
  rest:
    # Waits for a duration, such as 2d, or until a time.
    delay: 2d
    next: rest_for
  rest_for:
    delay:
      # The duration, such as 2d.
      for: 2d
      # Moves the end of the delay to the first time inside this window.
      window: &window
        # The time zone: `customer`, or a name such as Europe/London.
        zone: customer
        # The weekdays of the window, such as [mon-fri, sun].
        days: [mon-fri, sun]
        # The hours of the window, such as "09:00-18:00".
        hours: "09:00-18:00"
    next: rest_until
  rest_until:
    delay:
      # An expression for the time to wait until.
      until: timestamp(entry.properties.departs_at)
      # An offset from that time, such as -1d.
      offset: -1d
    next: rest_until_local
  rest_until_local:
    delay:
      # The time of day to wait until, such as "09:00".
      until_local: "09:00"
      # The allowed weekdays, such as [sat-sun].
      days: [sat-sun]
      # The time zone: `customer`, or a name such as Europe/London.
      zone: Europe/London
    next: wait
  wait:
    # Waits until the first branch matches.
    wait_until:
      # Waits for an event with this name.
      - event: paid
        # Matches only if this condition is true.
        where: event.properties.total > 0
        # Whether the event must match the instance's key, or an expression for the event's key.
        match_key: true
        # Whether events count from the start of the wait or from entry.
        since: entry
        # The next step for this branch. Defaults to the step's `next`.
        next: greet
      # Waits until this condition on the customer is true.
      - when: customer.lifecycle == "active"
        # Whether the condition must change from false to true during the wait.
        rising: true
      # Waits for this duration, such as 3d.
      - after: 3d
        # Moves the end of the wait to the first time inside this window.
        window: *window
      # Waits until the time that this expression returns.
      - at: timestamp(entry.properties.departs_at)
    next: greet
  greet:
    # An A/B test. Assigns customers to arms at random; a customer always gets the same arm.
    experiment:
      # The arms to compare, by name.
      arms:
        # An arm.
        short:
          # The arm's share of customers, relative to the other weights.
          weight: 50
          # The next step for this arm. Defaults to the step's `next`.
          next: note
      # The control arm that the others are compared with.
      control:
        # The arm's share of customers, relative to the other weights.
        weight: 50
        # The next step for this arm. Defaults to the step's `next`.
        next: end
      # Seeds the assignment together with the customer. Experiments with the same salt assign alike.
      salt: spring
  note:
    # Writes traits, variables, interests and the lifecycle stage. A null removes the value.
    update:
      # What to write to `traits.<name>`, `vars.<name>`, `interests.<name>` or `lifecycle`: an expression or a value.
      traits.orders: 1
    next: raise
  raise:
    # Emits an event for the customer in the same turn.
    emit:
      # The name of the event.
      event: order_followed
      # The event's properties.
      properties:
        # An expression or a literal value.
        orders: customer.traits.orders
      # The id of the customer who receives the event. Defaults to the current customer.
      to: '"household-" + customer.id'
    next: both
  both:
    # Runs several branches in parallel. Each ends with `next: join`.
    parallel:
      # The first step of each branch.
      branches: [best, begin]
      # Whether to continue when all branches have ended, or when the first has.
      join: all
  best:
    # Chooses the best arm for the customer.
    decide:
      # The name under which the decision learns.
      placement: after_order
      # The next step if no arm is chosen. Defaults to `next`.
      else: join
      # The arms to choose from. Reports compare the others with the first.
      arms: [question, nudge]
      # The score of each arm, used without learning.
      score:
        # An expression or a number. Defaults to 0.
        question: 1
      # The eligibility condition of each arm.
      when:
        # A condition. Defaults to all customers.
        nudge: customer.id != "test"
      # No arm is chosen if this condition is false.
      guard: emotion.valence > -0.5
      # Ranks by `score`, or learns from outcomes.
      learn: none
      # The features used for learning.
      features:
        # An expression that returns a number, true or false.
        orders: history.count("order_placed")
      # The share of choices that go to a random arm. Defaults to 5% with learning.
      explore: 5%
      # The attribution window for outcomes. Defaults to 1d.
      window: 1h
      # An event that counts as an outcome of 1.
      reward: order_placed
  question:
    # Asks for one missing trait, named in `vars.<step>`. No trait is asked for twice.
    ask:
      # The traits to ask for, most important first.
      traits: [first_name]
      # The content of the question.
      content: receipt
      # The channels to ask on.
      channels: [email]
      # Limits the questions per customer. Defaults to one per week.
      budget:
        # The maximum number of questions.
        max: 1
        # The time window of the limit.
        per: 7d
  nudge:
    # Emits an event that only the running instances of one journey receive.
    signal_journey:
      # The journey id.
      journey: shop/lapsed
      # The name of the event.
      event: came_back
      # The event's properties.
      properties:
        # An expression or a literal value.
        orders: 1
  begin:
    # Enrolls the customer in a journey that has an `api: enroll` trigger.
    start_journey:
      # The journey id.
      journey: shop/gift
      # The instance key. Defaults to that journey's `key`, evaluated on the input.
      key: instance.key
      # The `input` of the new instance.
      input:
        # An expression or a literal value.
        order_id: instance.key
    next: begun
  begun:
    # Waits until a journey has ended.
    await_journey:
      # The journey id.
      journey: shop/gift
      # The outcomes to wait for. Defaults to completion or a goal.
      outcomes: [completed]
# The settings of `prediction`.
predict:
  # The prediction horizon. Defaults to 7d.
  within: 7d
  # The features used in addition to the current step.
  features:
    # An expression that returns a number, true or false.
    effort: emotion.effort
# Test cases for one customer each, run by `journeyctl journey test`.
tests:
  # The name of the test.
  - name: the long way
    # The test customer.
    customer:
      # The initial traits.
      traits:
        vip: true
      # Whether the customer is held out.
      held_out: false
      # The arm to take in each experiment.
      arms:
        # The name of an arm.
        greet: short
    # The start time of the test. Defaults to a Monday in January.
    start: 2026-03-28T09:00:00Z
    # The inputs of the test, in any order. Without any, only time passes.
    given:
      # The time after the start, such as 1d.
      - at: 0s
        # Ingests an event with this name.
        event: order_placed
        # The event's properties.
        properties:
          order_id: a1
      - at: 1h
        # Reports the outcome of a call or a task.
        outcome:
          # The step that waits for the outcome.
          step: score
          # The response.
          result: 7
      - at: 2h
        outcome:
          step: visit
          # The failure reason.
          failed: no answer
      - at: 3h
        # Enrolls the customer through `api: enroll` with this input.
        enroll:
          order_id: a1
    # The duration of the test. By default, it ends with the last input.
    until: 30d
    # The expected results.
    expect:
      # The state of the newest instance, or `none` if the customer did not enter.
      state: active
      # The outcome of the instance, such as `completed`.
      outcome: paid
      # The current step of the instance.
      step: visit
      # The number of instances.
      entered: 1
      # All goals that were reached, in order.
      goals: [paid]
      # All contents that were sent, in order.
      sent:
        - receipt
        # The content that was sent.
        - content: receipt
          # The channel of the message.
          channel: email
          # The locale of the message.
          locale: de
          # The expected subject.
          subject: Thank you
          # The expected preheader.
          preheader: We have your order
          # The expected title.
          title: Thank you
          # The expected body.
          body: We have your order
          # The expected HTML.
          html: <p>We have your order</p>
          # The expected image URL.
          image: https://shop.example/thanks.png
          # The expected link.
          link: https://shop.example/orders
          # The expected sender.
          sender: shop@shop.example
          # The expected address for replies.
          reply_to: help@shop.example
          # The expected id of the provider's template.
          template_id: HX0123456789abcdef0123456789abcdef
      # All HTTP requests of calls and messages, in order. Parts that are not listed are not compared.
      requests:
        # The step that makes the request.
        - step: put
          # The expected method.
          method: PUT
          # The expected path with its query, percent-encoded.
          path: /contacts/test?source=journeyd
          # Expected headers.
          headers:
            # The expected value.
            accept: application/json
          # The whole expected body, compared as JSON.
          json: { id: test }
          # The whole expected body, compared as text.
          body: '{"id":"test"}'
      # All events that were emitted, in order.
      emitted: [order_followed]
      # The expected traits. A null means absent.
      traits:
        orders: 1
      # The expected instance variables. A null means absent.
      vars:
        score: 7
---
journey: shop/sale
workspace: shop
entry:
  - schedule: 2037-05-01 09:00
    zone: customer
    # When customers enter whose local time of a single run is over at the publish. Defaults to skip.
    if_passed: next_day
steps:
  rest: { delay: 1d }
---
journey: shop/lapsed
workspace: shop
entry:
  # Enrolls a customer when this condition becomes true, including through the passage of time.
  - qualify: history.absent("order_placed", "30d")
  # Enrolls customers on a cron schedule (minute, hour, day, month, weekday), or once at a date and time.
  - schedule: 0 9 * * mon
    # A time zone such as Europe/London, or `customer` for each customer's own. Defaults to the journey's time zone.
    zone: Europe/London
    # Enrolls only customers who match this condition at that time.
    where: customer.lifecycle == "loyal"
  # Enrolls customers who complete this journey.
  - journey: shop/order
    # The outcomes that count: goal ids, `completed`, `exited` or `exited:<reason>`.
    outcomes: [paid]
steps:
  end_it:
    delay: 1d
---
# The content id: lowercase letters, digits and `_`, in parts separated by `/`.
content: receipt
# Traits that are sent with the message in addition to its text.
traits: [first_name]
# The message text for each channel and locale.
variants:
  # The channel, such as `email`, `sms` or `push`.
  - channel: email
    # The locale, such as `de` or `de-CH`. Without it, this is the default variant.
    locale: de
    # The subject, a template.
    subject: Danke
    # The preview text that mail clients show next to the subject, a template.
    preheader: Ihre Bestellung ist da
    # The title, a template.
    title: Danke
    # The text, a template.
    body: Ihre Bestellung ist da
    # The text in HTML, a template.
    html: <p>Ihre Bestellung ist da</p>
    # The image URL, a template.
    image: https://shop.example/thanks.png
    # The link URL, a template.
    link: https://shop.example/orders
    # The sender, a template.
    sender: shop@shop.example
    # The address for replies, a template.
    reply_to: help@shop.example
  - channel: whatsapp
    # The id of a template that the provider stores, such as the Content SID of an approved WhatsApp template.
    template_id: HX0123456789abcdef0123456789abcdef
    # The values for the placeholders of `template_id`, by number or name.
    variables:
      # The value of the placeholder, a template.
      "1": Ann
  - channel: chat
    # The HTTP request that a connector of kind `http` sends for this message.
    request:
      # The HTTP method, a template. Defaults to POST with a body, and to GET without one.
      method: PUT
      # The path below the connector's URL, a template. Values are percent-encoded.
      path: "/contacts/{{ customer.id }}"
      # The query parameters.
      query:
        # A template. A list repeats the parameter.
        source: journeyd
      # The request headers. Credentials belong to the connector.
      headers:
        # A template.
        accept: application/json
      # The JSON body. Each text is a template, and a single `{{ … }}` keeps the type of its value.
      json: { id: "{{ customer.id }}" }
      # With `slack`, `&`, `<` and `>` are escaped in the values of the query and the body.
      escape: slack
  - channel: fax
    request:
      # The body as a URL-encoded form.
      form:
        # A template. A list repeats the field.
        id: "{{ customer.id }}"
  - channel: pager
    request:
      # The body as one template. Values are encoded for the `content-type` header.
      body: "{{ customer.id }}"
  - channel: email
    # The email in Markdown, a template.
    markdown: We have **your order**
    # The id of a layout, `default` for the built-in one, or `none`. Markdown uses `default` unless you set it.
    layout: shop/plain
  - channel: email
    locale: fr
    # The email in MJML, a template: a complete document, or sections for an MJML layout.
    mjml: <mj-section><mj-column><mj-text>Merci</mj-text></mj-column></mj-section>
---
# The id of a layout, which is the frame around an email.
layout: shop/plain
# The frame in HTML. `{{ content }}` is replaced with the message.
html: <html><body>{{ content }}</body></html>
# The frame of the text part. Defaults to a footer with the brand and the unsubscribe link.
text: "{{ content }}"
---
layout: shop/columns
# The workspace that it applies to. Defaults to all customers.
workspace: shop
# The frame in MJML. `{{ content }}` stands between the sections of `<mj-body>`.
mjml: <mjml><mj-body>{{ content }}</mj-body></mjml>
---
# The id of a partial, which templates insert with `{% include "id" %}`.
partial: shop/signature
# The workspace that it applies to. Defaults to all customers.
workspace: shop
# The template. It has the format and the variables of the template that includes it.
body: Your corner shop
---
# The id of a brand, which layouts and the hosted pages show.
brand: shop
# The workspace that it applies to. Defaults to all workspaces without their own brand.
workspace: shop
# The name that customers know.
name: Corner shop
# The URL of the logo.
logo: https://shop.example/logo.png
# The accent color, as "#rrggbb".
color: "#0f766e"
# The postal address, for the footer of emails.
address: 1 High Street, London
# Tells recipients why they get the emails.
description: You get this email because you signed up at our shop.
# The phone number for customers.
phone: "+44 20 7946 0000"
# The ISO 4217 code of the currency of prices.
currency: GBP
# The URL of the website.
website: https://shop.example
# The URL of the Facebook page.
facebook: https://facebook.com/corner-shop
# The URL of the Instagram profile.
instagram: https://instagram.com/corner-shop
# The URL of the profile on X.
twitter: https://x.com/corner-shop
# The sender of emails that name none: a name, an address or both.
sender: Corner shop <hello@shop.example>
# The reply address of emails that name none.
reply_to: help@shop.example
---
brand: house
# The base URL of the links in messages, unless the node sets `public.url`. Only in a brand without `workspace`.
public_url: https://links.shop.example
---
# The schema id: lowercase letters, digits and `_`, in parts separated by `/`.
schema: shop
# The workspace that it applies to. Defaults to all customers.
workspace: shop
# The declared events, by name.
events:
  # The properties that the event can have.
  order_placed:
    # The type of the property.
    total: double
    order_id: text
    departs_at: time
# The declared traits. If any are declared, others are rejected.
traits:
  # The type of the trait.
  first_name: text
  vip: bool
  orders: int
---
# The policy id: lowercase letters, digits and `_`, in parts separated by `/`.
policy: house
# The purposes that customers opt in to or out of.
purposes:
  # The id of a purpose, as in your consent tools. Choices are stored by id, so it cannot change.
  marketing:
    # The name that customers see: a text, or a text for each locale. The first one is the default.
    label:
      # The name in this locale.
      en: News and offers
    # Whether customers see the purpose only after they have made a choice for it. Defaults to false.
    hidden: false
    # The consent that applies until the customer answers.
    default: denied
    # The channels for which customers give consent separately.
    channels: [email, push]
# The purpose of journeys that name none, including published ones. Defaults to `service`.
default_purpose: marketing
# The channel settings.
channels:
  # A channel.
  email:
    # The medium, such as `email` for a second mail server. Defaults to what the name or the address implies.
    kind: email
    # An expression for the customer's address. Without an address, the next channel is used.
    address: customer.traits.email
    # The cluster-wide rate limit of the channel, per second, minute or hour.
    rate: 500/s
    # A daily limit that grows, for a new domain or IP address.
    warm_up:
      # The messages on the first day.
      from: 200
      # The highest limit. After one day at it, the warm-up ends.
      to: 50000
      # The whole days in which the limit doubles. Defaults to 3d.
      doubles_every: 3d
      # After a day with more bounces, the limit does not grow. Defaults to 3%.
      bounce_rate: 3%
      # After a day with more complaints, the limit does not grow. Defaults to 0.1%.
      complaint_rate: 0.1%
    # The price of one message, in any currency. Forecasts use it.
    cost: 0.001
    # The reports that suppress an address. With safe defaults, both; `[]` turns suppression off.
    suppress_on: [bounced, complained]
    # The consecutive soft bounces that suppress an address. With safe defaults, 8 for email; 0 means no limit.
    soft_bounce_limit: 8
    # Whether messages go to the push devices that the customer has registered, instead of an `address`.
    devices: false
  in_app:
    # Stores the channel's messages in the customer's in-app inbox. It needs no worker or connector.
    inbox:
      # How long a message stays in the inbox, up to 365d. Defaults to 30d.
      keep_for: 14d
# The frequency caps.
caps:
  # A frequency cap, by name.
  gentle:
    # The maximum number of messages.
    max: 3
    # A rolling window such as 7d, or calendar_day, calendar_week or calendar_month in the customer's time zone.
    per: 7d
    # The purposes that count. Defaults to all.
    purposes: [marketing]
    # The channels that count. Defaults to all.
    channels: [email]
    # The journeys that count, by id or prefix pattern such as "promo/*". Defaults to all.
    journeys: ["promo/*"]
    # The scope of the count: per customer, or per purpose, journey or channel of a customer.
    scope: customer
    # Whether a message over the cap is deferred, skipped or added to a digest.
    then: defer
    # The maximum time that a message is deferred. Defaults to 3d.
    for: 5d
    # Whether the cap applies only to journeys that name it in their `policy`.
    opt_in: true
  weekly:
    max: 5
    # The limit for the unhappiest customers. `max` shrinks toward it as `emotion.valence` falls below 0.
    shrinks_to: 2
    per: 7d
    then: digest
    # The content of the digest, which reads `messages`.
    content: receipt
# The quiet hours, during which no messages are sent.
quiet_hours:
  # The time zone: `customer`, or a name such as Europe/London.
  zone: customer
  # The start time, such as "21:00".
  from: "21:00"
  # The end time, such as "08:00".
  to: "08:00"
  # Whether a message is deferred or skipped.
  then: defer
  # The maximum time that a message is deferred. Defaults to 3d.
  for: 1d
  # The purposes that are exempt.
  except: [service]
# The rules by which inactive customers expire. Expiry deletes the customer's data and keeps opt-outs.
retention:
  # A retention rule, by name.
  visitors:
    # The customers that the rule covers: those with only an anonymous id or a device id, or all.
    customers: anonymous
    # The minimum time since the customer's last event or message. At least 7d.
    inactive_for: 30d
    # A further condition, which can read `customer`.
    where: "!has(customer.traits.email)"
# How long the hourly counters of reports are kept, from 1d to 3653d. Defaults to 400d.
report_retention: 400d
# Open and click tracking of emails.
tracking:
  # The purpose that a customer must have granted to be tracked.
  consent: marketing
  # The purposes of the tracked emails. Defaults to all except `service`.
  purposes: [marketing]
  # The tracked journeys, by id or prefix pattern such as "promo/*". Defaults to all.
  journeys: ["promo/*"]
  # Whether a tracking pixel reports opens. Defaults to true.
  opens: true
  # Whether redirects report clicks. Defaults to true.
  clicks: true
  # The domains whose links are tracked, including their subdomains.
  domains: [shop.example]
  # URL prefixes of links that are never changed.
  except_links: ["https://shop.example/reset"]
  # The time after sending in which opens and clicks count as machine activity. Defaults to 10s.
  scanner_window: 10s
  # The UTM parameters for links. Values can contain `{journey}`, `{step}` and `{content}`.
  utm:
    # The value of `utm_source`.
    source: newsletter
    # The value of `utm_medium`.
    medium: email
    # The value of `utm_campaign`.
    campaign: "{journey}"
    # The value of `utm_content`.
    content: "{content}"
    # The value of `utm_term`.
    term: spring
# Whether suppression and the safety brake are on by default. Defaults to true.
safe_defaults: true
# Pauses a journey whose emails cause too many bounces or complaints. `false` turns it off.
safety_brake:
  # The highest tolerated bounce rate. Defaults to 5%.
  bounce_rate: 5%
  # The highest tolerated complaint rate. Defaults to 0.08% with safe defaults, otherwise to 0.3%.
  complaint_rate: 0.08%
  # The number of emails that a journey must have sent within the window. Defaults to 1000.
  min_messages: 1000
  # The period over which the rates are measured, from 1h to 7d. Defaults to 24h.
  window: 24h
  # The purposes of the covered journeys. Defaults to all except `service`.
  purposes: [marketing]
  # The covered journeys, by id or prefix pattern such as "promo/*". Defaults to all.
  journeys: ["promo/*"]
# Stores sent messages with their text, for the message log.
message_log:
  # How long a message is stored after its dispatch, from 1h to 365d. Defaults to 30d.
  keep_for: 30d
  # The purposes of the stored messages. Defaults to all except `service`.
  purposes: [marketing]
  # The journeys whose messages are stored, by id or prefix pattern such as "promo/*". Defaults to all.
  journeys: ["promo/*"]
# A control group that gets no messages from any journey or broadcast, to measure their total lift.
global_holdout:
  # The percentage of customers who are held out. Changing it draws new groups and restarts the results.
  share: 5%
  # The name of the measurement period. A new name draws new groups and restarts the results.
  period: 2026-q1
  # The purposes that held-out customers get no messages for. Defaults to all except `service`.
  purposes: [marketing]
  # The conversions by which the two groups are compared.
  goals:
    # The name of the goal in the report.
    - id: purchase
      # The event that counts as a conversion.
      event: order_completed
      # A condition on the event.
      where: event.properties.total > 0
      # The revenue of one conversion: a number, or an expression on the event.
      value: event.properties.total
# The currency of the amounts whose event has no property `currency`.
currency: EUR
# How long before an order a message can earn it. 0s turns a rule off.
attribution:
  # The window after a click. Defaults to 5d.
  click: 5d
  # The window after an open. Defaults to 5d.
  open: 5d
  # The window after a message was sent. Defaults to 1d.
  sent: 1d
  # The purposes whose messages earn nothing.
  except: [service]
# The orders and refunds for revenue reports, churn risk and lifetime value.
purchases:
  # The event that is a purchase.
  event: order_completed
  # The property with its value. A negative value is a refund.
  value: total
  # An event that is a refund. Its amount is in the same property.
  refund: order_refunded
  # The period without a purchase that counts as churn, from 1d to 1825d. Defaults to 90d.
  churn_after: 90d
  # The period of the expected purchases and their value, from 1d to 1825d. Defaults to 365d.
  horizon: 365d
# Decisions that a page or an app requests.
placements:
  # A placement, by its name.
  home/banner:
    # The purpose that the customer must have consented to. Defaults to `service`.
    purpose: service
    # The channel used for consent and caps. Defaults to `web`.
    channel: web
    # Tells customers why they see an offer. A text, or a text for each locale.
    public_reason:
      # The text for a locale. The first one is also the default.
      en: You have shopped with us before.
    # The reasons of individual arms, which replace `public_reason`.
    public_reasons:
      # An arm and its reason: a text, or a text for each locale.
      sale:
        # The text for a locale. The first one is also the default.
        en: You looked at similar products.
    # The arms to choose from. Reports compare the others with the first.
    arms: [sale, news]
    # The score of each arm, used without learning.
    score:
      # An expression or a number. Defaults to 0.
      sale: 1
    # The eligibility condition of each arm.
    when:
      # A condition. Defaults to all customers.
      news: customer.id != "test"
    # No arm is chosen if this condition is false.
    guard: emotion.valence > -0.5
    # Ranks by `score`, or learns from outcomes.
    learn: none
    # The features used for learning.
    features:
      # An expression that returns a number, true or false.
      orders: history.count("order_placed")
    # The share of choices that go to a random arm. Defaults to 5% with learning.
    explore: 5%
    # The attribution window for outcomes. Defaults to 1d.
    window: 1h
    # An event that counts as an outcome of 1.
    reward: order_placed
# Events that indicate a customer's emotions.
signals:
  # The name of the event.
  - event: csat
    # The strength, from -1 to 1. Defaults to 1.
    value: (event.properties.?score.orValue(3) - 3) / 2.0
    # The weight for each emotion, from -1 to 1.
    weights:
      # Positive or negative feeling.
      valence: 0.6
      # Trust.
      trust: 0.2
      # Perceived effort.
      effort: -0.1
      # Urgency.
      urgency: 0.1
# The struggle detectors. `true` and `false` turn a detector on and off.
detectors:
  # The same failure occurs repeatedly.
  repeated_failure:
    # The events to match, with an optional `*` at either end.
    events: ["*"]
    # The weight of the evidence, up to 1.
    weight: 0.5
    # The number of occurrences required.
    times: 2
    # The time window.
    within: 1h
  # The same `target` is clicked repeatedly.
  rage_clicks:
    # The events to match, with an optional `*` at either end.
    events: ["*"]
    # The weight of the evidence, up to 1.
    weight: 0.5
    # The number of occurrences required.
    times: 4
    # The time window.
    within: 3s
  # An event with `error`, `error_code` or a `status` of 500 or above.
  error_codes:
    # The events to match, with an optional `*` at either end.
    events: ["*"]
    # The weight of the evidence, up to 1.
    weight: 0.5
  # The same `topic` is raised on several channels.
  channel_hopping:
    # The events to match, with an optional `*` at either end.
    events: ["*"]
    # The weight of the evidence, up to 1.
    weight: 0.5
    # The number of occurrences required.
    times: 3
    # The time window.
    within: 3d
  # A `sentiment` below -0.5.
  negative_text:
    # The events to match, with an optional `*` at either end.
    events: ["*"]
    # The weight of the evidence, up to 1.
    weight: 0.5
  # An expected event does not follow another one in time.
  no_progress:
    # The event that starts the wait.
    from: order_placed
    # The event that must follow.
    to: order_shipped
    # The weight of the evidence, up to 1.
    weight: 0.5
    # The time window.
    within: 2d
  # Navigation back and forth between two pages. Off by default.
  back_and_forth:
    # The events to match, with an optional `*` at either end.
    events: ["*"]
    # The weight of the evidence, up to 1.
    weight: 0.5
    # The number of occurrences required.
    times: 2
    # The time window.
    within: 10m
  # More time on a page than 95% of customers. Off by default.
  long_dwell:
    # The events to match, with an optional `*` at either end.
    events: ["*"]
    # The weight of the evidence, up to 1.
    weight: 0.5
  # A payment or a checkout fails. By default, this starts a struggle.
  failed_payment:
    # The events to match, with an optional `*` at either end. `default` stands for the built-in names.
    events: [default]
    # The events that remove the evidence. `default` stands for the built-in names.
    success_events: [default]
    # The weight of the evidence, up to 1.
    weight: 0.8
    # Failures within this time count once.
    within: 1h
  # The customer contacts support after an error.
  error_then_support:
    # The events to match, with an optional `*` at either end. `default` stands for the built-in names.
    events: [default]
    # The events that are a support contact. `default` stands for the built-in names.
    support_events: [default]
    # The weight of the evidence, up to 1.
    weight: 0.4
    # The maximum time between the error and the contact.
    within: 1h
  # The customer leaves after an error.
  error_then_exit:
    # The events to match, with an optional `*` at either end. `default` stands for the built-in names.
    events: [default]
    # The events that do not count as activity. `default` stands for the built-in names.
    exit_events: [default]
    # The weight of the evidence, up to 1.
    weight: 0.3
    # The time without activity after which the customer has left.
    within: 30m
# Outcomes whose early signals journeyd learns. Conditions read the risk as `struggle.risk.<name>`.
bad_outcomes:
  # A bad outcome. Its name has lowercase letters, digits and `_`.
  cancelled:
    # The event that is the bad outcome.
    event: subscription_cancelled
    # The duration of a case.
    within: 7d
    # Events that are not signals, with an optional `*` at either end.
    ignore: ["cancel_*"]
  abandoned:
    # The event that opens a case. By default, any event of the customer opens one.
    after: checkout_started
    # The event whose absence is the bad outcome.
    without: order_placed
    within: 1h
# How a struggle in one journey affects other journeys.
contagion:
  # The journey in which the customer struggles.
  - struggle_in: shop/order
    # The minimum struggle score. Defaults to 0.7.
    above: 0.7
    # Journeys that are paused with their timers.
    suspend: ["promo/*"]
    # Journeys whose messages are deferred.
    slow: ["news/*"]
    # The maximum duration. Defaults to 3d.
    for: 3d
# Scores customers' texts with a worker or a connector instead of the built-in English word list.
sentiment:
  # The worker queue that scores the texts.
  scorer: sentiment
  # The events whose texts are scored. Defaults to all events.
  events: [chat_message]
# Customer intents, read as `intent.<name>`.
intents:
  # An intent. Its name has letters, digits and `_`.
  leave:
    # The events that are evidence of the intent.
    events:
      # The amount that this event adds to the score, from -1 to 1.
      cancel_page_viewed: 0.5
    # How fast the score decays. Defaults to 1d.
    half_life: 2d
# Groups in which only the running journey with the highest priority sends messages.
exclusive:
  # A group of journeys, by name.
  offers:
    # The group's journeys, by id or prefix pattern such as "promo/*".
    journeys: ["promo/*"]
    # Whether messages of the other journeys are deferred or skipped.
    then: defer
    # The maximum time that a message is deferred. Defaults to 3d.
    for: 5d
---
content: shop/receipt
# The workspace that it applies to. Defaults to all customers.
workspace: shop
variants: [{ channel: email, body: Thank you }]
---
policy: shop/house
# The workspace that it applies to. Defaults to all customers.
workspace: shop
caps: { shop_weekly: { max: 2, per: 7d } }
sentiment:
  # A connector of kind `openai` or `webhook` that scores the texts, instead of `scorer`.
  connector: llm
---
# The segment id: lowercase letters, digits and `_`, in parts separated by `/`.
segment: vip
# The workspace that it applies to. Defaults to all customers.
workspace: shop
# The name in the console.
title: Gold (over 1,000 a year)
# The title on the customer's privacy page. Without it, the page omits the segment.
public_title: Gold member
# The membership condition. Membership can also change through the passage of time.
when: history.sum("order_placed", "total", "365d") > 1000
---
# The traits that identify a customer, and the sources that can merge customers.
identity: house
# The workspace that it applies to. Defaults to all customers.
workspace: shop
# The traits used to find merge candidates, strongest first.
identifiers:
  # The name of the trait.
  - trait: email
    # The kind of identifier. Defaults to `code`.
    normalise: email
# Sources whose `identify`, `alias` and `login` events merge customers. Others only create candidates.
verified: [backend]
---
# Global variables that operators set with `journeyctl context set`, read as `context.<name>`.
context:
  # A global variable. Its name has letters, digits and `_`.
  call_centre_wait:
    # The type of the variable.
    type: text
    # The value until an operator sets one.
    default: short
---
# The map id: lowercase letters, digits and `_`, in parts separated by `/`.
map: purchases
# The workspace that it applies to. Defaults to all customers.
workspace: shop
# The file format.
format:
  # The column delimiter: `whitespace`, or one character such as ",".
  delimiter: ","
  # Whether the file has a header line.
  header: true
  # The decimal separator, if it cannot be detected.
  decimal: "."
  # The file encoding, such as windows-1252, if it cannot be detected.
  encoding: windows-1252
# The customer id: a column, or a text with column placeholders, such as "{customer}".
customer_id: &column
  # A column, by its number from 1 or its name in the header.
  column: customer
# The time of the event.
occurred_at:
  # A column, by its number from 1 or its name in the header.
  column: day
  # The time format, such as "%d.%m.%Y %H:%M". Common formats are detected.
  format: "%d.%m.%Y %H:%M"
  # The time zone for times that have none, such as Europe/London. Defaults to UTC.
  zone: Europe/Berlin
# The event name: a column, or a text with optional column placeholders, such as "{kind}_made".
name: *column
# The event id: "{row}", or a column that is unique per row.
id: *column
# The event source: a column, or a text with optional column placeholders.
channel: *column
# The event's properties.
properties:
  # A column, or a text with column placeholders, such as "{kind} of {customer}".
  paid_at:
    # A column, by its number from 1 or its name in the header.
    column: paid
    # The type of the property. Defaults to `text`.
    type: time
    # The time format, such as "%d.%m.%Y %H:%M". Common formats are detected.
    format: "%d.%m.%Y %H:%M"
    # The time zone for times that have none, such as Europe/London. Defaults to UTC.
    zone: Europe/Berlin
  note: "{kind} of {customer}"
---
map: visits
format: { delimiter: whitespace, header: true }
customer_id: "{customer}"
occurred_at: { column: 1 }
name: visited
id: "{row}"
channel: shop

---
journey: shop/birthday
entry:
  # Enrolls each customer once a year, on the day and month of the date in this trait.
  - anniversary: birthday
    # The time of day in the customer's time zone. Defaults to 09:00.
    at: "09:00"
    # Enrolls this many days before the anniversary. Defaults to 0.
    days_before: 7
    where: customer.lifecycle == "loyal"
steps:
  rest:
    delay: 1d
---
journey: shop/gift
entry:
  - api: enroll
key: input.order_id
steps:
  rest:
    delay: 1d
---
content: welcome
# Tones that compete with the plain variant. Each customer mostly gets the tone that they open and click the most.
learn_tones: [calm]
variants:
  - channel: push
    body: Welcome
  - channel: push
    # For customers whose `tone` trait has this value. `calm` also applies to customers who struggle.
    tone: calm
    # For customers in this `lifecycle` stage.
    stage: new
    body: Take your time
---
# A customer journey map: the experience that you intend for a persona, compared with live journeys.
touchpoint_map: gifts
# The workspace that it belongs to. It can link to that workspace's journeys and segments.
workspace: shop
# The display name.
title: Receiving a gift
# The kind of customer that the map describes.
persona:
  # The name of the persona.
  name: Loyal Lena
  # One line about the persona.
  description: Orders every month.
  # The segment that defines the persona.
  segment: vip
# The stages, in order.
stages:
  # The name of the stage.
  - title: Delivery
    # What the persona wants to achieve in this stage.
    goal: Get the parcel in time
    # The interactions in this stage, in order.
    touchpoints:
      # The name of the touchpoint.
      - title: Waits for the parcel
        # Where the interaction happens, as free text.
        channel: Post
        # What the persona thinks.
        thought: What will it be?
        # The emotion that you expect.
        expect: positive
        # The journey steps that measure the touchpoint. Without a link, it has no numbers.
        link:
          # The journey.
          journey: shop/gift
          # Its steps. Include the step at which customers wait, because emotion is measured there.
          steps: [rest]
---
# Maps the requests of an inbound webhook to events. The node's configuration has the secret.
inbound_webhook: billing
# Restricts the document to the endpoints of one workspace.
workspace: shop
# The rules. Each rule that matches a request produces one event. Expressions can read `headers`, `body` and `now`.
events:
  # A condition on the request. Without it, the rule matches every request.
  - where: body.type == 'account.linked'
    # An expression for the event name. A literal name needs a second pair of quotes, as in "'invoice_paid'".
    name: "'identify'"
    # An expression for the customer id.
    customer_id: body.user
    # An expression for an anonymous id, instead of `customer_id`. `identify`, `alias` and `login` can have both.
    anonymous_id: body.account
    # An expression for the event id. It must have the same value when the sender retries the request.
    id: headers['webhook-id']
    # An expression for the time of the event, such as timestamp(body.created). Defaults to the time of arrival.
    occurred_at: timestamp(body.created)
    # The event's properties.
    properties:
      # An expression, a number, true, false or null.
      plan: body.plan
# Example requests with the events that they must produce. `journeyctl journey test` runs them.
tests:
  # The name of the test.
  - name: a linked account is identified
    # The time at which the request arrives. Defaults to 2026-01-05T09:00:00Z.
    received_at: 2026-01-05T09:00:00Z
    # The request's headers.
    headers:
      # The value of a header.
      webhook-id: msg_1
    # The request's JSON body.
    body: { type: account.linked, user: ann, account: a1, created: 1767225600, plan: gold }
    # The expected events, in order. An empty list expects that no rule matches.
    expect:
      # The expected event name.
      - name: identify
        # The expected customer id. An anonymous id has the prefix `anonymous:`.
        customer_id: ann
        # The expected event id.
        id: msg_1
        # The expected time of the event.
        occurred_at: 2026-01-01T00:00:00Z
        # Expected properties. Properties that are not listed are not compared.
        properties: { plan: gold }
---
# The form id, which is the last part of its URL.
form: newsletter
# The workspace of the subscribers. Defaults to `default`.
workspace: blog
# The heading.
title: Join our newsletter
# The statement that the subscriber agrees to. It is stored with the consent.
consent_text: I agree to receive the newsletter, and can unsubscribe at any time.
# The label of the button.
button: Join
# The text after a submission.
success: Please check your inbox.
# The inputs besides the email address.
fields:
  # The trait that the input sets, unless the customer already has it.
  - trait: first_name
    # The label of the input.
    label: First name
    # Whether the input must be filled in. Defaults to false.
    required: true
# The subscription topics. With more than one, each has a checkbox.
topics:
  # The purpose that the subscriber opts in to.
  - purpose: marketing
    # The name of the topic on this form. Defaults to the purpose's label.
    label: Newsletter
# The content of the confirmation email, which must contain `confirm_url`.
confirmation: confirm_newsletter
# Whether a new address must be confirmed. Defaults to true. A known address always must.
double_opt_in: true
# Whether the browser must solve a proof of work, which needs JavaScript. Defaults to true.
proof_of_work: true
---
content: confirm_newsletter
variants: [ { channel: email, subject: Please confirm, body: "{{ confirm_url }}" } ]
