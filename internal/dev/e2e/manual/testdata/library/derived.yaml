name: derived
target: http://localhost:8080
workflows:
  - name: reader
    steps:
      - {name: enrol, http: {method: POST, url: '/enrol?name=ann&town=oslo'}}
      - {name: edit, http: {method: POST, url: '/edit?name=anna'}}
  - {name: borrow, http: {method: POST, url: '/borrow?4'}}
  - {name: hoard, http: {method: POST, url: '/borrow?1000'}}
  - name: cache
    steps:
      - {name: restock, http: {method: POST, url: /restock}}
      - {name: stock, http: {method: GET, url: /stock}}
