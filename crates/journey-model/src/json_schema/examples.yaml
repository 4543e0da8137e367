# Every field of every document with a value, and above it a line for people: editors show it.
# Where a field takes values of several kinds, or depends on others, each way has an example.

---
# The id of the journey: small letters, digits and `_`, in parts divided by `/`.
journey: shop/order
# The workspace whose customers it is for; everybody unless set.
workspace: shop
# What people call it.
title: Orders
# The title on the customer's privacy page. Without it, the page omits the journey.
public_title: Your order
# The team that looks after it.
owner: shop
# The zone of customers who have none of their own, such as Europe/London.
zone: Europe/London
# Who enters: the first rule that matches counts.
entry:
  # Enters a customer in the turn of an event with this name.
  - event: order_placed
    # Enters only where this condition holds.
    where: event.properties.total > 100
    # Enters only if the event did not happen longer ago, such as 1d.
    max_age: 1d
  # Enters whom `journeyctl journey enroll` or the API names.
  - api: enroll
# What tells apart the instances of one customer, such as an order's id. Without it there is one.
key: "has(input.order_id) ? input.order_id : event.properties.order_id"
# What happens when somebody enters again.
reentry:
  # Whether a key enters again: always, never, or by itself while the customer meets `qualify`.
  again: always
  # How many instances of one key may run at once; 1 unless set.
  concurrent: 1
  # How long after an entry the next one of that key is refused, such as 7d.
  min_gap: 1h
  # Where all places are taken: ignore the entry, restart the oldest instance, or queue the entry.
  on_conflict: queue
# What becomes of those inside earlier versions, by `journeyctl journey plan` or `migrate`.
migrate:
  # Who moves: those on all earlier versions, or on the previous one alone; all unless set.
  from: previous
  # By the step that they are at: the step to go on at, or keep, restart or exit.
  map:
    # Where those go who are at this step.
    thanks: receipt
  # When waits end: keep their end, recompute it from when they began, or restart them now.
  timers: keep
  # For those at a step that this version lacks: keep them on theirs, restart or exit.
  unknown: exit
# What counts as success, once for each instance.
goals:
  # The id of the goal: the outcome of instances that it ends.
  - id: paid
    # The event that reaches it.
    event: paid
    # Counts only where this condition holds.
    where: event.properties.total > 0
    # Whether the event must carry the key of the instance, or where it carries it.
    match_key: true
    # Counts until that time after the entry, also when the instance has ended before.
    within: 14d
    # What it is worth.
    value: 3.5
    # Whether it ends the instance.
    exit: true
# What ends an instance, at whatever step it is.
exit:
  # The event that ends it.
  - event: cancelled
    # Ends it only where this condition holds.
    where: event.channel != "test"
    # Whether the event must carry the key of the instance, or where it carries it.
    match_key: event.properties.cancelled_order
    # What the outcome says after `exited:`; the name of the event unless set.
    reason: cancelled
  # A condition on the customer that ends it as soon as it holds.
  - when: customer.lifecycle == "closed"
# What the journey asks for itself, beside the policies that hold for all.
policy:
  # The consent purpose of its messages. Defaults to the `default_purpose` of a policy, else `service`.
  purpose: marketing
  # Which journey speaks first, from 0 to 100; 50 unless set.
  priority: 70
  # The caps with `opt_in` that cover it.
  caps: [gentle]
  # When it sends nothing, beside the quiet hours of the policies.
  quiet_hours: &quiet_hours
    # On whose clock: `customer`, or a zone such as Europe/London.
    zone: customer
    # The time at which they begin, such as "21:00".
    from: "21:00"
    # The time at which they end, such as "08:00".
    to: "08:00"
    # Whether a message waits until it may go out, or is refused.
    then: defer
    # How long a message waits at most; 3d unless set.
    for: 1d
    # Purposes for which they do not hold.
    except: [service]
  # The share of customers who are kept out, to see what the journey does for the others.
  holdout: 5%
  # While the customer struggles, and not here: go on, let messages wait, or pause with the timers.
  when_struggling_elsewhere: slow
