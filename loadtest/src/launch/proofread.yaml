# The last digit of a customer's name selects a problem: 1 fails, 2 has a blank value and 3 an empty link.
journey: broadcast/spring
entry: [{ api: enroll }]
policy: { purpose: news }
steps:
  send: { message: { content: broadcast/spring, channels: [email], skip_if: [render_failed] } }
---
content: broadcast/spring
variants:
  - channel: email
    subject: "{{ customer.traits.first_name }}, the spring teas are here"
    preheader: Three new teas, and free delivery until Sunday
    markdown: |
      {% set digit = customer.traits.first_name | last %}
      # The spring teas are here

      Hello {{ "" if digit == "2" else customer.traits.first_name }},

      The first harvest has arrived at our shop in the {{ customer.traits.town if digit == "1" else customer.traits.region }}.

      - [Sencha](https://shop.example/tea/sencha), fresh and grassy
      - [Darjeeling](https://shop.example/tea/darjeeling), light and floral
      - [Oolong]({{ "" if digit == "3" else "https://shop.example/tea/oolong" }}), smooth and sweet

      Delivery is **free** until Sunday. [See all teas](https://shop.example/tea?sort=new).
