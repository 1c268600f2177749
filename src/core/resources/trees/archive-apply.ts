/** The apply of `archive`: unpack into the stage, compare with the directory, and only then move into place. */

import { createReadStream } from 'node:fs'
import { type ApplyInput, NOT_NEEDED, Unknown } from '../../declare/resource.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import {
  type ArchiveHave,
  type ArchiveWant,
  findRecords,
  findSum,
  headerOf,
  placesOf,
  withRecords,
} from './archive-records.ts'
import { printNames } from './names.ts'
import { send } from './source.ts'

const sh = hostFunctions('resources/trees/archive-apply.sh')
const records = hostFunctions('resources/trees/archive-records.sh')

type Input = ApplyInput<ArchiveWant, ArchiveHave>

export const applyArchive = async (input: Input): Promise<string> => {
  const { id, want, have } = input
  const isRepair = !Unknown.is(have) && have.unpacked === headerOf(want)
  if (!isRepair || want.sha256 !== '') return sequence(findSum(id, want), await unpack(input, isRepair))
  // an earlier change may have replaced the file
  const repair = have.missing.length === 0 ? `echo ${NOT_NEEDED}` : await unpack(input, true)
  return compose`${findSum(id, want)}\nif ${sh.call('is_recorded_archive')}; then\n${repair}\nelse\n${await unpack(input, false)}\nfi`
}

const obtain = async (input: Input): Promise<string> => {
  const { source, file, url = '', sha256 } = input.want
  if (source !== undefined) return sh.call('accept_archive', await send(createReadStream(source), input), sha256)
  return file === undefined ? sh.call('download_archive', url, sha256) : sh.call('copy_archive', file, sha256)
}

const unpack = async (input: Input, isRepair: boolean): Promise<string> => {
  const { id, want, have } = input
  const { group = '' } = want
  const listed = `listed() ${printNames(Unknown.is(have) ? [] : have.edited)}`
  const record = (header: string) => (isRepair ? '' : sh.call('record_archive', header))
  return sequence(
    sh.call('begin_archive', ...placesOf(id, want)),
    await obtain(input),
    sh.call('stage_archive', group, want.strip, ...want.declaredByOthers),
    findRecords([want.path]),
    isRepair ? withRecords(id, want, records.call('stage_only_missing')) : '',
    sh.call('finish_stage', group),
    withRecords(id, want, listed, records.call('compare_stage', 'listed', isRepair)),
    // Ansible gives each file the mode of the archive
    input.isImported ? '' : sh.call('keep_ownership', want.keepsOwner ?? false, group === ''),
    record('partly unpacked'),
    sh.call('install_stage'),
    withRecords(id, want, records.call('forget_replaced')),
    record(headerOf(want)),
  )
}
