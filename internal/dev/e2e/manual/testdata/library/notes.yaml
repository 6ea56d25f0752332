name: notes
target: http://localhost:8080
workflows:
  - name: day
    steps:
      - {name: bill, http: {method: POST, url: /bill}}
      - {name: write, http: {method: POST, url: /note}}
      - {name: burn, http: {method: DELETE, url: /note}}
      - {name: rewrite, http: {method: POST, url: /note}}
      - {name: reveal, http: {method: GET, url: /note}}
