import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import test from 'ava'
import { type Resource, swap } from '../../../core/index.ts'
import { breachesOf } from '../../../testing/index.ts'
import { sh } from '../sh.ts'
import { wrongTable } from '../tables.ts'

test('law: makes, resizes and uses a swap file, and leaves another file alone', async (t) => {
  const at = mkdtempSync('/var/tmp/caravan-swap-')
  t.teardown(async () => {
    await sh(`swapoff ${at}/swap`)
    rmSync(at, { recursive: true })
  })
  const { code, stderr } = await sh(
    `set -e; cd ${at}; umask 077; head -c 1M /dev/zero >try; mkswap try; swapon try; swapoff try`,
  )
  if (code !== 0) {
    t.log(`skipped: this computer allows no swap file: ${stderr}`)
    return t.pass()
  }
  const breaches = (name: string, size: `${number}M`) => breachesOf(swap(`${at}/${name}`, { size })[0] as Resource)
  t.deepEqual([await breaches('swap', '1M'), await breaches('swap', '2M')], [[], []])
  await sh(`swapoff ${at}/swap`)
  t.deepEqual(await breaches('swap', '2M'), [])
  writeFileSync(`${at}/data`, 'data')
  t.regex((await breaches('data', '1M')).join(), /something else than swap space/)
})

test('declares its line of fstab', (t) =>
  t.is(swap('/swapfile', { size: '2G' })[1]?.want.line, '/swapfile none swap sw 0 0'))

wrongTable([[() => swap('/swapfile', { size: '2GB' as never }), /not a size/]])
