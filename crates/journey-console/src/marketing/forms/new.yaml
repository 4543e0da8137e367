form: "$ID"
title: $TITLE
button: Subscribe
success: $SUCCESS
consent_text: I agree to receive emails with news and offers. I can unsubscribe at any time.
fields:
  - { trait: first_name, label: First name }
topics:
  - { purpose: marketing, label: News and offers }
confirmation: $CONTENT
---
content: $CONTENT
variants:
  - channel: email
    subject: Confirm your subscription
    markdown: |
      Please confirm that you want to receive our emails.

      [Confirm subscription]({{ confirm_url }} "button")

      If you did not sign up, ignore this email.
