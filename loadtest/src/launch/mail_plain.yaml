content: broadcast/newsletter
variants:
  - channel: email
    subject: "{{ customer.traits.first_name }}, the spring teas are here"
    preheader: Three new teas, and free delivery until Sunday
    layout: default
    markdown: |
      # The spring teas are here

      Hello {{ customer.traits.first_name }},

      The first harvest has arrived at our shop in the {{ customer.traits.region }}. We chose three teas for you:

      - [Sencha](https://shop.example/tea/sencha), fresh and grassy
      - [Darjeeling](https://shop.example/tea/darjeeling), light and floral
      - [Oolong](https://shop.example/tea/oolong), smooth and sweet

      Delivery is **free** until Sunday. [See all teas](https://shop.example/tea?sort=new).