# The step at which everybody begins; the first one listed unless set.
start: choose
# What each customer goes through, step by step.
steps:
  # A step: it does one thing, then `next` follows.
  choose:
    # Leads to the first arm that holds.
    split:
      # Takes this arm where the condition holds.
      - when: entry.properties.total > 1000
        # Where the arm leads.
        next: score
      # Where to go when no other arm holds.
      - else: receipt
  receipt:
    # A line for people.
    title: Say thanks
    # The title on the customer's privacy page. Without it, the page omits the step.
    public_title: Order confirmation
    # Skips the step where this condition does not hold.
    only_if: customer.traits.?vip.orValue(false)
    # Sends a message.
    message:
      # The content to send.
      content: receipt
      # Where to send it: the first channel on which it can go out.
      channels: [email]
      # When the step is done: with the grant, or when the message has been sent or delivered.
      await: delivered
      # Whether it goes out even if an exit or a goal ends the instance before.
      keep: true
      # Takes the channel and the hour at which the customer responds most.
      placement: best
    # Where a message that may not go out leads; `next` unless set.
    refused: visit
    # Where a failure leads.
    on_error: visit
    # Leaves the step where the instance still rests there.
    timeout:
      # After how long, such as 2h.
      after: 2d
      # Where it leads then.
      next: visit
    # The step that follows; `end` unless set.
    next: score
  score:
    # Lets a program do something; what it answers is `vars.<step>`.
    call:
      # The queue from which a worker takes it.
      worker: risk
      # What it is given.
      input:
        # An expression, or a value as it is.
        total: entry.properties.total
    next: tell
  tell:
    call:
      # The connector of the node that carries it.
      webhook: crm
    next: visit
  visit:
    # Lets a person do something; what they answer is `vars.<step>`.
    task:
      # The queue from which people take it.
      queue: care
      # After how long it is overdue, such as 4h.
      sla: 4h
      # The queue to which it moves when it is overdue.
      escalate: managers
      # What they are given.
      input:
        # An expression, or a value as it is.
        why: "'no answer'"
    next: rest
  rest:
    # Rests for a time, such as 2d, or until one.
    delay: 2d
    next: rest_for
  rest_for:
    delay:
      # How long to rest, such as 2d.
      for: 2d
      # Moves the end of the rest to the first time inside this window.
      window: &window
        # On whose clock: `customer`, or a zone such as Europe/London.
        zone: customer
        # The weekdays on which it is open, such as [mon-fri, sun].
        days: [mon-fri, sun]
        # The hours at which it is open, such as "09:00-18:00".
        hours: "09:00-18:00"
    next: rest_until
  rest_until:
    delay:
      # An expression for the time until which to rest.
      until: timestamp(entry.properties.departs_at)
      # How much later than that, or earlier, such as -1d.
      offset: -1d
    next: rest_until_local
  rest_until_local:
    delay:
      # The time of day until which to rest, such as "09:00".
      until_local: "09:00"
      # The weekdays that count, such as [sat-sun].
      days: [sat-sun]
      # On whose clock: `customer`, or a zone such as Europe/London.
      zone: Europe/London
    next: wait
  wait:
    # Rests until the first branch holds.
    wait_until:
      # Waits for an event with this name.
      - event: paid
        # Only where this condition holds.
        where: event.properties.total > 0
        # Whether the event must carry the key of the instance, or where it carries it.
        match_key: true
        # Since when the event counts: since the wait began, or since the entry.
        since: entry
        # Where the branch leads; `next` of the step unless set.
        next: greet
      # Waits until this condition on the customer holds.
      - when: customer.lifecycle == "active"
        # Whether it must turn from false to true while the instance waits.
        rising: true
      # Waits that long, such as 3d.
      - after: 3d
        # Moves the end of the wait to the first time inside this window.
        window: *window
      # Waits until the time that this expression gives.
      - at: timestamp(entry.properties.departs_at)
    next: greet
  greet:
    # Sends customers different ways by chance, each the same way every time.
    experiment:
      # The ways to compare, by name.
      arms:
        # One of the ways.
        short:
          # Its share of customers, in proportion to the other weights.
          weight: 50
          # Where it leads; `next` of the step unless set.
          next: note
      # The arm that the others are held against.
      control:
        # Its share of customers, in proportion to the other weights.
        weight: 50
        # Where it leads; `next` of the step unless set.
        next: end
      # What the draw depends on beside the customer: experiments with one salt draw alike.
      salt: spring
  note:
    # Writes traits, variables, interests and the lifecycle stage; null removes.
    update:
      # What to write to `traits.<name>`, `vars.<name>`, `interests.<name>` or `lifecycle`: an expression or a value.
      traits.orders: 1
    next: raise
  raise:
    # Raises an event of the customer in the same turn.
    emit:
      # The name of the event.
      event: order_followed
      # What it carries.
      properties:
        # An expression, or a value as it is.
        orders: customer.traits.orders
      # The id of the customer whose event it is; this one unless set.
      to: '"household-" + customer.id'
    next: both
  both:
    # Goes several ways at once; each ends with `next: join`.
    parallel:
      # The first step of each.
      branches: [best, begin]
      # Goes on when all have ended, or the first.
      join: all
  best:
    # Goes into the arm that is best for the customer.
    decide:
      # The name under which it learns.
      placement: after_order
      # Where to go when nothing is chosen; `next` unless set.
      else: join
      # What there is to choose from; reports hold the others against the first.
      arms: [question, nudge]
      # What each arm is worth where nothing is learned.
      score:
        # An expression, or a number; 0 unless set.
        question: 1
      # To whom each arm may be offered.
      when:
        # A condition; everybody unless set.
        nudge: customer.id != "test"
      # Nothing is chosen where this condition does not hold.
      guard: emotion.valence > -0.5
      # Ranks by `score`, or learns from outcomes.
      learn: none
      # What learning goes by.
      features:
        # An expression that gives a number, true or false.
        orders: history.count("order_placed")
      # The share that goes to any arm by chance; 5% of a learner's unless set.
      explore: 5%
      # How long an outcome counts; 1d unless set.
      window: 1h
      # An event that counts as an outcome of 1.
      reward: order_placed
  question:
    # Asks for one missing trait, which `vars.<step>` names, and for none twice.
    ask:
      # The most wanted first.
      traits: [first_name]
      # What is said.
      content: receipt
      # Where.
      channels: [email]
      # How many questions a customer gets; one a week unless set.
      budget:
        # So many.
        max: 1
        # Within this time.
        per: 7d
  nudge:
    # Raises an event that only the running instances of one journey hear.
    signal_journey:
      # Which.
      journey: shop/lapsed
      # The name of the event.
      event: came_back
      # What it carries.
      properties:
        # An expression, or a value as it is.
        orders: 1
  begin:
    # Lets the customer enter a journey that has an entry `api: enroll`.
    start_journey:
      # Which.
      journey: shop/gift
      # Its key; what its own `key` makes of the input unless set.
      key: instance.key
      # Its `input`.
      input:
        # An expression, or a value as it is.
        order_id: instance.key
    next: begun
  begun:
    # Waits until a journey has ended.
    await_journey:
      # Which.
      journey: shop/gift
      # How; completed or by a goal unless set.
      outcomes: [completed]
