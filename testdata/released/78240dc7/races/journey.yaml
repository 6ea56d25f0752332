name: vouchers
target: http://localhost:8080
workflows:
  - name: visit
    steps:
      - {name: redeem, http: {method: POST, url: /redeem}}
