"""A gallery. Each picture is a file in /uploads, and has a row in PostgreSQL."""

from contextlib import closing
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import psycopg2

UPLOADS = Path("/uploads")
MAX_BYTES = 10_000_000


def query(statement, *values):
    # psycopg2 reads PGHOST, PGPORT, PGUSER and PGPASSWORD
    with closing(psycopg2.connect("")) as connection, connection, connection.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall() if cursor.description else []


class Gallery(BaseHTTPRequestHandler):
    def do_GET(self):
        name = self.path.removeprefix("/")
        if name == "":
            [(count,)] = query("SELECT count(*) FROM pictures")
            self.respond(200, f"{count} pictures\n".encode())
        elif query("SELECT 1 FROM pictures WHERE name = %s", name):
            self.respond(200, (UPLOADS / name).read_bytes())
        else:
            self.respond(404, b"no such picture\n")

    def do_POST(self):
        length = int(self.headers.get("Content-Length", 0))
        if not 0 < length <= MAX_BYTES:
            return self.respond(400, b"send a picture of up to 10 MB\n")
        picture = self.rfile.read(length)
        name = sha256(picture).hexdigest()
        # The file comes before its row. A backup takes the dump first, so it has a file for each row.
        (UPLOADS / name).write_bytes(picture)
        query("INSERT INTO pictures (name) VALUES (%s)", name)
        self.respond(201, f"{name}\n".encode())

    def respond(self, status, body):
        self.send_response(status)
        self.send_header("Content-Type", "application/octet-stream")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


query("CREATE TABLE IF NOT EXISTS pictures (id serial PRIMARY KEY, name text NOT NULL)")
ThreadingHTTPServer(("", 8080), Gallery).serve_forever()
