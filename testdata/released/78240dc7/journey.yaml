# Recorded from requests to http://127.0.0.1:45583.
# Values of earlier responses, such as IDs and tokens, are provided by their steps: 2.
# Set these environment variables to the secrets that were sent: PASSWORD (first in post-login).
name: 127-0-0-1-45583
target: http://127.0.0.1:45583
workflows:
  - name: visit
    rate: 1/s # adapt it, or write users: 20
    duration: 30s
    http:
      headers:
        Content-Type: application/json
        User-Agent: Python-urllib/3.11
    steps:
      - name: post-login
        http:
          method: POST
          url: /login
          body: '{"user":"ann","password":"${secrets.PASSWORD}"}'
        provide:
          token: {json: /token}
      - name: post-orders
        http:
          method: POST
          url: /orders
          headers:
            Authorization: 'Bearer ${token}'
          body: '{"item":"tea"}'
        provide:
          order_id: {json: /id}
      - name: post-orders-pay
        http:
          method: POST
          url: '/orders/${order_id}/pay'
          headers:
            Authorization: 'Bearer ${token}'
          body: '{}'
      - name: post-orders-cancel
        http:
          method: POST
          url: '/orders/${order_id}/cancel'
          headers:
            Authorization: 'Bearer ${token}'
          body: '{}'
        checks: {status: 409}
