export interface KitFacts {
  readonly mesh: { readonly id: string; readonly name: string; readonly displayName?: string | undefined };
  /** `AGE-SECRET-KEY-1…` */
  readonly key: string;
  readonly createdAt: string;
  readonly createdBy: string;
}

const WIDTH = 76;

/** The emergency kit as one printable page. */
export function kitText({ createdAt, createdBy, key, mesh }: KitFacts): string {
  const name = mesh.displayName === undefined ? mesh.name : `${mesh.displayName} (${mesh.name})`;
  return `PI-CONTROLLER EMERGENCY KIT
${"=".repeat(WIDTH)}

Mesh         ${name}
Fingerprint  ${meshFingerprint(mesh.id)}
Created      ${createdAt.slice(0, 10)} by ${createdBy}

Key
${key}
The same in groups, for typing into Pi-Controller: ${inGroups(key)}

${"-".repeat(WIDTH)}
KEEP THIS PAGE ON PAPER, AWAY FROM YOUR RASPBERRY PIS.

Confirm this kit before you rely on it: type the end of its key on the
"Backups" page, or into: pictl backups confirm-kit

What the key is for
  It decrypts backups, and resets a forgotten password. ANYONE WITH THIS
  PAGE AND ONE OF YOUR PIS, OR ITS CARD, CAN BECOME AN ADMIN. With this page
  and a backup, they can copy the mesh, including its users and tokens.

If you forgot your password or lost your second factor
  Choose "Forgot your password?" on a Pi's login page, and follow the steps.

If you lose this page
  The mesh keeps working. Create a new kit on the "Backups" page while it is
  still running; later backups use the new key. Earlier backups can no longer
  be decrypted. If this page was stolen, also delete the earlier backups.

To restore your mesh after losing all Pis
  1. Get a backup: an .age file that you downloaded, or from a target.
  2. Install Pi-Controller on a Raspberry Pi. Mount your backup drive as
     before. If you had apps, run: sudo pi-controller allow-apps
  3. On its page, choose "Restore from a backup". Enter its set-up code, the
     file, the key above, and your password (or a new one).
  4. Confirm which of your old Pis this one is wired like. Its devices,
     rules, jobs and settings come back, and its outputs start.
  5. Read the result, which lists anything that is left for you to do.
  6. If you had more Pis, add them, and choose "Replace" under "Backups".
  7. For each cluster, upload its file there, and choose "Restore cluster".

Without Pi-Controller
  age --decrypt --identity key.txt backup.age | tar --extract --gzip
  with the key in key.txt. age is a free program: https://age-encryption.org
`;
}

function inGroups(key: string): string {
  const prefixLength = key.lastIndexOf("-") + 2;
  const groups = key.slice(prefixLength).match(/.{1,4}/g) ?? [];
  return `${key.slice(0, prefixLength)}\n${groups.join(" ")}`;
}

/** Groups the digits of a mesh's id, to make it easier to compare. */
export function meshFingerprint(id: string): string {
  return id.match(/.{1,4}/g)?.join(" ") ?? id;
}
