name: memory
target: http://localhost:8080
workflows:
  - name: day
    steps:
      - {name: buy, http: {method: POST, url: /buy}}
      - {name: close, http: {method: POST, url: /close}}
      - {name: open, http: {method: POST, url: /open}}
      - {name: double, http: {method: POST, url: /double}}
      - {name: print-1, http: {method: POST, url: '/print?1'}}
      - {name: print-2, http: {method: POST, url: '/print?2'}}
