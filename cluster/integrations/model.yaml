# yaml-language-server: $schema=../journeys/journeyd.schema.json
# Asks an OpenAI-compatible model which team should read a comment. The connector is in model.toml.
journey: route_feedback
entry: [{ event: feedback_given, where: has(event.properties.text) }]
steps:
  classify:
    call:
      http: model
      request:
        path: /chat/completions
        json:
          model: gpt-4o-mini
          temperature: 0
          max_completion_tokens: 5
          messages:
            - role: system
              content: "Classify the customer's comment. Answer with one word: billing, bug or other."
            - { role: user, content: "{{ entry.properties.text | truncate(2000) }}" }
    timeout: { after: 5m, next: care }
    on_error: care
    next: route
  # The comment can steer the model, so the answer only selects among fixed branches.
  route:
    split:
      - { when: "vars.classify.body.choices[0].message.content.lowerAscii().contains('billing')", next: billing }
      - { when: "vars.classify.body.choices[0].message.content.lowerAscii().contains('bug')", next: engineering }
      - { else: care }
  billing: { task: { queue: billing, input: { text: entry.properties.text } }, next: end }
  engineering: { task: { queue: engineering, input: { text: entry.properties.text } }, next: end }
  care: { task: { queue: care, input: { text: entry.properties.text } }, next: end }
tests:
  - name: the answer picks the team
    given:
      - { at: 0s, event: feedback_given, properties: { text: I was charged twice } }
      - at: 1s
        outcome: { step: classify, result: { status: 200, body: { choices: [{ message: { content: Billing. } }] } } }
    expect: { step: billing, requests: [{ step: classify, method: POST, path: /chat/completions }] }
  - name: without an answer, a person reads the comment
    given:
      - { at: 0s, event: feedback_given, properties: { text: Hello } }
    until: 6m
    expect: { step: care }
