name: single
target: http://localhost:8080
workflows:
  - {name: reserve, http: {method: POST, url: /reserve}}
  - {name: queue, http: {method: POST, url: /queue}}
  - name: stock
    steps:
      - {name: buy, http: {method: POST, url: /buy}}
      - {name: triple, http: {method: POST, url: /triple}}
