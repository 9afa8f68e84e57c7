import { usesNewestPrograms } from "../newest-programs.ts";
import type { Cleanup } from "../peer-process.ts";
import { DOCKER_PACKAGES, installNewestPrograms } from "./docker.ts";
import { PORT } from "./installed-peer.ts";
import { installedSystem } from "./installed-system.ts";
import type { Machine } from "./machine.ts";
import { logIn, type MachineMesh, type MachineMeshOptions, startMachineMesh } from "./machine-mesh.ts";

const LAPTOP_PACKAGES = [
  "age",
  "avahi-daemon",
  "docker-registry",
  "libnss-mdns",
  "libnss3-tools",
  "restic",
  "wrk",
];
/** Debian's registry, which runs on the laptop and speaks plain HTTP. */
export const REGISTRY = "laptop:5000";
/** Debian's own configuration requires a login. */
const REGISTRY_CONFIG = `version: 0.1
storage: { filesystem: { rootdirectory: /var/lib/docker-registry } }
http: { addr: ":5000" }
`;
/** The mesh's root certificate on the laptop. */
export const ROOT_FILE = "/root/root.pem";

/** An empty unit file masks the unit. */
const masked = (...units: readonly string[]): Record<string, string> =>
  Object.fromEntries(units.map((unit) => [`etc/systemd/system/${unit}.service`, ""]));

/** Starts a mesh of machines with Docker, whose owner has allowed apps. */
export async function startDockerMesh(
  cleanup: Cleanup,
  names: readonly string[],
  options: Pick<MachineMeshOptions, "failureDetector" | "packageFile"> = {},
): Promise<MachineMesh> {
  const mesh = await startMachineMesh(cleanup, names, {
    ...options,
    kubernetes: false,
    packages: DOCKER_PACKAGES,
    files: {
      // `allow-apps` masks Caddy's own unit only when it installs Caddy itself.
      ...masked("caddy", "docker-registry"),
      "etc/docker/daemon.json": JSON.stringify({ "insecure-registries": [REGISTRY] }),
    },
  });
  if (usesNewestPrograms) await Promise.all(mesh.machines.map(installNewestPrograms));
  await Promise.all(mesh.machines.map((machine) => machine.run(["pi-controller", "allow-apps"])));
  return mesh;
}

/** A user's computer. It is no node, and resolves the names of apps with Avahi. */
export interface Laptop {
  readonly machine: Machine;
  /** Runs pictl as the mesh's admin, over HTTPS to the first node. Returns its output, or throws with it. */
  readonly pictl: MachineMesh["pictl"];
  /** Runs curl, which trusts only the mesh's root. Returns the body, or throws. */
  readonly curl: (...args: readonly string[]) => Promise<string>;
  /** Uploads an image archive of this computer to the mesh. */
  readonly uploadImage: (archive: string) => Promise<void>;
}

/** A computer with restic and age, which has never been in contact with the mesh. */
export async function bootStranger(cleanup: Cleanup, mesh: MachineMesh): Promise<Machine> {
  const system = await installedSystem(cleanup, mesh.packageFile, LAPTOP_PACKAGES);
  return mesh.lan.boot("stranger", masked("pi-controller", "docker-registry"), system);
}

export async function bootLaptop(cleanup: Cleanup, mesh: MachineMesh): Promise<Laptop> {
  const [first] = mesh.machines;
  const system = await installedSystem(cleanup, mesh.packageFile, LAPTOP_PACKAGES);
  const files = { ...masked("pi-controller"), "etc/docker/registry/config.yml": REGISTRY_CONFIG };
  const machine = await mesh.lan.boot("laptop", files, system);
  const root = await first.run(["curl", "--fail", "--silent", `http://127.0.0.1:${PORT}/root.pem`]);
  await machine.run(["tee", ROOT_FILE], root);
  const pictl = await logIn(machine, mesh.access, first);
  const curl = [
    "curl",
    "--silent",
    "--show-error",
    "--fail",
    "--connect-timeout",
    "5",
    "--cacert",
    ROOT_FILE,
  ];
  return {
    machine,
    pictl,
    curl: (...args) => machine.run([...curl, "--capath", "/nonexistent", ...args]),
    async uploadImage(archive) {
      await machine.copy(archive, "/root/image.tar");
      await pictl("apps", "images", "upload", "/root/image.tar", "--no-wait");
    },
  };
}
