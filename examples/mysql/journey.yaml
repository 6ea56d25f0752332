# A sequential journey through the bank, for windtunnel races: see docs/testing/databases.md.
name: bank
target: http://localhost:8080
workflows:
  - name: day
    steps:
      - {name: deposit, http: {method: POST, url: '/deposit?account=ann'}}
