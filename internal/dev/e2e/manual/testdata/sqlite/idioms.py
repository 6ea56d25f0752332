"""Correct idioms that look like a code which works twice, or like a lost change of a time.

The path of a request names a function below. It returns a status, a body, and perhaps headers. With the variable RACY,
the functions that use atomic() have a race."""
import base64, contextlib, json, os, random, socketserver, sqlite3, threading, time, uuid

SCHEMA = """
CREATE TABLE flags (name TEXT PRIMARY KEY, value, at);
CREATE TABLE codes AS SELECT 'hash' AS hash;
CREATE TABLE auction AS SELECT 0.0 AS ends;
CREATE TABLE slots (begins);
CREATE TABLE jobs (id INTEGER PRIMARY KEY, lease);
"""


def connect():
    return sqlite3.connect("app.db", timeout=30, isolation_level=None)


def new():
    return uuid.uuid4().hex


def jwt():
    parts = [{"alg": "HS256"}, {"sub": "ann", "iat": int(time.time()), "jti": new()}, new()]
    return ".".join(base64.urlsafe_b64encode(json.dumps(p).encode()).decode().rstrip("=") for p in parts)


@contextlib.contextmanager
def atomic(sql):
    os.getenv("RACY") or sql("BEGIN IMMEDIATE")
    yield
    os.getenv("RACY") or sql("COMMIT")


def is_first(sql):
    """Two requests may both get True, but they leave the data of one."""
    if sql("SELECT 1 FROM flags WHERE name = 'done'"):
        return False
    sql("INSERT OR IGNORE INTO flags VALUES ('done', 1, ?)", time.time())
    return True


def store(sql, value):
    sql("INSERT OR REPLACE INTO flags VALUES ('time', ?, NULL)", value)


def login(sql):
    store(sql, int(time.time()))
    return 200, {"token": jwt()}, f"Set-Cookie: _app_session={new()}"


# Idempotent requests


def delete(sql):
    found = sql("SELECT 1 FROM codes")
    sql("DELETE FROM codes")
    return (200, {"undo_token": new()}) if found else (404, {})


def archive(sql):
    return (200, {"archived_at": time.time(), "request_id": new()}) if is_first(sql) else (409, {})


def upsert(sql):
    return 201 if is_first(sql) else 200, {}, f"X-Request-Id: {new()}"


def follow(sql):
    return (200, {"id": new(), "code": "FOLLOWED_200"}) if is_first(sql) else (200, {"errors": ["already"]})


def mark_read(sql):
    return (302, {}, f"Set-Cookie: flash={new()}", "Location: /inbox") if is_first(sql) else (404, {})


def accept_terms(sql):
    """Each successful response encrypts the session anew."""
    return (302, {}, f"Set-Cookie: _app_session={new()}") if is_first(sql) else (404, {})


def confirm_address(sql):
    """Each visitor gets a session."""
    return 200 if is_first(sql) else 410, {}, f"Set-Cookie: PHPSESSID={new()}"


def unsubscribe(sql):
    return (200, {"csrf_token": new()}, f"Set-Cookie: XSRF-TOKEN={new()}") if is_first(sql) else (404, {})


def publish(sql):
    """Each successful response extends the user's token."""
    return (200, {"token": jwt()}) if is_first(sql) else (409, {})


def ensure_key(sql):
    exists = sql("SELECT 1 FROM flags")
    sql("INSERT OR IGNORE INTO flags VALUES ('key', ?, NULL)", new())
    return (409, {}) if exists else (201, {"api_key": sql("SELECT value FROM flags")[0][0]})


def logout(sql):
    return (200, {}, "Set-Cookie: _app_session=deleted; Max-Age=0") if is_first(sql) else (401, {})


def export(sql):
    return (202, {"next_page_token": new()}, f"Location: /exports?trace={new()}") if is_first(sql) else (409, {})


# Codes and times


def use_code(sql):
    with atomic(sql):
        found = sql("SELECT 1 FROM codes")
        sql("DELETE FROM codes")
    return found


def recover(sql):
    return (200, {"access_token": new()}) if use_code(sql) else (403, {})


def login_link(sql):
    return (302, {}, f"Set-Cookie: sid={new()}", "Location: /") if use_code(sql) else (302, {}, "Location: /login")


def edit(sql, text):
    """Only the first edit of a version counts."""
    with atomic(sql):
        is_current = not sql("SELECT 1 FROM flags")
        is_current and store(sql, text)
    return 200 if is_current else 409, {}


def start_auction(sql):
    sql("UPDATE auction SET ends = ?", time.time() + 60)


def extend(sql):
    with atomic(sql):
        sql("UPDATE auction SET ends = ?", sql("SELECT ends FROM auction")[0][0] + 3)


def book(sql):
    with atomic(sql):
        latest = sql("SELECT max(begins) FROM slots")[0][0] or 0
        sql("INSERT INTO slots VALUES (?)", max(latest, int(time.time())) + 5)


def slide(sql):
    store(sql, round(time.time()) + 1800)


def back_off(sql):
    store(sql, time.time() + 60 + random.uniform(0, 8))


def count_in_window(sql):
    store(sql, int(time.time()) // 10 * 10 + 10)


def enqueue(sql):
    """The worker leases one job in each turn."""
    sql("INSERT INTO jobs (lease) VALUES (NULL)")


def work():
    db = connect()
    while True:
        time.sleep(4)
        db.execute("UPDATE jobs SET lease = ? WHERE id = (SELECT min(id) FROM jobs WHERE lease IS NULL)",
                   [time.time() + 600])


def remind_later(sql):
    sql("UPDATE auction SET ends = ends + 1")
    threading.Timer(random.uniform(1, 2.5), lambda: connect().execute(
        "INSERT OR REPLACE INTO flags VALUES ('time', ?, NULL)", [time.time() + 3600])).start()


# A journey whose ID comes from a list


def jobs(sql):
    return 200, [id for (id,) in sql("SELECT id FROM jobs")]


def lease(sql, id):
    sql("UPDATE jobs SET lease = coalesce(lease, 0) + 1 WHERE id = ?", id)


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        line = self.rfile.readline().decode().split()
        if not line:
            return
        while self.rfile.readline().strip():
            pass
        name, *arguments = line[1][1:].split("/")
        with contextlib.closing(connect()) as db:
            result = globals()[name](lambda text, *values: db.execute(text, values).fetchall(), *arguments)
        status, body, *headers = result or (200, {})
        text = json.dumps(body)
        head = [f"HTTP/1.1 {status} X", "Connection: close", f"Content-Length: {len(text)}", *headers]
        self.wfile.write("\r\n".join([*head, "", text]).encode())


connect().executescript(SCHEMA)
if os.getenv("WORKER"):
    threading.Thread(target=work, daemon=True).start()
socketserver.ThreadingTCPServer(("127.0.0.1", 8080), Handler).serve_forever()
