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

${"-".repeat(WIDTH)}
KEEP THIS PAGE ON PAPER, AWAY FROM YOUR RASPBERRY PIS.

What the key opens
  All backups that this mesh has made since the date above. It does not log
  anybody in, and changes nothing in a mesh that runs. Anyone with this page
  and a backup can make a copy of the mesh, with its users and their tokens.

If you lose this page
  Nothing stops. Create a new kit on the page "Backups" while the mesh still
  runs: backups from then on open with the new one. Earlier ones can no longer
  be opened by anybody. If the page was stolen, also delete earlier backups.

To get your mesh back when all Pis are lost
  1. Get a backup: a file that ends in .age, from a copy that you
     downloaded or from where the mesh copied its backups to.
  2. Install Pi-Controller on a Raspberry Pi, and open its page.
  3. Choose "Restore from a backup", and enter the set-up code that the Pi
     shows, the file and the key above.
  4. Log in with your old password. If you forgot it, choose a new one there.
  5. Add the other Pis as you did before. On the page "Backups", tell each
     whose place it takes.
  6. If you had Kubernetes clusters: upload the files that end in their names
     on the same page, and choose "Restore cluster".

Without Pi-Controller
  age --decrypt --identity key.txt backup.age | tar --extract --gzip
  with the key in key.txt. age is a free program: https://age-encryption.org
`;
}

/** Groups the digits of a mesh's id, to make it easier to compare. */
export function meshFingerprint(id: string): string {
  return id.match(/.{1,4}/g)?.join(" ") ?? id;
}
