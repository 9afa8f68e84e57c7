import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import type { Cleanup } from "./peer-process.ts";
import { waitFor } from "./wait.ts";

const CONFIG =
  "[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=no\nRateLimitIntervalSec=0\nForwardToSyslog=no\nForwardToWall=no\n";

/** A real journald that shares nothing with the machine's own. */
export interface Journald {
  /** Stands in for `/run/log/journal`. */
  readonly directory: string;
  /** Opens a stream like a service's standard output. Each line becomes an entry, and may start with a priority such as `<4>`. */
  openStream(identifier: string): Promise<Socket>;
}

/** Needs root: journald gets a temporary directory as its `/run`, in namespaces of its own. */
export async function startJournald(cleanup: Cleanup): Promise<Journald> {
  const run = cleanup.temporaryDirectory();
  for (const path of ["systemd/journald.conf.d", "systemd/journal", "log/journal"]) {
    mkdirSync(join(run, path), { recursive: true });
  }
  writeFileSync(join(run, "systemd/journald.conf.d/test.conf"), CONFIG);
  // journald does not start without a machine id, which a container may lack.
  writeFileSync(join(run, "machine-id"), `${"1".repeat(32)}\n`);
  const script = `mount --bind "$0/machine-id" /etc/machine-id && mount --bind "$0" /run && exec /lib/systemd/systemd-journald`;
  const child = spawn("unshare", ["--mount", "--net", "sh", "-c", script, run], {
    env: { ...process.env, SYSTEMD_LOG_TARGET: "console" },
    stdio: ["ignore", "ignore", "inherit"],
  });
  const exited = once(child, "exit");
  cleanup.add(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  const directory = join(run, "log/journal");
  await waitFor("journald has started", () => existsSync(join(directory, "1".repeat(32), "system.journal")));
  return {
    directory,
    async openStream(identifier) {
      // journald closes its half at once.
      const socket = connect({ path: join(run, "systemd/journal/stdout"), allowHalfOpen: true });
      cleanup.add(() => socket.destroy());
      await once(socket, "connect");
      // Identifier, unit, default priority, "parse prefixes", and three kinds of forwarding.
      socket.write(`${identifier}\n\n6\n1\n0\n0\n0\n`);
      return socket;
    },
  };
}
