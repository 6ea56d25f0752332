name: letters
target: http://localhost:8080
workflows:
  - {name: invite, http: {method: POST, url: /invite}}
  - {name: notify, http: {method: POST, url: /notify}}
