"""A service on SQLite with a thread and a connection for each request.

Its arguments are the file, the journal mode and the busy timeout. The path of a request names a function below."""
import os, random, socket, socketserver, sqlite3, sys, threading, time

FILE, MODE, TIMEOUT = sys.argv[1:]
SCHEMA = """
CREATE TABLE IF NOT EXISTS accounts (name TEXT PRIMARY KEY, balance);
CREATE TABLE IF NOT EXISTS logins (id INTEGER PRIMARY KEY, name);
INSERT INTO logins (name) SELECT * FROM (VALUES ('ann'), ('bob')) WHERE NOT EXISTS (SELECT * FROM accounts);
INSERT OR IGNORE INTO accounts VALUES ('ann', 100);
CREATE TABLE IF NOT EXISTS files (id INTEGER PRIMARY KEY, kind);
CREATE TABLE IF NOT EXISTS notes (picture, preview, at DEFAULT CURRENT_TIMESTAMP);
"""


def connect():
    db = sqlite3.connect(FILE, timeout=float(TIMEOUT), isolation_level=None)
    if FILE == ":memory:":
        db.executescript(SCHEMA)
    return db


def deposit(db):
    (balance,) = db.execute("SELECT balance FROM accounts").fetchone()
    db.execute("UPDATE accounts SET balance = ?", [balance + 10])


def add(db):
    db.execute("UPDATE accounts SET balance = balance + 10")


def in_transaction(begin):
    return lambda db: (db.execute(begin), deposit(db), db.execute("COMMIT"))


deferred, immediate = in_transaction("BEGIN"), in_transaction("BEGIN IMMEDIATE")


def upload(db):
    """It stores new rowids without a foreign key."""
    ids = [db.execute("INSERT INTO files (kind) VALUES (?)", [kind]).lastrowid for kind in ("large", "small")]
    db.execute("INSERT INTO notes (picture, preview) VALUES (?, ?)", ids)


def misfile(db):
    """It may store the rowid of another request."""
    db.execute("INSERT INTO files (kind) VALUES ('large')")
    (latest,) = db.execute("SELECT max(id) FROM files").fetchone()
    db.execute("INSERT INTO notes (picture) VALUES (?)", [latest])


def invoice(db):
    """Its number looks like a new rowid."""
    (number,) = db.execute("SELECT coalesce(max(id), 0) + 1 FROM files").fetchone()
    db.execute("INSERT INTO files (kind) VALUES (?)", [f"INV-{number:04}"])


def invoice_locked(db):
    db.execute("BEGIN IMMEDIATE"), invoice(db), db.execute("COMMIT")


def mirror(db):
    """Its lost update is in a second database."""
    add(db)
    deposit(sqlite3.connect("second.db", isolation_level=None))


def tell(db):
    """Its data is right, but its response may have the balance after another request."""
    add(db)
    return "balance %d" % db.execute("SELECT balance FROM accounts").fetchone()


def charge(db):
    """It ignores that its call fails."""
    add(db)
    try:
        with socket.create_connection(("pay.test", 80), 1) as peer:
            peer.sendall(b"POST /charge HTTP/1.1\r\nHost: pay.test\r\nContent-Length: 0\r\n\r\n")
            peer.recv(1000)
    except OSError:
        pass


def redis(*words):
    with socket.create_connection(("localhost", 6379), float(os.getenv("REDIS_TIMEOUT", 600))) as peer:
        peer.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w.encode()) for w in words))
        peer.recv(1000)


def cache(db):
    add(db), redis("SET", "cached", "yes", "EX", "3600")


def announce(db):
    add(db), redis("PUBLISH", "news", "added")


def enqueue(db):
    add(db), redis("RPUSH", "news", "added")


def tick(db):
    """It starts background work that never ends."""
    def work():
        own = connect()
        while True:
            own.execute("UPDATE logins SET name = name || 'x' WHERE id = 1")
            time.sleep(3)
    add(db)
    if not hasattr(tick, "thread"):
        tick.thread = threading.Thread(target=work, daemon=True)
        tick.thread.start()


def scatter(db):
    """It changes a row at random, as a sharded counter does."""
    db.execute("UPDATE logins SET name = name || 'x' WHERE id = ?", [int(os.getenv("ROW") or random.randint(1, 2))])
    add(db)


