name: tickets
target: http://localhost:8080
workflows:
  - name: sale
    steps:
      - {name: login, http: {method: POST, url: /login}}
      - {name: create, http: {method: POST, url: /events}, provide: {event: {json: /n}}}
      - {name: sell, http: {method: POST, url: '/events/${event}/sell'}}
      - {name: close, http: {method: POST, url: '/events/${event}/close'}}
