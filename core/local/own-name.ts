import { hostname, userInfo } from 'node:os'

/** This user's name in leases, without white space: `anna@laptop`. */
export const ownName = (): string => `${userInfo().username}@${hostname()}`.replaceAll(/\s/g, '')
