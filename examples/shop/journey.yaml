# A sequential journey through the shop, for windtunnel races: see docs/testing/races.md.
name: shop
target: http://localhost:8080
workflows:
  - name: day
    steps:
      - {name: deposit, http: {method: POST, url: '/deposit?account=ann'}}
      - {name: pay, http: {method: POST, url: '/transfer?from=ann&to=bob'}}
      - {name: refund, http: {method: POST, url: '/transfer?from=bob&to=ann'}}
      - {name: audit, http: {method: POST, url: '/audit?account=bob'}}
      - {name: price, http: {method: POST, url: '/price?item=tea'}}
      - {name: reprice, http: {method: POST, url: '/reprice?item=tea&price=5'}}
      - {name: order, http: {method: POST, url: '/order?order=o1'}}
      - {name: charge, http: {method: POST, url: '/charge?order=o1'}}
      - {name: invoice, http: {method: POST, url: /invoice}}
      - {name: ann-leaves, http: {method: POST, url: '/leave?clerk=ann'}}
      - {name: bob-leaves, http: {method: POST, url: '/leave?clerk=bob'}}
