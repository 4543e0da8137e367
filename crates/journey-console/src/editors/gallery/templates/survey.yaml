journey: new_journey
title: Satisfaction survey
entry:
  - event: delivered
reentry: { min_gap: 90d }
goals:
  - { id: answered, event: survey_answered }
policy: { purpose: marketing }
steps:
  wait:
    delay: 2d
    next: question
  question:
    message: { content: new_journey_question, channels: [email] }
    next: answer
  answer:
    wait_until:
      - { event: survey_answered, where: event.properties.score >= 9, next: thanks }
      - { event: survey_answered, where: event.properties.score <= 6, next: call }
      - { after: 7d, next: end }
  thanks:
    message: { content: new_journey_thanks, channels: [email] }
    next: end
  call:
    task: { queue: care, sla: 1d }
    next: end
---
content: new_journey_question
variants:
  - channel: email
    subject: "How did we do?"
    preheader: "One question, ten seconds."
    markdown: |
      # How was your order, {{ customer.traits.first_name | default('there') }}?

      On a scale from 0 to 10, how likely are you to recommend us to a friend?

      [Give your score](https://example.com/survey "button")
---
content: new_journey_thanks
variants:
  - channel: email
    subject: "Thank you for your feedback"
    preheader: "Would you share it with others?"
    markdown: |
      # You made our day, {{ customer.traits.first_name | default('there') }}

      We are glad that you are happy with your order. A short review helps others to decide.

      [Write a review](https://example.com/reviews "button")