# What `prediction` goes by.
predict:
  # How far it looks ahead; 7d unless set.
  within: 7d
  # What it knows of a customer beside the step.
  features:
    # An expression that gives a number, true or false.
    effort: emotion.effort
# What should happen to one customer: `journeyctl journey test` tries it.
tests:
  # What the test shows.
  - name: the long way
    # Who the customer is.
    customer:
      # The traits at the beginning.
      traits:
        vip: true
      # Whether the customer is held out.
      held_out: false
      # The arm to take of each experiment.
      arms:
        # The name of an arm.
        greet: short
    # When the test begins; on a Monday in January unless set.
    start: 2026-03-28T09:00:00Z
    # What happens, in whatever order it is told.
    given:
      # How long after the beginning, such as 1d.
      - at: 0s
        # An event with this name comes in.
        event: order_placed
        # What the event carries.
        properties:
          order_id: a1
      - at: 1h
        # A call or a task is answered.
        outcome:
          # The step that waits for it.
          step: score
          # The answer.
          result: 7
      - at: 2h
        outcome:
          step: visit
          # The reason why there is no answer.
          failed: no answer
      - at: 3h
        # The customer enters by `api: enroll` with this input.
        enroll:
          order_id: a1
    # How long the test goes on; until the last thing given unless set.
    until: 30d
    # What should have come of it.
    expect:
      # The state of the newest instance; `none` where nobody entered.
      state: active
      # How it ended, such as `completed`.
      outcome: paid
      # The step at which it is.
      step: visit
      # How many instances there were.
      entered: 1
      # The goals that were reached, all of them, in order.
      goals: [paid]
      # The contents that were sent, all of them, in order.
      sent:
        - receipt
        # The content that was sent.
        - content: receipt
          # The channel on which it went out.
          channel: email
          # The locale in which it was written.
          locale: de
          # What its subject says.
          subject: Thank you
          # What its preheader says.
          preheader: We have your order
          # What its title says.
          title: Thank you
          # What its body says.
          body: We have your order
          # What its HTML says.
          html: <p>We have your order</p>
          # Where its image lies.
          image: https://shop.example/thanks.png
          # Where its link leads.
          link: https://shop.example/orders
          # Who sends it.
          sender: shop@shop.example
      # The events that were raised, all of them, in order.
      emitted: [order_followed]
      # Traits as they should be; null: not there.
      traits:
        orders: 1
      # Variables of the instance as they should be; null: not there.
      vars:
        score: 7
