"""The end state of state.ts as a pyinfra deploy."""
from base64 import b64decode

from pyinfra import host
from pyinfra.operations import apt, files, server, systemd

apt.packages(packages=host.data.packages, no_recommends=True)
for name in host.data.users:
    server.user(user=name, system=True, ensure_home=False)
for one in host.data.directories:
    files.directory(**one)
for one in host.data.files:
    files.put(src=one["src"], dest=one["path"], user=one["user"], group=one["group"], mode=one["mode"], create_remote_dir=False)
for name in host.data.services:
    systemd.service(service=name, running=True, enabled=True)
server.shell(commands=[b64decode(check).decode() for check in host.data.checks])
