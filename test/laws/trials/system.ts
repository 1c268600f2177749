import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { fingerprintsOf, keyringOf } from '../../../core/resources/apt/openpgp.ts'
import {
  aptRepository,
  authorizedKey,
  debconf,
  group,
  hostname,
  kernelModule,
  mount,
  nftTable,
  packages,
  Secret,
  sysctl,
  user,
} from '../../../index.ts'
import { NEIGHBOURS, type Subject, sources } from '../subject.ts'

const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl'
const OTHER_KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAfuCHKVTjquxvt6CM6tdG4SLp1Btn/nOeHHE5UOzRdf'
const KEYS = '/home/alice/.ssh/authorized_keys'

// apt reads the files of all installed packages each time, so only dpkg stays installed
const SMALL_APT = `
status=$(dpkg-query -s dpkg | sed '/^\\(Pre-\\)\\?Depends:/d'); printf '%s\\n\\n' "$status" >/var/lib/dpkg/status
rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/*`

/** Packages in the working directory: `app` has two versions and needs `lib`, and `theirs` is foreign. */
const PACKAGES = `
package() {
  mkdir -p work/DEBIAN work/opt/$1; echo $2 >work/opt/$1/version
  printf 'Package: %s\\nVersion: %s\\nArchitecture: all\\nMaintainer: x <x@example.com>\\nDescription: x\\n%b' "$@" >work/DEBIAN/control
  dpkg-deb -Znone -b work $1_$2.deb >/dev/null; rm -r work
  dpkg-deb -f $1_$2.deb
  printf 'Filename: ./%s\\nSize: %s\\nSHA256: %s\\n\\n' $1_$2.deb $(stat -c %s $1_$2.deb) $(sha256sum <$1_$2.deb | cut -c -64)
}
{ package app 1 'Depends: lib\\n'; package app 2 'Depends: lib\\n'; package lib 1 ''; package theirs 1 ''; } >Packages`

const table = (port: number) => {
  const rules = `chain in { type filter hook input priority filter; tcp dport ${port} drop; }`
  return [nftTable('inet web', { content: `table inet web\ndelete table inet web\ntable inet web {\n${rules}\n}\n` })]
}

const memory = (...options: readonly string[]) => [mount('/mnt/cache', { source: 'tmpfs', fsType: 'tmpfs', options })]

const answered = (name: string, word: string) => [
  debconf('shop/name', { type: 'string', value: name }),
  debconf('shop/word', { type: 'password', value: Secret.of('word', word) }),
]

