// fast-check with a fixed seed, so that one commit always gets the same inputs. CARAVAN_SEED chooses other ones.
import fc from 'fast-check'

export const seed = Number(process.env.CARAVAN_SEED ?? (process.env.CARAVAN_FUZZ === undefined ? 1 : Date.now()))
fc.configureGlobal({ seed })

export default fc
