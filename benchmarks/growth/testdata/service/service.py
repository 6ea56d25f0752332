"""A correct service on SQLite. With an argument, it creates that many rows instead of serving."""
import contextlib
import http.server
import sqlite3
import sys


def execute(script):
    with contextlib.closing(sqlite3.connect("app.db")) as db:
        db.executescript(script)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        execute("UPDATE a SET n = n + 1 WHERE id = 1")
        self.send_response(204)
        self.end_headers()


if len(sys.argv) > 1:
    execute(f"""CREATE TABLE a (id INTEGER PRIMARY KEY, n int);
        WITH RECURSIVE ids(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < {int(sys.argv[1])})
        INSERT INTO a SELECT id, 0 FROM ids""")
else:
    http.server.ThreadingHTTPServer(("127.0.0.1", 8080), Handler).serve_forever()
