// One Nomad agent, as server and client. Its license (BUSL) lets us run it, but not ship it.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Host } from "../../support/namespaces.ts";
import type { Cleanup } from "../../support/peer-process.ts";
import { waitFor } from "../../support/wait.ts";

/** The ports are fixed, because the agent has a network namespace to itself. */
const API = "http://127.0.0.1:4646/v1";
const PATIENTLY = { withinMs: 120_000, everyMs: 50 };
const CONTROL_GROUPS = ["/sys/fs/cgroup/*/nomad", "/sys/fs/cgroup/nomad.slice"];

/** By default Nomad checks for updates, and probes the metadata addresses of clouds and the sockets of other programs. */
const CONFIG = `
  bind_addr = "127.0.0.1"
  disable_update_check = true
  advertise {
    http = "127.0.0.1"
    rpc = "127.0.0.1"
    serf = "127.0.0.1"
  }
  consul {
    auto_advertise = false
    server_auto_join = false
    client_auto_join = false
  }
  server {
    enabled = true
    bootstrap_expect = 1
  }
  client {
    enabled = true
    servers = ["127.0.0.1"]
    network_interface = "lo"
    cpu_total_compute = 4000
    options = {
      "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
      "driver.allowlist" = "raw_exec"
    }
  }
  plugin "raw_exec" {
    config { enabled = true }
  }
`;

export class Nomad {
  readonly #host: Host;
  readonly #directory: string;

  private constructor(host: Host, directory: string) {
    this.#host = host;
    this.#directory = directory;
  }

  /** Starts the agent in a network namespace that has only loopback. Use `ready` to wait for it. */
  static start(cleanup: Cleanup): Nomad {
    const directory = cleanup.temporaryDirectory("pi-controller-nomad-");
    const namespace = `pc${process.pid % 10_000}-nomad`;
    execFileSync("ip", ["netns", "add", namespace]);
    const host = new Host(namespace, "127.0.0.1", () => {});
    cleanup.add(() => host.remove());
    execFileSync("ip", ["-n", namespace, "link", "set", "lo", "up"]);
    if (globSync(CONTROL_GROUPS).length === 0) cleanup.add(removeControlGroups);

    writeFileSync(join(directory, "agent.hcl"), CONFIG);
    // In namespaces of their own, its executors and mounts end with it.
    const contained = ["setpriv", "--pdeathsig", "KILL", "unshare", "--pid", "--mount-proc", "--kill-child"];
    const command = ["nomad", "agent", "-config=agent.hcl", `-data-dir=${directory}/data`];
    const [program = "", ...args] = [...host.wrapper, ...contained, ...command];
    // The environment stays empty, so that no proxy, token or address of this computer reaches it.
    const agent = spawn(program, args, {
      cwd: directory,
      env: { PATH: process.env.PATH },
      stdio: ["ignore", "ignore", "inherit"],
    });
    const closed = once(agent, "close");
    cleanup.add(() => agent.kill("SIGKILL") && closed);
    return new Nomad(host, directory);
  }

  async ready(): Promise<void> {
    const hasReadyNode = async () => {
      const { body } = await this.#host.fetchJson(`${API}/nodes`);
      return (body as { Status: string }[]).some(({ Status }) => Status === "ready");
    };
    await waitFor("Nomad has a node", hasReadyNode, { ...PATIENTLY, everyMs: 250 });
  }

  /** Runs a batch job to its end. @returns the time from its submission until it ran, by its own clock reading */
  async timeStartMs(id: string): Promise<number> {
    const file = join(this.#directory, id);
    const task = {
      Name: "date",
      Driver: "raw_exec",
      Config: { command: "/bin/sh", args: ["-c", `date +%s%3N > ${file}`] },
    };
    const job = { ID: id, Type: "batch", TaskGroups: [{ Name: "date", Tasks: [task] }] };
    const submittedAtMs = Date.now();
    await this.#host.fetchJson(`${API}/jobs`, { method: "POST", body: JSON.stringify({ Job: job }) });
    const ranAtMs = await waitFor(
      "Nomad runs the job",
      () => Number(readFileSync(file, "utf8")) || undefined,
      PATIENTLY,
    );
    const isDead = async () =>
      ((await this.#host.fetchJson(`${API}/job/${id}`)).body as { Status: string }).Status === "dead";
    await waitFor("Nomad's job has ended", isDead, PATIENTLY);
    return ranAtMs - submittedAtMs;
  }
}

/** Nomad leaves its control groups behind. */
async function removeControlGroups(): Promise<void> {
  const removeAll = () => {
    const groups = globSync(CONTROL_GROUPS).flatMap((top) =>
      globSync("**/", { cwd: top }).map((path) => join(top, path)),
    );
    for (const group of groups.toSorted().toReversed()) rmdirSync(group);
    return true;
  };
  await waitFor("Nomad's control groups are removed", removeAll, { withinMs: 10_000 });
}
