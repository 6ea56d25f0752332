operators: [root]
teams:
  shop:
    clients: [tom, ci-shop-*]
    datacenters: [dc]
    targets: [127.0.0.1, "*.shop.example", 10.20.0.0/16]
    max_priority: 5
    jobs: 5
    rate: 2000/s
  ads:
    clients: eva