export const SYSTEM: Readonly<Record<string, Subject>> = {
  hostname: {
    exports: ['hostname'],
    trial: () => ({
      foreign: `${NEIGHBOURS}\nhostname theirs; echo theirs >/etc/hostname`,
      declarations: { short: hostname('web-1'), long: hostname('mail.example.com') },
      edits: { renamed: 'hostname mine' },
      list: `printf 'name of the kernel\\t%s\\n' "$(cat /proc/sys/kernel/hostname)"`,
    }),
  },
  debconf: {
    exports: ['debconf'],
    trial: () => ({
      foreign: `${NEIGHBOURS}\necho 'shop shop/theirs boolean true' | debconf-set-selections`,
      declarations: { first: answered("it's # $(one)", 'open sesame'), second: answered('two, three', 'let me in') },
      edits: { answered: "echo 'shop shop/name string mine' | debconf-set-selections" },
      list: `cat /var/cache/debconf/config.dat /var/cache/debconf/passwords.dat |
  awk '/^Name: / { name = $2 } /^Value: / { print "answer " name "\\t" $0 }'`,
    }),
  },
  user: {
    exports: ['user'],
    trial: () => ({
      foreign: NEIGHBOURS,
      declarations: {
        plain: [user('shop', { uid: 4100, shell: '/bin/sh' })],
        member: [user('shop', { uid: 4100, shell: '/bin/bash', groups: ['web'] })],
        password: [user('shop', { uid: 4100, shell: '/bin/sh', password: Secret.of('password', 'open sesame') })],
        absent: [user('shop', { absent: true })],
      },
      edits: {
        'another shell': 'usermod -s /bin/false shop',
        'at home': '[ -d /home/shop ] && echo mine >/home/shop/mine',
      },
      // a new user gets a group and a home
      implied: /^(group shop|\/home\/shop[^:]*): exists/,
      // memberships are only added, and a home stays
      leftovers: /^user shop: groups|^\/home\/shop[^:]*: exists/,
      volatile: /^user shop: password/,
    }),
  },
  group: {
    exports: ['group'],
    trial: () => ({
      foreign: NEIGHBOURS,
      declarations: {
        first: [group('shop', { gid: 4100 })],
        second: [group('shop', { gid: 4200 })],
        absent: [group('shop', { absent: true })],
      },
      edits: { removed: 'groupdel shop' },
    }),
  },
  authorizedKey: {
    exports: ['authorizedKey'],
    trial: () => ({
      foreign: `${NEIGHBOURS}
mkdir -m 700 /home/alice/.ssh; echo '${OTHER_KEY} laptop' >${KEYS}; chmod 600 ${KEYS}; chown -R alice: /home/alice`,
      shared: [KEYS],
      declarations: {
        plain: [authorizedKey('alice', `${KEY} ci`)],
        limited: [authorizedKey('alice', `no-pty ${KEY} ci`)],
        absent: [authorizedKey('alice', `${KEY} ci`, { absent: true })],
      },
      edits: { 'saved on Windows': `sed -i 's/\\r*$/\\r/' ${KEYS}`, 'no last newline': `printf '# mine' >>${KEYS}` },
      // the resource names its key
      implied: /^line ".*OMqqnkV/,
      leftovers: /: ending$/,
    }),
  },
  packages: {
    exports: ['packages'],
    trial: () => ({
      foreign: `${NEIGHBOURS}${SMALL_APT}
mkdir /var/repository; cd /var/repository${PACKAGES}
dpkg -i theirs_1.deb >/dev/null
echo 'deb [trusted=yes] file:/var/repository ./' >/etc/apt/sources.list`,
      declarations: {
        held: packages([{ name: 'app', version: '1', hold: true }]),
        newer: packages([{ name: 'app', version: '2', hold: false }]),
        'a file': packages([{ name: 'app', path: '/var/repository/app_2.deb', hold: false }]),
        absent: packages.absent(['app']),
      },
      edits: { removed: 'dpkg -r --force-hold app' },
      // a package brings its files and what it depends on, and the latter stays
      implied: /^(\/opt\/(app|lib)[^:]*|package lib): /,
      leftovers: /^(\/opt\/lib[^:]*|package lib): exists/,
    }),
  },
  aptRepository: {
    exports: ['aptRepository'],
    programs: ['gpg'],
    trial: (t) => {
      const at = sources(
        t,
        `export GNUPGHOME=$PWD/keys; mkdir -m 700 keys${PACKAGES}
printf 'Date: %s\\nSHA256:\\n %s %s Packages\\n' "$(LC_ALL=C date -Ru)" $(sha256sum <Packages | cut -c -64) $(stat -c %s Packages) >Release
gpg -q --batch --passphrase '' --quick-generate-key a@example.com ed25519 sign never 2>/dev/null
gpg -q --batch --clearsign -o InRelease Release; gpg -q --export >key; gpgconf --kill all`,
      )
      const content = readFileSync(`${at}/key`)
      const key = { content, fingerprint: fingerprintsOf(keyringOf(content)) }
      const packed = execFileSync('tar', ['-cz', 'Packages', 'InRelease'], { cwd: at }).toString('base64')
      const from = (name: string) => [aptRepository('shop', { uris: [`file:/var/${name}`], suites: ['./'], key })]
      return {
        foreign: `${NEIGHBOURS}${SMALL_APT}
for name in stable testing; do mkdir /var/$name; echo ${packed} | base64 -d | tar -xzC /var/$name; done
mkdir -p /etc/apt/keyrings; echo '# theirs' >/etc/apt/sources.list.d/theirs.list`,
        declarations: { stable: from('stable'), testing: from('testing') },
        edits: { 'no key': 'rm /etc/apt/keyrings/shop*' },
        implied: /^\/etc\/apt\/(sources\.list\.d|keyrings)\/shop\.\w+: /,
      }
    },
  },
  sysctl: {
    exports: ['sysctl'],
    trial: () => ({
      foreign: `${NEIGHBOURS}\nmkdir -p /etc/sysctl.d`,
      declarations: { low: [sysctl('net.ipv4.ip_default_ttl', 50)], high: [sysctl('net.ipv4.ip_default_ttl', 90)] },
      edits: { changed: 'echo 70 >/proc/sys/net/ipv4/ip_default_ttl', forgotten: 'rm /etc/sysctl.d/*ttl*' },
      list: `cd /proc/sys/net/ipv4; grep . ip_default_ttl ip_forward | sed 's/^/setting net.ipv4./; s/:/\\t/'`,
      implied: /^\/etc\/sysctl\.d\/[^:]*caravan[^:]*ttl[^:]*: /,
    }),
  },
  kernelModule: {
    exports: ['kernelModule'],
    trial: () => ({
      foreign: `${NEIGHBOURS}\nmkdir -p /etc/modules-load.d`,
      // built into every kernel, because a machine must load nothing into this computer's
      declarations: { loaded: [kernelModule('printk')] },
      edits: { emptied: 'for file in /etc/modules-load.d/*printk*; do [ -f $file ] && : >$file; done' },
      implied: /^\/etc\/modules-load\.d\/caravan-printk\.conf: /,
    }),
  },
  nftTable: {
    exports: ['nftTable'],
    programs: ['nft'],
    trial: () => ({
      foreign: `${NEIGHBOURS}\nnft 'add table inet theirs; add chain inet theirs in; add rule inet theirs in tcp dport 25 drop'`,
      declarations: { first: table(8080), second: table(9090) },
      edits: { 'a chain more': 'nft add chain inet web more', removed: 'nft delete table inet web' },
      list: `nft list tables | while read -r table; do printf '%s\\t%s\\n' "$table" "$(nft -s list $table | tr -d '\\n')"; done`,
    }),
  },
  mount: {
    exports: ['mount'],
    trial: () => ({
      foreign: `${NEIGHBOURS}\nprintf '%s\\n' '# theirs' '/dev/sda1  /  ext4  defaults  0  1' >/etc/fstab`,
      shared: ['/etc/fstab'],
      declarations: {
        plain: memory('mode=755'),
        strict: memory('mode=755', 'noexec', 'nosuid'),
        frozen: memory('mode=755', 'ro'),
      },
      edits: { unmounted: 'umount /mnt/cache', 'a line more': "printf 'none /proc proc defaults' >>/etc/fstab" },
    }),
  },
}
