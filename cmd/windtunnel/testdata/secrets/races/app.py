"""A service that loses a like, and that stores and prints every secret that it gets."""
import json, os, socketserver, sqlite3, sys


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        first, headers = self.rfile.readline().decode(), {}
        if not first:
            return
        while line := self.rfile.readline().decode().strip():
            name, value = line.split(": ", 1)
            headers[name.lower()] = value
        body = json.loads(self.rfile.read(int(headers["content-length"])))
        known = [*(body[k] for k in body if k != "note"), headers.get("x-api-key"), headers.get("authorization"), *sys.argv[1:],
                 *(os.environ[name] for name in ("INHERITED", "SMTP", "SIGNING_KEY"))]
        print("got", *known, flush=True)
        if "/like" in first:
            db = sqlite3.connect("app.db", timeout=5, isolation_level=None)
            likes, = db.execute("SELECT likes FROM pages").fetchall()[0]
            db.execute("UPDATE pages SET notes = ?, likes = ?", (" ".join(map(str, known)), likes + 1))
            db.close()
        text = json.dumps({"access_token": "Mk7" + "provided4Zq"})
        self.wfile.write(f"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())


sqlite3.connect("app.db").executescript(
    "CREATE TABLE IF NOT EXISTS pages (id INTEGER PRIMARY KEY, likes, notes); INSERT OR IGNORE INTO pages VALUES (1, 0, '')")
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("127.0.0.1", 8080), Handler).serve_forever()
