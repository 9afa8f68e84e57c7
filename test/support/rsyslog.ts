import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import type { Cleanup } from "./peer-process.ts";

/** Debian's rsyslog on loopback, with inputs like those in docs/guides/logs.md. */
export class Rsyslog {
  readonly ports: { readonly tcp: number; readonly tls: number };
  /** Its self-signed certificate for 127.0.0.1. */
  readonly ca: string;
  readonly #directory: string;
  #child: ChildProcess | undefined;

  private constructor(directory: string, ports: Rsyslog["ports"]) {
    this.#directory = directory;
    this.ports = ports;
    this.ca = readFileSync(join(directory, "server.pem"), "utf8");
  }

  /** Does not wait until it listens, since forwarders retry. */
  static async start(cleanup: Cleanup): Promise<Rsyslog> {
    const directory = cleanup.temporaryDirectory();
    const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=syslog";
    const files = "-addext subjectAltName=IP:127.0.0.1 -keyout server.key -out server.pem";
    execFileSync("openssl", `${request} ${files}`.split(" "), { cwd: directory, stdio: "pipe" });
    const [tcp = 0, tls = 0] = await freePorts(2);
    writeFileSync(join(directory, "rsyslog.conf"), configuration(directory, { tcp, tls }));
    const rsyslog = new Rsyslog(directory, { tcp, tls });
    cleanup.add(() => rsyslog.kill());
    rsyslog.run();
    return rsyslog;
  }

  run(): void {
    const args = ["-n", "-i", "NONE", "-f", join(this.#directory, "rsyslog.conf")];
    this.#child = spawn("/usr/sbin/rsyslogd", args, { stdio: ["ignore", "ignore", "inherit"] });
  }

  async kill(): Promise<void> {
    if (this.#child?.kill("SIGKILL")) await once(this.#child, "exit");
  }

  /** @returns the messages as rsyslog has parsed them: `host|facility.severity|app|msgid|text` */
  lines(input: keyof Rsyslog["ports"]): string[] {
    const path = join(this.#directory, `${input}.log`);
    return existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
  }
}

function configuration(directory: string, { tcp, tls }: Rsyslog["ports"]): string {
  const ruleset = (name: string) =>
    `ruleset(name="${name}") { action(type="omfile" file="${directory}/${name}.log" template="parsed") }`;
  return `
global(workDirectory="${directory}" maxMessageSize="32k" defaultNetstreamDriverCAFile="${directory}/server.pem"
  defaultNetstreamDriverCertFile="${directory}/server.pem" defaultNetstreamDriverKeyFile="${directory}/server.key")
module(load="imtcp")
template(name="parsed" type="string" string="%hostname%|%pri-text%|%app-name%|%msgid%|%msg%\\n")
${ruleset("tcp")}
${ruleset("tls")}
input(type="imtcp" address="127.0.0.1" port="${tcp}" ruleset="tcp")
input(type="imtcp" address="127.0.0.1" port="${tls}" ruleset="tls"
  streamDriver.name="ossl" streamDriver.mode="1" streamDriver.authMode="anon")
*.* stop
`;
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return ports;
}
