# yaml-language-server: $schema=../journeys/journeyd.schema.json
# Updates a contact in a CRM, and creates the contact if it does not exist. The connector is in crm.toml.
journey: crm_sync
entry: [{ event: plan_changed, where: has(customer.traits.email) }]
steps:
  change:
    call:
      http: crm
      request:
        method: PATCH
        path: /contacts/{{ customer.traits.email }}
        query: { idProperty: email }
        json:
          properties:
            plan: "{{ entry.properties.plan | default('free') }}"
            seats: "{{ entry.properties.seats | default(1) }}"
    next: found
  found:
    split:
      - { when: vars.change.status == 404, next: create }
      - { else: end }
  create:
    call:
      http: crm
      request:
        path: /contacts
        json:
          properties:
            email: "{{ customer.traits.email }}"
            phone: "{{ customer.traits.phone if customer.traits.phone is defined }}"
            plan: "{{ entry.properties.plan | default('free') }}"
            seats: "{{ entry.properties.seats | default(1) }}"
    next: remember
  remember: { update: { traits.crm_id: vars.create.body.id } }
tests:
  - name: an unknown contact is created
    customer: { traits: { email: ann+shop@example.com } }
    given:
      - { at: 0s, event: plan_changed, properties: { plan: team, seats: 12 } }
      - { at: 1s, outcome: { step: change, result: { status: 404 } } }
      - { at: 2s, outcome: { step: create, result: { status: 201, body: { id: "51" } } } }
    expect:
      traits: { crm_id: "51" }
      requests:
        - { step: change, method: PATCH, path: "/contacts/ann%2Bshop%40example.com?idProperty=email" }
        - { step: create, json: { properties: { email: ann+shop@example.com, plan: team, seats: 12 } } }
