# yaml-language-server: $schema=journeyd.schema.json
# A customer journey map. The atlas compares it with the journeys that it links to.
touchpoint_map: first_order
title: From sign-up to first delivery
persona:
  name: Nora, the first-time buyer
  description: Compares prices on her phone, and gives a new shop one chance.
  segment: buyers
stages:
  - title: Discover
    goal: Find a shop that fits
    touchpoints:
      - { title: Sees an ad, channel: Social media, thought: Looks nice. Can I trust them?, expect: neutral }
      - title: Gets a welcome
        channel: Email
        thought: That was quick.
        expect: positive
        link: { journey: welcome, steps: [hello, hello_voucher, wait] }
      - title: Is asked for a profile
        channel: Push
        thought: Why do they need this?
        expect: neutral
        link: { journey: welcome, steps: [remind, last_chance] }
  - title: Buy
    goal: Order without surprises
    touchpoints:
      - title: Fills the cart
        channel: Website
        thought: What does delivery cost?
        expect: neutral
        link: { journey: abandoned_cart, steps: [wait] }
  - title: Receive
    goal: Get the right item
    touchpoints:
      - title: Opens the parcel
        channel: Post
        thought: Finally!
        expect: very_positive
        link: { journey: survey, steps: [rest] }
      - title: Rates the order
        channel: Email
        thought: I would order again.
        expect: positive
        link: { journey: survey, steps: [ask, wait] }
---
# yaml-language-server: $schema=journeyd.schema.json
# Errors and complaints are signals by default. These add the good moments and the survey's score.
policy: shop_signals
signals:
  - { event: profile_completed, weights: { valence: 0.4 } }
  - { event: purchase, weights: { valence: 0.2 } }
  - event: survey_answered
    value: (event.properties.?score.orValue(7) - 7) / 3.0
    weights: { valence: 0.6 }