---
journey: shop/lapsed
workspace: shop
entry:
  # Enters whoever comes to meet this condition on the customer, also by time alone.
  - qualify: history.absent("order_placed", "30d")
  # Asks everybody at these times: minute, hour, day, month and weekday, or a local date and time.
  - schedule: 0 9 * * mon
    # On whose clock, such as Europe/London; that of the journey unless set.
    zone: Europe/London
    # Enters only whom this condition holds for then.
    where: customer.lifecycle == "loyal"
  # Enters whoever has completed this journey.
  - journey: shop/order
    # Which ends count: ids of goals, `completed`, `exited` or `exited:<reason>`.
    outcomes: [paid]
steps:
  end_it:
    delay: 1d
---
# The id of the content: small letters, digits and `_`, in parts divided by `/`.
content: receipt
# Traits that travel with the message beside its text.
traits: [first_name]
# What is said, for each channel and locale.
variants:
  # The channel it is for, such as `email`, `sms` or `push`.
  - channel: email
    # Whom it is for, such as `de` or `de-CH`; those whom no other variant fits unless set.
    locale: de
    # The subject, a template.
    subject: Danke
    # What mail programs show beside the subject, a template.
    preheader: Ihre Bestellung ist da
    # The title, a template.
    title: Danke
    # The text, a template.
    body: Ihre Bestellung ist da
    # The text in HTML, a template.
    html: <p>Ihre Bestellung ist da</p>
    # The address of an image, a template.
    image: https://shop.example/thanks.png
    # The address to which it leads, a template.
    link: https://shop.example/orders
    # Who sends it, a template.
    sender: shop@shop.example
  - channel: email
    body: We have your order
---
# The id of the schema: small letters, digits and `_`, in parts divided by `/`.
schema: shop
# The workspace whose customers it is for; everybody unless set.
workspace: shop
# The events that are declared, by name.
events:
  # What the event may carry.
  order_placed:
    # The type of the property.
    total: double
    order_id: text
    departs_at: time
# The traits that are declared; where there are any, others are refused.
traits:
  # The type of the trait.
  first_name: text
  vip: bool
  orders: int
---
# The id of the policy: small letters, digits and `_`, in parts divided by `/`.
policy: house
# What customers agree to or refuse.
purposes:
  # A purpose, by the name that consent tools have for it.
  marketing:
    # What holds while the customer has not answered.
    default: denied
    # The channels on which customers choose one by one.
    channels: [email, push]
# The purpose of journeys that name none, including published ones. Defaults to `service`.
default_purpose: marketing
# How customers are reached.
channels:
  # A channel.
  email:
    # An expression for the customer's address; who has none is reached on the next channel.
    address: customer.traits.email
    # How many messages go out there at most, over the whole cluster: by second, minute or hour.
    rate: 500/s
    # After which events an address is not used again.
    suppress_on: [bounced, complained]
# How many messages customers get at most.
caps:
  # A cap, by a name of its own.
  gentle:
    # How many messages there may be.
    max: 3
    # A rolling window such as 7d, or calendar_day, calendar_week or calendar_month in the customer's time zone.
    per: 7d
    # The purposes that count; all unless set.
    purposes: [marketing]
    # The channels that count; all unless set.
    channels: [email]
    # The journeys that count, by id or by how ids begin, such as "promo/*"; all unless set.
    journeys: ["promo/*"]
    # What is counted by itself: each customer, or each purpose, journey or channel of one.
    scope: customer
    # Whether a message too many waits until it may go out, is refused, or waits for others in a digest.
    then: defer
    # How long a message waits at most; 3d unless set.
    for: 5d
    # Whether it covers only journeys that name it in their `policy`.
    opt_in: true
  weekly:
    max: 5
    # What is left of `max` for the unhappiest; it shrinks with `emotion.valence` below 0.
    shrinks_to: 2
    per: 7d
    then: digest
    # What a digest says: it reads `messages`.
    content: receipt
