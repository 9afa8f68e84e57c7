import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { buildHelper } from "../../../scripts/build-helper.ts";
import { repositoryRoot } from "../../../scripts/processes.ts";
import type { Cleanup } from "../peer-process.ts";
import type { Machine } from "./machine.ts";

export const PROGRAM = "/usr/lib/pi-controller";

/** Installs the programs that run as root, and no peer, so that a test can call the root actions itself. */
export async function installRootPrograms(cleanup: Cleanup, machine: Machine): Promise<void> {
  const directory = cleanup.temporaryDirectory();
  await buildHelper(directory);
  mkdirSync(machine.path(PROGRAM));
  await machine.copy(process.execPath, `${PROGRAM}/node`);
  for (const name of ["helper-program.mjs", "helper.mjs", "apps-program.mjs", "apps.mjs", "card.mjs"])
    await machine.copy(join(directory, name), `${PROGRAM}/${name}`);
  for (const unit of ["helper.socket", "helper.service", "card.service"]) {
    const path = `usr/lib/systemd/system/pi-controller-${unit}`;
    await machine.copy(join(repositoryRoot, "packaging/files", path), `/${path}`);
  }
  await machine.run(["groupadd", "--system", "pi-controller"]);
  await machine.run(["systemctl", "enable", "--now", "pi-controller-helper.socket"]);
}

const REPACK = `mkdir /srv/packages; cd /srv/packages
for name; do
  mkdir -p $name/DEBIAN
  dpkg-query --listfiles $name | grep ^/ | tar -c --no-recursion --ignore-failed-read -T - | tar -x -C $name
  for part in preinst postinst prerm postrm conffiles; do cp /var/lib/dpkg/info/$name.$part $name/DEBIAN/$part || true; done
  dpkg-query --status $name | sed '/^Status:/d; /^Conffiles:/d; /^ \\//d' > $name/DEBIAN/control
  dpkg-deb -Znone --build $name $name.deb
  { cat $name/DEBIAN/control; echo "Filename: ./$name.deb"; stat --format='Size: %s' $name.deb
    echo "SHA256: $(sha256sum < $name.deb | cut -c-64)"; echo; } >> Packages
  rm -r $name
done
echo force-unsafe-io > /etc/dpkg/dpkg.cfg.d/fast
dpkg --purge "$@"
rm -rf /var/lib/apt/lists/*
echo 'deb [trusted=yes] file:/media/packages ./' > /etc/apt/sources.list`;

/**
 * Packs installed Debian packages into a repository, and purges them, because machines reach no mirror.
 *
 * @returns a function that makes the repository available to apt
 */
export async function moveToRepository(
  machine: Machine,
  packages: readonly string[],
): Promise<() => Promise<unknown>> {
  await machine.run(["sh", "-ec", REPACK, "sh", ...packages]);
  return () => machine.run(["ln", "--symbolic", "/srv/packages", "/media/packages"]);
}
