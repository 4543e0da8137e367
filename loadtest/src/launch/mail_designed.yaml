content: broadcast/newsletter
variants:
  - channel: email
    subject: "{{ customer.traits.first_name }}, the spring teas are here"
    preheader: Six new teas, and free delivery until Sunday
    mjml: |
      <mj-section background-color="#0f766e">
        <mj-column>
          <mj-image src="https://shop.example/spring.jpg" href="https://shop.example/tea" alt="Spring teas" />
          <mj-text color="#ffffff">Hello {{ customer.traits.first_name }},</mj-text>
          <mj-text color="#ffffff">The harvest has arrived at our shop in the {{ customer.traits.region }}.</mj-text>
        </mj-column>
      </mj-section>
      <mj-section>
        <mj-column>
          <mj-image src="https://shop.example/tea/sencha.jpg" href="https://shop.example/tea/sencha" alt="Sencha" />
          <mj-text font-size="18px">Sencha</mj-text>
          <mj-text>From the first harvest: fresh and grassy.</mj-text>
          <mj-button href="https://shop.example/tea/sencha">Order Sencha</mj-button>
        </mj-column>
        <mj-column>
          <mj-image src="https://shop.example/tea/darjeeling.jpg" href="https://shop.example/tea/darjeeling" alt="Darjeeling" />
          <mj-text font-size="18px">Darjeeling</mj-text>
          <mj-text>From the first harvest: light and floral.</mj-text>
          <mj-button href="https://shop.example/tea/darjeeling">Order Darjeeling</mj-button>
        </mj-column>
      </mj-section>
      <mj-section>
        <mj-column>
          <mj-image src="https://shop.example/tea/oolong.jpg" href="https://shop.example/tea/oolong" alt="Oolong" />
          <mj-text font-size="18px">Oolong</mj-text>
          <mj-text>From the first harvest: smooth and sweet.</mj-text>
          <mj-button href="https://shop.example/tea/oolong">Order Oolong</mj-button>
        </mj-column>
        <mj-column>
          <mj-image src="https://shop.example/tea/assam.jpg" href="https://shop.example/tea/assam" alt="Assam" />
          <mj-text font-size="18px">Assam</mj-text>
          <mj-text>From the first harvest: strong and malty.</mj-text>
          <mj-button href="https://shop.example/tea/assam">Order Assam</mj-button>
        </mj-column>
      </mj-section>
      <mj-section>
        <mj-column>
          <mj-image src="https://shop.example/tea/jasmine.jpg" href="https://shop.example/tea/jasmine" alt="Jasmine" />
          <mj-text font-size="18px">Jasmine</mj-text>
          <mj-text>From the first harvest: soft and fragrant.</mj-text>
          <mj-button href="https://shop.example/tea/jasmine">Order Jasmine</mj-button>
        </mj-column>
        <mj-column>
          <mj-image src="https://shop.example/tea/rooibos.jpg" href="https://shop.example/tea/rooibos" alt="Rooibos" />
          <mj-text font-size="18px">Rooibos</mj-text>
          <mj-text>From the first harvest: mild, without caffeine.</mj-text>
          <mj-button href="https://shop.example/tea/rooibos">Order Rooibos</mj-button>
        </mj-column>
      </mj-section>
      <mj-section>
        <mj-column>
          <mj-divider />
          <mj-text align="center">1 Market Street, London. <a href="{{ unsubscribe_url }}">Unsubscribe</a></mj-text>
        </mj-column>
      </mj-section>
