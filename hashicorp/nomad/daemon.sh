# shellcheck shell=dash

# Prints `no socket`, `hangs`, `no networks` or `damaged networks` if a start of Docker would not help. Source: moby/moby, issues 19204 and 42099
print_docker_fault() {
  local began ended code
  IFS=. read -r began _ </proc/uptime
  if systemctl -q is-active docker.service; then
    IFS=. read -r ended _ </proc/uptime
    [ -S /run/docker.sock ] || { echo 'no socket'; return; }
    # a timeout is an answer here, on a host where systemd is quick
    code=$(command curl -q -s --noproxy '*' -m $((8 * ${CARAVAN_SLOW:-1})) -o /dev/null -w '%{http_code}' \
      --unix-socket /run/docker.sock http://localhost/networks/none)
    [ $? != 28 ] || [ $((ended - began)) -ge 2 ] || echo hangs
    [ "$code" != 404 ] || echo 'no networks'
  elif timeout 10 journalctl -q -o cat -n 3000 _SYSTEMD_UNIT=docker.service | awk -f damaged-networks.awk; then
    echo 'damaged networks'
  fi
}
