/**
 * A function of `sh`, for a plain name: `inside PROGRAM …` runs a program of the host in the network of the first container of a task of
 * Nomad here, so that loopback is the container's; status 3 where there is none. Its process is `$task_pid`.
 *
 * Any job may have a task of this name. A script that sends the container a secret sets `$allocations` to those of its own job, as
 * `id|id`: Nomad names a container TASK-ALLOCATION, and no job has a say in that.
 * Source: hashicorp/nomad, drivers/docker/driver.go; nsenter(1)
 */
export const insideTask = (task: string): string => `
[ -n "\${allocations+x}" ] || allocations='[0-9a-f-]{36}'
task=$(timeout 10 docker ps -q --filter "name=^/?${task}-($allocations)$" | head -n 1) || :
task_pid=
[ -z "$task" ] || task_pid=$(timeout 10 docker inspect -f '{{.State.Pid}}' "$task") || :
inside() {
  [ "\${task_pid:-0}" -gt 0 ] || return 3
  nsenter -t "$task_pid" -n -- "$@"
}`
