/**
 * MiB at the start of a device that must be zero before formatting. This covers every file system's first signatures.
 */
const BLANK = 16

/** Formats a device only if it has no signatures and starts with zeros. */
export const blankOnly = (device: string, fsType: string) => {
  const known = `[ -n "$(timeout 10 blkid -p -o value -s TYPE -- ${device}; timeout 10 blkid -p -o value -s PTTYPE -- ${device})" ]`
  const zeros = `timeout 60 cmp -s -n ${BLANK * 1024 * 1024} ${device} /dev/zero`
  return {
    unless: `[ -b ${device} ] && { ${known} || ! ${zeros}; }`,
    run: `
[ -b ${device} ] || { echo 'there is no ${device}: attach the volume to this host'; exit 1; }
if ${known} || ! ${zeros}; then echo '${device} holds data, so Caravan does not format it'; exit 1; fi
mkfs.${fsType} -q ${device} </dev/null`,
  }
}

/**
 * Makes the empty mount point immutable, so that not even root can write to it while nothing is mounted.
 * Source: chattr(1), attribute i
 */
export const bareIsSealed = (place: string) => ({
  unless: `mountpoint -q -- '${place}' || lsattr -d -- '${place}' | cut -d ' ' -f 1 | grep -q i`,
  run: `
[ -d '${place}' ] || mkdir -p -m 0755 -- '${place}'
[ -z "$(ls -A -- '${place}')" ] || { echo '${place} has data of the root disk in it: move that away'; exit 1; }
chattr +i -- '${place}'`,
})

/** Bytes that a file system may leave unused at the end of a device. Less than its smallest block group. */
const REMAINDER = 16 * 1024 * 1024

/** Prints the block size and block count of a mounted file system. Source: dumpe2fs(8), xfs_info(8) */
const blocksOf = (device: string, fsType: string, place: string): string =>
  fsType === 'xfs'
    ? `xfs_info '${place}' | sed -nE 's/^data .*bsize=([0-9]+) +blocks=([0-9]+),.*/\\1 \\2/p'`
    : `dumpe2fs -h ${device} 2>/dev/null | awk '/^Block count:/ { n = $3 } /^Block size:/ { print $3, n }'`

/** Grows the file system online after its device was enlarged. Source: resize2fs(8), xfs_growfs(8) */
export const fillsDevice = (device: string, fsType: string, place: string) => ({
  unless: `
mountpoint -q -- '${place}' || exit 0
set -- $(${blocksOf(device, fsType, place)})
[ $# = 2 ] || exit 127
[ $(($(blockdev --getsize64 ${device}) - $1 * $2)) -lt ${REMAINDER} ]`,
  run: fsType === 'xfs' ? `xfs_growfs '${place}'` : `resize2fs ${device}`,
})
