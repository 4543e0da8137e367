# yaml-language-server: $schema=journeyd.schema.json
# Audiences of the sample shop.
segment: buyers
when: history.count("purchase") > 0
---
# yaml-language-server: $schema=journeyd.schema.json
segment: vip
public_title: VIP customers
when: history.sum("purchase", "value") > 200
---
# yaml-language-server: $schema=journeyd.schema.json
segment: lapsed
when: customer.lifecycle == "lapsed"
---
# yaml-language-server: $schema=journeyd.schema.json
segment: germany
when: customer.traits.country == "Germany"
