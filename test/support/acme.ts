import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { outsideAuthority } from "@pi-controller/trust/own-certificates-testing";
import { Daemon } from "./daemon.ts";
import { askFrom } from "./from-host.ts";
import type { Host } from "./namespaces.ts";
import type { Cleanup } from "./peer-process.ts";

const ZONE = `$ORIGIN example.org.
$TTL 1
@ SOA ns hostmaster 1 60 60 600 1
@ NS ns
ns A 127.0.0.1
`;

export interface AcmeServers {
  readonly directoryUrl: string;
  /** The file with the root of Pebble's own HTTPS certificate. */
  readonly serverRootFile: string;
  /** The file with the root of the certificates that Pebble issues. */
  readonly rootFile: string;
  /** The secret of the TSIG key `lego`, which may update the zone. */
  readonly tsigSecret: string;
}

/** Starts Knot, as the name server of example.org, and Pebble on a host's loopback. The namespace keeps their fixed ports private. */
export async function startAcmeServers(cleanup: Cleanup, host: Host): Promise<AcmeServers> {
  const directory = cleanup.temporaryDirectory();
  const save = (name: string, text: string) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const start = (command: readonly string[], readyText: string) => {
    const daemon = new Daemon([...host.wrapper, ...command]);
    cleanup.add(() => daemon.kill());
    return daemon.start((log) => log.includes(readyText));
  };

  const tsigSecret = randomBytes(32).toString("base64");
  const knot = save("knot.conf", knotConfig(directory, save("zone", ZONE), tsigSecret));
  await start(["/usr/sbin/knotd", "--config", knot], "loaded, serial");

  const authority = await outsideAuthority();
  const { cert, key } = await authority.issue(["localhost"]);
  const pebble = {
    listenAddress: "127.0.0.1:14000",
    managementListenAddress: "127.0.0.1:15000",
    certificate: save("pebble.crt", cert),
    privateKey: save("pebble.key", key),
  };
  const config = save("pebble.json", JSON.stringify({ pebble }));
  const withoutRandomFaults = [
    "env",
    "PEBBLE_VA_NOSLEEP=1",
    "PEBBLE_WFE_NONCEREJECT=0",
    "PEBBLE_AUTHZREUSE=0",
  ];
  await start(
    [...withoutRandomFaults, "pebble", "-config", config, "-dnsserver", "127.0.0.1:53"],
    "ACME directory",
  );
  const root = await askFrom(host, "https://127.0.0.1:15000/roots/0");
  return {
    directoryUrl: "https://localhost:14000/dir",
    serverRootFile: save("server-root.pem", authority.root),
    rootFile: save("root.pem", root.text),
    tsigSecret,
  };
}

function knotConfig(directory: string, zoneFile: string, tsigSecret: string): string {
  return `server:
  rundir: ${directory}
  listen: 127.0.0.1@53
log:
  - target: stderr
    any: info
database:
  storage: ${directory}
key:
  - id: lego
    algorithm: hmac-sha256
    secret: ${tsigSecret}
acl:
  - id: lego
    key: lego
    action: update
zone:
  - domain: example.org
    file: ${zoneFile}
    acl: lego
`;
}

/** A host whose programs find names in an /etc/hosts of their own. */
export function withHostsFile(cleanup: Cleanup, host: Host, addresses: Readonly<Record<string, string>>) {
  const file = join(cleanup.temporaryDirectory(), "hosts");
  const lines = Object.entries({ localhost: "127.0.0.1", ...addresses }).map(
    ([name, address]) => `${address} ${name}\n`,
  );
  writeFileSync(file, lines.join(""));
  // `ip netns exec` also creates a mount namespace.
  const wrapper = [...host.wrapper, "sh", "-c", `mount --bind ${file} /etc/hosts && exec "$@"`, "sh"];
  return {
    wrapper,
    /** @returns what the command prints @throws if it fails */
    async run(command: readonly string[]): Promise<string> {
      const [program = "", ...args] = [...wrapper, ...command];
      return (await promisify(execFile)(program, args)).stdout;
    },
  };
}
