"""A service on Flask. Unless LOCK is "FOR UPDATE", a voucher can be redeemed twice."""
import os
import time

import flask
import psycopg2

app = flask.Flask(__name__)
lock = os.environ["LOCK"]


@app.post("/redeem")
def redeem():
    db = psycopg2.connect("")  # The variables of libpq name the server.
    try:
        with db, db.cursor() as cursor:
            cursor.execute("SELECT used FROM vouchers WHERE code = 'c1' " + lock)
            if cursor.fetchone()[0]:
                return "used", 409
            time.sleep(2)  # Concurrent requests overlap in every run.
            cursor.execute("UPDATE vouchers SET used = true WHERE code = 'c1'")
            cursor.execute("UPDATE accounts SET credit = credit + 5 WHERE id = 1")
            return "redeemed"
    finally:
        db.close()


if os.environ.get("LIMIT"):
    requests = []

    @app.before_request
    def limit():
        requests.append(flask.request.path)
        return ("slow down", 429) if len(requests) > 1 else None


app.run(host="127.0.0.1", port=8080, threaded=not os.environ.get("ONE_WORKER"))