# When nothing goes out.
quiet_hours:
  # On whose clock: `customer`, or a zone such as Europe/London.
  zone: customer
  # The time at which they begin, such as "21:00".
  from: "21:00"
  # The time at which they end, such as "08:00".
  to: "08:00"
  # Whether a message waits until it may go out, or is refused.
  then: defer
  # How long a message waits at most; 3d unless set.
  for: 1d
  # Purposes for which they do not hold.
  except: [service]
# Choices that a page or an app asks for.
placements:
  # A placement, by its name.
  home/banner:
    # What the customer has to have agreed to; `service` unless set.
    purpose: service
    # For consent and caps; `web` unless set.
    channel: web
    # What there is to choose from; reports hold the others against the first.
    arms: [sale, news]
    # What each arm is worth where nothing is learned.
    score:
      # An expression, or a number; 0 unless set.
      sale: 1
    # To whom each arm may be offered.
    when:
      # A condition; everybody unless set.
      news: customer.id != "test"
    # Nothing is chosen where this condition does not hold.
    guard: emotion.valence > -0.5
    # Ranks by `score`, or learns from outcomes.
    learn: none
    # What learning goes by.
    features:
      # An expression that gives a number, true or false.
      orders: history.count("order_placed")
    # The share that goes to any arm by chance; 5% of a learner's unless set.
    explore: 5%
    # How long an outcome counts; 1d unless set.
    window: 1h
    # An event that counts as an outcome of 1.
    reward: order_placed
# Events that say how somebody feels.
signals:
  # The name of the event.
  - event: csat
    # How strongly, from -1 to 1; 1 unless set.
    value: (event.properties.?score.orValue(3) - 3) / 2.0
    # What that adds to each emotion, from -1 to 1.
    weights:
      # Good or bad.
      valence: 0.6
      # Trust.
      trust: 0.2
      # How hard things are.
      effort: -0.1
      # Hurry.
      urgency: 0.1
# How struggle is told; `true` and `false` switch one on and off.
detectors:
  # The same failure again.
  repeated_failure:
    # The events that it looks at, with `*` at either end.
    events: ["*"]
    # Of its evidence, up to 1.
    weight: 0.5
    # How many it takes.
    times: 2
    # Within which time.
    within: 1h
  # The same `target` clicked again and again.
  rage_clicks:
    # The events that it looks at, with `*` at either end.
    events: ["*"]
    # Of its evidence, up to 1.
    weight: 0.5
    # How many it takes.
    times: 4
    # Within which time.
    within: 3s
  # An event with `error`, `error_code` or a `status` from 500 on.
  error_codes:
    # The events that it looks at, with `*` at either end.
    events: ["*"]
    # Of its evidence, up to 1.
    weight: 0.5
  # The same `topic` on one channel after another.
  channel_hopping:
    # The events that it looks at, with `*` at either end.
    events: ["*"]
    # Of its evidence, up to 1.
    weight: 0.5
    # How many it takes.
    times: 3
    # Within which time.
    within: 3d
  # A `sentiment` below -0.5.
  negative_text:
    # The events that it looks at, with `*` at either end.
    events: ["*"]
    # Of its evidence, up to 1.
    weight: 0.5
  # An event that does not follow another one in time.
  no_progress:
    # The event that begins the wait.
    from: order_placed
    # The one that has to come.
    to: order_shipped
    # Of its evidence, up to 1.
    weight: 0.5
    # Within which time.
    within: 2d
  # To and fro between two pages; off unless set.
  back_and_forth:
    # The events that it looks at, with `*` at either end.
    events: ["*"]
    # Of its evidence, up to 1.
    weight: 0.5
    # How many it takes.
    times: 2
    # Within which time.
    within: 10m
  # Longer on a page than 95 of 100 customers; off unless set.
  long_dwell:
    # The events that it looks at, with `*` at either end.
    events: ["*"]
    # Of its evidence, up to 1.
    weight: 0.5
