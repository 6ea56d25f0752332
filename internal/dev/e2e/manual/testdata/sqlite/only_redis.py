"""A service that has no SQL database. The path of a request names a function below."""
import socket, socketserver


def redis(*words):
    with socket.create_connection(("localhost", 6379)) as peer:
        peer.sendall(" ".join(words).encode() + b"\r\n")
        return peer.recv(1000).split()


def deposit():
    reply = redis("GET", "balance")
    redis("SET", "balance", str(int(reply[1]) + 10 if reply[1:] else 10))


def add():
    redis("INCRBY", "balance", "10")


def claim():
    """It has a quota of one, and refuses as a rate limiter does."""
    return 200 if redis("INCR", "claims") == [b":1"] else 429


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        line = self.rfile.readline().decode().split()
        while self.rfile.readline().strip():
            pass
        if line:
            status = globals()[line[1][1:]]() or 200
            self.wfile.write(b"HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: 0\r\n\r\n" % status)


socketserver.ThreadingTCPServer(("127.0.0.1", 8080), Handler).serve_forever()
