name: library
target: http://localhost:8080
workflows:
  - {name: remind, http: {method: POST, url: /remind}}
  - {name: visit, http: {method: POST, url: /visit}}
  - {name: lend, http: {method: POST, url: /lend}}
  - {name: join, http: {method: POST, url: /join}}
