# The orders and refunds of the simulated shop.
policy: revenue
currency: EUR
purchases: { event: purchase, value: value, refund: refund }
