import { insideTask, template } from '../../core/index.ts'

/**
 * Returns a statement for each shard copy on this node that is not the only copy. The statement cancels that copy. A
 * partition's values are an object and become `"name"=value, …`. A partition with a quote in a value is not handed
 * over, and its copy goes down with the node.
 * Source: CrateDB reference, "ALTER TABLE", REROUTE CANCEL SHARD; "System information", sys.allocations
 */
const CANCELLING = String.raw`
SELECT 'ALTER ' || CASE s WHEN 'blob' THEN 'BLOB ' ELSE '' END || 'TABLE "' || s || '"."' || t || '"'
|| coalesce(' PARTITION (' || trim('{}' FROM regexp_replace(regexp_replace(v.values::text,
'"([^"]+)":', '"$1"=', 'g'), '="([^"]*)"', '=\$\$$1\$\$', 'g')) || ')', '')
|| ' REROUTE CANCEL SHARD ' || n || ' ON ''' || me || ''' WITH (allow_primary = true)'
FROM (SELECT name AS me, id FROM sys.nodes WHERE name = ?) AS node
JOIN (SELECT table_schema AS s, table_name AS t, partition_ident AS p, shard_id AS n, array_agg(node_id) AS nodes
FROM sys.allocations WHERE current_state = 'STARTED'
GROUP BY table_schema, table_name, partition_ident, shard_id HAVING count(*) > 1) AS shards ON id = ANY(nodes)
LEFT JOIN information_schema.table_partitions AS v ON v.table_schema = s AND v.table_name = t AND v.partition_ident = p`

/** The script that runs as the container's first process. */
export const entrypoint = (): string =>
  template('crate/entrypoint.sh.ejs', {
    cancelling: JSON.stringify(CANCELLING.trim().replaceAll('\n', ' ')).slice(1, -1),
  })

/** A host script that hands the local node's shards over to other nodes. The node keeps running. */
export const handOver = (task: string): string => `${insideTask(task)}
[ -z "$task" ] || docker exec "$task" sh /local/entrypoint.sh hand-over`
