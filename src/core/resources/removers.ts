/** How each kind of thing is removed. A host's record has these names, so they never change. */

import type { Removers } from '../declare/things.ts'
import { authorizedKeyKind } from './accounts/authorized-key.ts'
import { groupKind } from './accounts/group.ts'
import { userKind } from './accounts/user.ts'
import { keyringKind } from './apt/keyring-things.ts'
import { packageKind } from './apt/package-type.ts'
import { artifactKind } from './artifact/artifact.ts'
import { composeKind } from './containers/compose.ts'
import { cronKind } from './cron/cron-type.ts'
import { mariadbDatabaseKind } from './databases/mariadb-database.ts'
import { mariadbGrantKind, mariadbUserKind } from './databases/mariadb-user.ts'
import { postgresDatabaseKind } from './databases/postgres-database.ts'
import { postgresGrantKind } from './databases/postgres-grant.ts'
import { postgresUserKind } from './databases/postgres-user.ts'
import { jsonType } from './files/json.ts'
import { jsonKeyKind } from './files/json-things.ts'
import { partKind } from './files/parts.ts'
import { dataPathKind, directoryKind, fileKind, linkKind, sharedFileKind } from './files/removal.ts'
import { symlinkType } from './files/symlink.ts'
import { nftTableKind } from './kernel/nft-table.ts'
import { sysctlKind } from './kernel/sysctl.ts'
import { mountKind } from './mount/mount.ts'
import { swapKind } from './mount/swap.ts'
import { netplanKind } from './network/netplan.ts'
import { programs, unitKind } from './systemd/removal.ts'

export const removers: Removers = {
  ...programs,
  kinds: {
    file: fileKind,
    symlink: linkKind(symlinkType),
    directory: directoryKind,
    'initial file': dataPathKind(),
    'mount unit': dataPathKind(),
    service: unitKind,
    unit: unitKind,
    'shared file': sharedFileKind,
    line: partKind('line', 'find_own_line'),
    block: partKind('block', 'find_own_block'),
    'ini key': partKind('ini key', 'find_own_setting'),
    'ini section': partKind('ini section', 'find_own_setting'),
    'json key': jsonKeyKind(jsonType),
    cron: cronKind('job'),
    'cron variable': cronKind('variable'),
    sysctl: sysctlKind,
    aptKey: keyringKind,
    authorizedKey: authorizedKeyKind,
    postgresGrant: postgresGrantKind,
    mariadbGrant: mariadbGrantKind,
    compose: composeKind,
    artifact: artifactKind,
    // nothing shows whether these two were replaced by hand
    certificate: dataPathKind(),
    'unpinned aptKey': dataPathKind(),
    nftTable: nftTableKind,
    netplan: netplanKind,
    user: userKind,
    group: groupKind,
    package: packageKind,
    postgresDatabase: postgresDatabaseKind,
    postgresUser: postgresUserKind,
    mariadbDatabase: mariadbDatabaseKind,
    mariadbUser: mariadbUserKind,
    mount: mountKind,
    swap: swapKind,
    git: dataPathKind('recursive: true'),
    tree: dataPathKind('recursive: true'),
    archive: dataPathKind('recursive: true'),
    venv: dataPathKind('recursive: true'),
  },
}
