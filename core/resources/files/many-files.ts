/** Writes many small files of one directory with a few programs, where each file alone would start a dozen. */
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { words } from '../../remote/shell.ts'
import { asActor, ownerAndMode } from '../common/actor.ts'
import { nameOf, parentOf, temporaryOf } from '../common/declared.ts'
import type { Replacement } from '../common/replace.ts'

const sh = hostFunctions('resources/files/many-files.sh')

/** A format for printf(1) that prints exactly these bytes. The shell's own printf is no process, so it shows no secret. */
const formatOf = (content: Uint8Array): string =>
  Buffer.from(content)
    .toString('latin1')
    .replaceAll(/[^ -~\n]|[\\%']|^-/g, (byte) => `\\${byte.charCodeAt(0).toString(8).padStart(3, '0')}`)

/** Stages all files in a private directory beside them, then renames each into place. A failure leaves nothing behind. */
export const replaceMany = (all: readonly [Replacement, ...Replacement[]]): string => {
  const [{ path }] = all
  const alike = [...Map.groupBy(all, (file) => words(ownerAndMode(file))).values()] as [Replacement, ...Replacement[]][]
  const names = (files: readonly Replacement[]) => files.map((file) => `./${nameOf(file.path)}`)
  const staging = sequence(
    sh.call('begin_batch', temporaryOf(path)),
    ...all.map((file) => sh.call('add_to_batch', nameOf(file.path), formatOf(file.content))),
    sh.call('inherit_in_batch', ...names(all)),
    ...alike.map((files) => sh.call('set_ownership', ...ownerAndMode(files[0]), ...names(files))),
    sh.call('end_batch', ...names(all)),
  )
  const staged = (files: readonly Replacement[]) => files.map((file) => `${temporaryOf(path)}/${nameOf(file.path)}`)
  const finishing = sequence(
    ...alike.map((files) => sh.call('give_batch', ...ownerAndMode(files[0]), ...staged(files))),
    sh.call('rename_batch', parentOf(path), ...staged(all)),
  )
  return compose`${asActor(path, staging)}\nif ${sh.call('take_staged', path)}; then\n${finishing}\nfi`
}
