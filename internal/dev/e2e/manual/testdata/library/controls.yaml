name: controls
target: http://localhost:8080
workflows:
  - {name: quota, http: {method: POST, url: /quota}}
  - {name: fine, http: {method: POST, url: /fine}}
  - {name: audited, http: {method: POST, url: /audited}}
  - {name: guess, http: {method: POST, url: /guess}, checks: {status: 401}}
  - {name: idle, http: {method: POST, url: '/feature?1'}}
  - name: shelf
    steps:
      - {name: left, http: {method: POST, url: '/feature?2'}}
      - {name: right, http: {method: POST, url: '/feature?3'}}
      - {name: label, http: {method: POST, url: /label}}
      - {name: dust, http: {method: POST, url: /dust}}
      - {name: sweep, http: {method: POST, url: /sweep}}
