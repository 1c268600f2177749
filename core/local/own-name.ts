import { hostname, userInfo } from 'node:os'

/** The name of this user in leases: `anna@laptop`, without white space. */
export const ownName = (): string => `${userInfo().username}@${hostname()}`.replaceAll(/\s/g, '')