def ticket(db, apart=0):
    """A random suffix hides that its number may repeat."""
    (number,) = db.execute("SELECT count(*) + 1 FROM notes").fetchone()
    name = f"T-{number:04}-{os.urandom(8).hex()}"
    db.execute("INSERT INTO notes (picture, preview) VALUES (?, ?)", [name, number if apart else None])


def borrow(db):
    """Two requests can both take the last place below a limit that no repetition reaches."""
    (taken,) = db.execute("SELECT count(*) FROM files WHERE kind = 'borrowed'").fetchone()
    if taken < 300:
        db.execute("INSERT INTO files (kind) VALUES ('borrowed')")


def crowd(db):
    db.execute("WITH n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 299) "
               "INSERT INTO files (kind) SELECT 'borrowed' FROM n")


def bid(db, amount):
    """It accepts only some amounts, and can replace a higher bid."""
    if amount not in (500, 7301):
        raise sqlite3.Error("no such amount")
    (highest,) = db.execute("SELECT balance FROM accounts").fetchone()
    if amount > highest:
        db.execute("UPDATE accounts SET balance = ?", [amount])


def create_index(db):
    db.execute("CREATE VIRTUAL TABLE IF NOT EXISTS words USING fts5(word, content='')")


def index(db, stored=0):
    """Its write skew is in a full-text index, and perhaps also in a table."""
    add(db)
    (count,) = db.execute("SELECT count(*) FROM words('tea')").fetchone()
    word = "milk" if count else "tea"
    db.execute("INSERT INTO words (word) VALUES (?)", [word])
    if stored:
        db.execute("INSERT INTO notes (picture) VALUES (?)", [word])


def peek(_):
    """It reads no table, as if it had a cache, and its response is random."""
    return random.choice(["north", "south", "east", "west", "up", "down"])


def ask(db):
    """It also writes to PostgreSQL."""
    import psycopg2
    add(db)
    with psycopg2.connect("postgres://postgres@localhost/app") as other:
        other.cursor().execute("CREATE TABLE IF NOT EXISTS asked (n int); INSERT INTO asked VALUES (1)")


def prepare(_):
    sqlite3.connect("second.db").executescript(SCHEMA)


def misconfigured(_):
    sqlite3.connect("missing/other.db")


def log_in(name):
    """The new row may get the rowid of a deleted one."""
    return lambda db: (db.execute("DELETE FROM logins WHERE name = ?", [name]),
                       db.execute("INSERT INTO logins (name) VALUES (?)", [name]))


ann, bob = log_in("ann"), log_in("bob")


def sweep(db):
    """Its cursor keeps a snapshot while it writes."""
    for (name,) in db.execute("SELECT name FROM logins"):
        db.execute("INSERT INTO files (kind) VALUES (?)", [name])


def load(db):
    """Its transaction is short, but has many statements."""
    db.execute("BEGIN IMMEDIATE")
    for _ in range(80):
        add(db)
    db.execute("COMMIT")


def encrypt(_):
    with open(FILE, "r+b") as file:
        file.write(os.urandom(100))


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        line = self.rfile.readline().decode().split()
        if not line:
            return
        while self.rfile.readline().strip():
            pass
        status, text, db = 200, "ok", connect()
        try:
            name, *numbers = line[1][1:].split("?n=")
            result = globals()["peek" if line[0] == "GET" else name](db, *map(int, numbers))
            text = result if isinstance(result, str) else text
        except sqlite3.Error as error:
            status, text = 500, str(error)
        db.close()
        head = f"HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {len(text)}\r\n\r\n"
        self.wfile.write((head + text).encode())


print("the database is", FILE, flush=True)
first = connect()  # It stays open, like a connection of a pool.
if os.path.exists("extension.so"):
    first.enable_load_extension(True)
    first.load_extension("./extension.so")
first.executescript(f"PRAGMA journal_mode = {MODE};" + SCHEMA)
server = socketserver.TCPServer if os.getenv("ONE_WORKER") else socketserver.ThreadingTCPServer
server(("127.0.0.1", 8080), Handler).serve_forever()
