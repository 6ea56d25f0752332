name: crash
target: http://localhost:8080
workflows:
  - {name: crash, http: {method: POST, url: /crash}}