# What a struggle in one journey does to others.
contagion:
  # The journey of the struggle.
  - struggle_in: shop/order
    # From which score on; 0.7 unless set.
    above: 0.7
    # Journeys that are paused with their timers.
    suspend: ["promo/*"]
    # Journeys whose messages wait.
    slow: ["news/*"]
    # For how long at most; 3d unless set.
    for: 3d
# What customers may be about to do, read as `intent.<name>`.
intents:
  # An intent, by a name of letters, digits and `_`.
  leave:
    # Its evidence.
    events:
      # What this event adds to the score, from -1 to 1.
      cancel_page_viewed: 0.5
    # How fast the score fades; 1d unless set.
    half_life: 2d
# Journeys of which only the most important speaks while it runs.
exclusive:
  # A group of journeys, by a name of its own.
  offers:
    # Its journeys, by id or by how ids begin, such as "promo/*".
    journeys: ["promo/*"]
    # Whether a message of the others waits until it may go out, or is refused.
    then: defer
    # How long a message waits at most; 3d unless set.
    for: 5d
---
content: shop/receipt
# The workspace whose customers it is for; everybody unless set.
workspace: shop
variants: [{ channel: email, body: Thank you }]
---
policy: shop/house
# The workspace whose customers it is for; everybody unless set.
workspace: shop
caps: { shop_weekly: { max: 2, per: 7d } }
---
# The id of the segment: small letters, digits and `_`, in parts divided by `/`.
segment: vip
# The workspace whose customers it is for; everybody unless set.
workspace: shop
# The title on the customer's privacy page. Without it, the page omits the segment.
public_title: Gold member
# Who meets this condition is in it, also by time alone.
when: history.sum("order_placed", "total", "365d") > 1000
---
# What identifies a person, and who may say that two identifiers are one.
identity: house
# The workspace whose customers it is for; everybody unless set.
workspace: shop
# Traits by which candidates for a merge are found, the strongest first.
identifiers:
  # The name of the trait.
  - trait: email
    # What it holds; `code` unless set.
    normalise: email
# Sources whose `identify`, `alias` and `login` merge; those of others only make candidates.
verified: [backend]
---
# Facts of the world that operators set with `journeyctl context set`, read as `context.<name>`.
context:
  # A fact, by a name of letters, digits and `_`.
  call_centre_wait:
    # Its type.
    type: text
    # What holds while nobody says otherwise.
    default: short
---
# The id of the map: small letters, digits and `_`, in parts divided by `/`.
map: purchases
# The workspace whose customers it is for; everybody unless set.
workspace: shop
# How the file is written.
format:
  # What stands between columns: `whitespace`, or one character such as ",".
  delimiter: ","
  # Whether a line names the columns.
  header: true
  # What stands before decimals, where the file does not show it.
  decimal: "."
  # How the file is encoded, such as windows-1252, where it does not show it.
  encoding: windows-1252
# Whose event it is: a column, or a text with columns in it, such as "{customer}".
customer_id: &column
  # A column, by its number from 1 or its name in the header.
  column: customer
# When it happened.
occurred_at:
  # A column, by its number from 1 or its name in the header.
  column: day
  # How it is written, such as "%d.%m.%Y %H:%M", unless it is a usual form.
  format: "%d.%m.%Y %H:%M"
  # The zone of times that name none, such as Europe/London; UTC unless set.
  zone: Europe/Berlin
# The name of the event: a text, with columns in it if you like, such as "{kind}_made", or a column.
name: *column
# What tells the rows apart: "{row}", or a column that differs from row to row.
id: *column
# Where the event comes from: a text, with columns in it if you like, or a column.
channel: *column
# What the event carries.
properties:
  # A column, or a text with columns in it, such as "{kind} of {customer}".
  paid_at:
    # A column, by its number from 1 or its name in the header.
    column: paid
    # The type of the property; `text` unless set.
    type: time
    # How a time is written, such as "%d.%m.%Y %H:%M", unless it is a usual form.
    format: "%d.%m.%Y %H:%M"
    # The zone of times that name none, such as Europe/London; UTC unless set.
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
journey: shop/gift
entry:
  - api: enroll
key: input.order_id
steps:
  rest:
    delay: 1d
---
content: welcome
variants:
  - channel: push
    body: Welcome
  - channel: push
    # For customers whose trait `tone` is this; `calm` also for those who struggle.
    tone: calm
    # For customers whose `lifecycle` is this.
    stage: new
    body: Take your time
