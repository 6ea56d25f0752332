# A sequential journey through the wiki, for windtunnel races: see docs/testing/races.md.
name: wiki
target: http://localhost:8080
workflows:
  - name: day
    steps:
      - {name: create, http: {method: POST, url: '/pages/tea?text=green'}}
      - {name: edit, http: {method: PUT, url: '/pages/tea?text=black'}}
      - {name: like, http: {method: POST, url: /pages/tea/likes}}
