"""Appends what it receives to /run/received/KIND, a line each: HTTP on port 7001, syslog on 7002 and mail on 7003."""
import http.server, json, os, socketserver, sys, threading


def keep(kind, line):
    with open(f"/run/received/{kind}", "ab") as file:
        file.write(line.rstrip(b"\r\n") + b"\n")


class Http(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        keep(self.path[1:], json.dumps(body).encode())
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Syslog(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            keep("syslog", line)


class Mail(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 lab\r\n")
        for line in self.rfile:
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go\r\n")
                for text in iter(self.rfile.readline, b".\r\n"):
                    keep("mail", text)
            self.wfile.write(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")


os.makedirs("/run/received", exist_ok=True)
socketserver.ThreadingTCPServer.allow_reuse_address = True
for address, handler in ((sys.argv[1], 7001), Http), ((sys.argv[1], 7002), Syslog), (("127.0.0.1", 7003), Mail):
    threading.Thread(target=socketserver.ThreadingTCPServer(address, handler).serve_forever).start()
threading.Event().wait()
