# yaml-language-server: $schema=../journeys/journeyd.schema.json
# Onboards a new employee: tasks for the manager and IT, a secure link, and a pulse survey.
journey: staff/onboarding
title: Onboard a new employee
public_title: Your onboarding
workspace: staff
participants: employees
owner: people
entry: [{ event: hired, where: has(event.properties.starts_on) && has(event.properties.manager) }]
goals: [{ id: settled_in, event: probation_passed, within: 200d }]
exit: [{ event: offer_withdrawn, reason: withdrawn }, { event: left_company, reason: left }]
policy: { purpose: service, confirms: pulse_surveys }
steps:
  # The HR system issues a sign-in link for this employee.
  portal: { call: { worker: hr_portal }, on_error: invite_by_hand, next: welcome }
  invite_by_hand: { task: { queue: people, sla: 1d }, next: prepare }
  welcome: { message: { content: staff/welcome, channels: [email] }, next: prepare }
  prepare: { parallel: { branches: [equipment, first_week] }, next: first_day }
  equipment:
    public_title: IT prepares your laptop and accounts
    task: { queue: it, sla: 3d, escalate: it_leads, input: { starts_on: entry.properties.starts_on } }
    next: join
  first_week:
    public_title: Your manager plans your first week
    task: { queue: managers, sla: 5d, escalate: people, input: { manager: entry.properties.manager } }
    next: join
  first_day:
    public_title: Your first day
    delay: { until: timestamp(entry.properties.starts_on) }
    next: first_month
  first_month: { delay: 30d, next: invite }
  invite: { start_journey: { journey: staff/pulse } }
tests:
  - name: the manager and IT work at the same time
    start: 2026-01-05T09:00:00Z
    given:
      - { at: 0s, event: hired, properties: { starts_on: "2026-01-19T09:00:00Z", manager: kim } }
      - { at: 1m, outcome: { step: portal, result: { url: "https://hr.example.com/s/4f1c" } } }
      - { at: 1d, outcome: { step: first_week, result: {} } }
    expect: { state: active, step: equipment, sent: [staff/welcome] }
  - name: the first day waits for both tasks
    start: 2026-01-05T09:00:00Z
    given:
      - { at: 0s, event: hired, properties: { starts_on: "2026-01-19T09:00:00Z", manager: kim } }
      - { at: 1m, outcome: { step: portal, result: { url: "https://hr.example.com/s/4f1c" } } }
      - { at: 1d, outcome: { step: first_week, result: {} } }
      - { at: 4d, outcome: { step: equipment, result: {} } }
    expect: { state: active, step: first_day }
  - name: a person sends the invitation if the HR system fails
    given:
      - { at: 0s, event: hired, properties: { starts_on: "2026-01-19T09:00:00Z", manager: kim } }
      - { at: 1m, outcome: { step: portal, failed: unavailable } }
    expect: { state: active, step: invite_by_hand, sent: [] }
  - name: a withdrawn offer ends the onboarding
    given:
      - { at: 0s, event: hired, properties: { starts_on: "2026-01-19T09:00:00Z", manager: kim } }
      - { at: 1m, outcome: { step: portal, result: { url: "https://hr.example.com/s/4f1c" } } }
      - { at: 2d, event: offer_withdrawn }
    expect: { state: exited }
---
# yaml-language-server: $schema=../journeys/journeyd.schema.json
# Asks an employee who has agreed to surveys how the work is going. A low score goes to the people team.
journey: staff/pulse
title: Pulse survey
workspace: staff
participants: employees
owner: people
entry: [{ api: enroll }]
exit: [{ event: left_company, reason: left }]
policy: { purpose: pulse_surveys }
steps:
  ask: { message: { content: staff/pulse, channels: [email] }, refused: end, next: answer }
  answer:
    wait_until:
      - { event: csat, where: event.properties.score <= 2, next: talk }
      - { event: csat, next: end }
      - { after: 7d, next: end }
  talk: { task: { queue: people, sla: 2d } }
tests:
  - name: a low score goes to the people team
    given:
      - { at: 0s, event: consent, properties: { purpose: pulse_surveys, granted: true } }
      - { at: 1m, enroll: {} }
      - { at: 1d, event: csat, properties: { score: 2 } }
    expect: { state: active, step: talk, sent: [staff/pulse] }
  - name: a good score ends the survey
    given:
      - { at: 0s, event: consent, properties: { purpose: pulse_surveys, granted: true } }
      - { at: 1m, enroll: {} }
      - { at: 1d, event: csat, properties: { score: 5 } }
    expect: { state: completed, sent: [staff/pulse] }
  - name: nobody is asked without consent
    given: [{ at: 0s, enroll: {} }]
    expect: { state: completed, sent: [] }
---
# yaml-language-server: $schema=../journeys/journeyd.schema.json
policy: staff/rules
workspace: staff
purposes:
  pulse_surveys: { default: denied, channels: [email] }
# Turns on emotion tracking, so that survey answers appear in the emotional curve.
detectors: {}
---
# yaml-language-server: $schema=../journeys/journeyd.schema.json
content: staff/welcome
workspace: staff
variants:
  - channel: email
    subject: Welcome to the team
    markdown: |
      # Welcome, {{ customer.traits.first_name | default('colleague') }}

      Sign your contract and enter your bank details in the HR portal. The link is only for you.

      [Open the HR portal]({{ vars.portal.url }} "button")

      May we ask you how it is going after your first month? [Agree to pulse surveys]({{ confirm_url }})
---
# yaml-language-server: $schema=../journeys/journeyd.schema.json
content: staff/pulse
workspace: staff
variants:
  - channel: email
    subject: How is it going?
    markdown: |
      # How is it going?

      Rate your first weeks from 1 to 5. The answer is not anonymous: the people team can see it.

      [Give your answer](https://hr.example.com/pulse "button")
