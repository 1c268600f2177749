import { type Resource, stamped } from '../declare/resource.ts'
import { STAMPS, typedStampOf } from '../declare/stamps.ts'

/** The lines that precede a resource's change, so that no failure hides the change from those who restart on it. */
export const stamping = (resource: Resource): string =>
  resource.type.restarts?.inputs === stamped ? `mkdir -p ${STAMPS}; date +%s.%N >${typedStampOf(resource)}\n` : ''
