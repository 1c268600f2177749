/**
 * A command that prints the alive member at an address, from the member list in `$answer`, or fails. Consul's status is
 * a number. Nomad's is a word, and some of its releases sort the keys.
 * Source: "List Members" in the APIs of Consul and Nomad
 */
export const aliveMember = (address: string): string =>
  `printf %s "$answer" | LC_ALL=C grep -oE '[{][^{}]*"Addr":"${address.replaceAll('.', '[.]')}",[^{}]*[{][^}]*[}][^{}]*' | LC_ALL=C grep -E '"Status":("alive"|1)(,|$)'`

/** Sets `name` and `datacenter` from the alive member at an address, or exits. */
export const nameOfMember = (address: string): string => `member=$(${aliveMember(address)}) || exit
name=\${member#*'"Name":"'} datacenter=\${member#*'"dc":"'}
name=\${name%%\\"*} datacenter=\${datacenter%%\\"*}`
