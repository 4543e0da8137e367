# The messages of the demo's broadcasts. The last one is scheduled, and the others are sent a week apart.
content: new_arrivals
variants:
  - channel: email
    subject: "New this week"
    markdown: |
      # New this week, {{ customer.traits.first_name | default('friend') }}

      The **merino sweater** is back in five colors, and the **day pack** has a new size.

      [See what is new](https://shop.example/new "button")
---
content: care_guide
variants:
  - channel: email
    subject: "Make your jacket last"
    markdown: |
      # Make your jacket last

      1. Close all zippers before you wash it.
      2. Leave out the fabric softener.
      3. Dry it on low heat.

      [Read the guide](https://shop.example/care "button")
---
content: members_sale
variants:
  - channel: email
    subject: "Members first: 20% off"
    markdown: |
      # 20% off, a day before everyone else

      Thank you for shopping with us, {{ customer.traits.first_name | default('friend') }}. The sale is open to you now.

      [Shop the sale](https://shop.example/sale "button")
---
content: weekend_picks
variants:
  - channel: email
    subject: "Our picks for the weekend"
    markdown: |
      # Our picks for the weekend

      Trail shoes, wool socks and a steel bottle: all you need for a day outside.

      [See the picks](https://shop.example/picks "button")
