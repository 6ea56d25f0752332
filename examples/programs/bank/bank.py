"""Adds 1 to a balance for each POST, with Flask's threaded server and psycopg2."""
import contextlib
import sys
import uuid

import flask
import psycopg2

READ = "SELECT balance FROM accounts" + (" FOR UPDATE" if "--lock" in sys.argv else "")

app = flask.Flask("bank")


@app.post("/deposit")
def deposit():
    with contextlib.closing(psycopg2.connect("postgres://postgres@db/app")) as db:
        cursor = db.cursor()
        cursor.execute(READ)
        (balance,) = cursor.fetchone()
        cursor.execute("UPDATE accounts SET balance = %s", [balance + 1])
        db.commit()
    return "done", {"X-Receipt": uuid.uuid4()}  # It follows from the seed of the run.


app.run("0.0.0.0", 8080)
