name: ends
target: http://localhost:8080
workflows:
  - {name: exit, http: {method: POST, url: /end/exit}}
  - {name: signal, http: {method: POST, url: /end/signal}}
  - {name: panic, http: {method: POST, url: /end/panic}}
  - {name: hang, http: {method: POST, url: /end/hang}}
  - {name: error, http: {method: POST, url: /end/error}}
  - {name: limit, http: {method: POST, url: /end/limit}}
  - {name: refuse, http: {method: POST, url: /end/refuse}}
  - {name: age, http: {method: POST, url: /end/age}}
