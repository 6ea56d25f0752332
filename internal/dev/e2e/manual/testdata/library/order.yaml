name: order
target: http://localhost:8080
workflows:
  - {name: order, http: {method: POST, url: /order}}
