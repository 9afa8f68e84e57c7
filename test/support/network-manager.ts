import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { vi } from "vitest";
import type { Cleanup } from "./peer-process.ts";

export interface NetworkManager {
  /** Leads nmcli to this instance. */
  readonly env: Readonly<Record<string, string>>;
  readonly nmcli: (...args: string[]) => Promise<string>;
  /** Its log so far, at debug level. */
  readonly log: () => string;
}

const BUS_POLICY = '<allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/>';
const ISOLATE =
  'mount -t sysfs none /sys && mount -t tmpfs none /run && mount -t tmpfs none /var/lib && exec "$@"';
const STARTED_WITHIN_MS = 60_000;

/**
 * Starts the real NetworkManager on a D-Bus of its own, in namespaces that have only a loopback interface.
 *
 * @param packagedSettings takes the place of /usr/lib/NetworkManager/conf.d
 */
export async function startNetworkManager(
  cleanup: Cleanup,
  packagedSettings: string,
): Promise<NetworkManager> {
  const directory = cleanup.temporaryDirectory("pi-controller-nm-");
  const path = (name: string) => join(directory, name);
  const address = `unix:path=${path("bus")}`;
  const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", LC_ALL: "C", DBUS_SYSTEM_BUS_ADDRESS: address };
  const start = (program: string, args: readonly string[]) => {
    const child = spawn(program, args, { env });
    cleanup.add(() => child.kill("SIGKILL"));
    return child;
  };
  mkdirSync(path("profiles"));
  writeFileSync(
    path("bus.conf"),
    `<busconfig><listen>${address}</listen><policy context="default">${BUS_POLICY}</policy></busconfig>`,
  );
  writeFileSync(
    path("main.conf"),
    `[main]\nplugins=keyfile\ndns=none\nauth-polkit=false\nhostname-mode=none\n[keyfile]\npath=${path("profiles")}\n`,
  );
  await once(start("dbus-daemon", [`--config-file=${path("bus.conf")}`, "--print-address"]).stdout, "data");
  const daemon = start("unshare", [
    ...[
      "--net",
      "--mount",
      "--uts",
      "sh",
      "-c",
      ISOLATE,
      "sh",
      "NetworkManager",
      "--debug",
      "--log-level=debug",
    ],
    `--config=${path("main.conf")}`,
    `--config-dir=${path("conf.d")}`,
    `--system-config-dir=${packagedSettings}`,
  ]);
  let log = "";
  for (const output of [daemon.stdout, daemon.stderr]) {
    output.on("data", (chunk: Buffer) => {
      log += chunk.toString();
    });
  }
  const nmcli = async (...args: string[]) => (await promisify(execFile)("nmcli", args, { env })).stdout;
  await vi.waitFor(() => nmcli("device", "show", "lo"), STARTED_WITHIN_MS);
  return { env, nmcli, log: () => log };
}
