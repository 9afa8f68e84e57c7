// The parts of jobs that carry confidential data: terminals, secrets and files. Users talk to pi-a, and everything runs on pi-b.
// Features: jobs
import { execFile, spawn } from "node:child_process";
import { hash, randomBytes, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { promisify } from "node:util";
import {
  downloadOutputFile,
  getJob,
  hasJobEnded,
  type Job,
  openTerminal,
  submitJob,
  uploadJobFile,
} from "@pi-controller/jobs/contract";
import { ifThere } from "@pi-controller/runtime";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { encodingsOf } from "../support/secrets.ts";
import { waitFor } from "../support/wait.ts";

const PICTL = join(bundleDirectory, "pictl");
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.pseudoTerminal))("on another node", () => {
  let a: PeerProcess;
  let b: PeerProcess;

  beforeAll(async () => {
    [a, b] = await startMesh(cleanup, 2, { flags: ["--log-level", "debug"] });
  });

  const auditOf = async (peer: PeerProcess) =>
    JSON.stringify((await peer.request("/api/v2/audit?limit=200")).body);

  /** The logs, API responses and files of both peers that contain a text, in any encoding. */
  async function placesWith(text: string): Promise<string[]> {
    const places = new Map<string, Buffer>();
    for (const peer of [a, b]) {
      places.set(`log of ${peer.name}`, Buffer.from(peer.log));
      places.set(`audit log of ${peer.name}`, Buffer.from(await auditOf(peer)));
      places.set(`jobs of ${peer.name}`, Buffer.from(JSON.stringify(await peer.request("/api/v2/jobs"))));
      // A running peer deletes temporary files, and directories too, which fails the listing.
      const list = () => readdir(peer.dataDirectory, { recursive: true, withFileTypes: true });
      for (const entry of await waitFor(`a list of the files of ${peer.name}`, list)) {
        const path = join(entry.parentPath, entry.name);
        if (entry.isFile()) places.set(path, (await ifThere(readFile(path))) ?? Buffer.alloc(0));
      }
    }
    const forms = encodingsOf(text);
    return [...places]
      .filter(([, bytes]) => forms.some((form) => bytes.includes(form)))
      .map(([place]) => place);
  }

  /** Logs in with pictl, and runs `pictl shell pi-b` in a terminal of 100 by 30 characters. */
  async function startShell() {
    const env = {
      ...process.env,
      NODE: process.execPath,
      SHELL: "/bin/sh",
      PICTL,
      PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
      PICTL_PASSWORD: a.access.password,
    };
    const { fingerprint256 } = new X509Certificate(await (await fetch(`${a.url}/root.pem`)).text());
    const login = [
      "login",
      a.url.replace("http:", "https:"),
      "--user",
      "admin",
      "--fingerprint",
      fingerprint256,
    ];
    await promisify(execFile)(PICTL, login, { env });
    const command = 'stty cols 100 rows 30; exec "$PICTL" shell pi-b';
    const child = spawn("script", ["--quiet", "--return", "--command", command, "/dev/null"], { env });
    onTestFinished(() => void child.kill("SIGKILL"));
    let screen = "";
    child.stdout.on("data", (data: Buffer) => (screen += data.toString()));
    return {
      type: (text: string) => void child.stdin.write(text),
      shows: (pattern: RegExp) => expect.poll(() => screen).toMatch(pattern),
      exited: once(child, "exit"),
    };
  }

  async function succeeds({ id }: Job): Promise<Job> {
    const ended = async () => {
      const job = await clientOf(a).call(getJob, { id });
      return hasJobEnded(job) ? job : undefined;
    };
    const job = await waitFor("the job ends", ended);
    expect(job).toMatchObject({ state: "succeeded", reason: null });
    return job;
  }

  it("a terminal does not open without the user's password", async () => {
    const request = { node: await nodeOf(b), columns: 80, rows: 24, password: "not-the-right-password" };
    await expect(clientOf(a).call(openTerminal, request)).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });

  it("pictl shell forwards the size, Ctrl-C and the exit code, and audits only the opening", async () => {
    const typed = `typed-${randomBytes(8).toString("hex")}`;
    const { exited, shows, type } = await startShell();
    await shows(/[$#] $/);
    type(`stty size; sh -c 'echo ${typed} $((6 * 7)); exec sleep 600'\r`);
    await shows(new RegExp(`30 100\\s+${typed} 42`));
    type("\x03");
    await shows(/\^C[^]*[$#] $/);
    type("exit 7\r");
    expect(await exited).toEqual([7, null]);

    await expect.poll(() => auditOf(a)).toContain("terminals.open");
    await expect.poll(() => auditOf(b)).toContain("terminals.start");
    const events = async () => JSON.stringify((await a.request("/api/v2/events?limit=100")).body);
    await expect.poll(events).toContain("jobs.terminal.closed");
    // Without systemd, the screen is in a file until the terminal has been removed.
    expect((await placesWith(typed)).filter((place) => !/terminal-\w+\/output/.test(place))).toEqual([]);
  });

  it("a job gets its input file and secret, and its output file is downloaded", async () => {
    const client = clientOf(a);
    const [node, content, secret] = [
      await nodeOf(b),
      randomBytes(1_500_000),
      randomBytes(12).toString("hex"),
    ];
    const input = await client.upload(uploadJobFile, { fileName: "in.bin" }, new Blob([content]));
    const job = await client.call(submitJob, {
      script: 'cp in.bin out.bin; printf %s "$TOKEN" | sha256sum > sum; ln -s /etc/passwd link',
      placement: { kind: "nodes", nodes: [node] },
      inputs: [input],
      outputs: ["out.bin", "sum", "link"],
      secrets: { TOKEN: secret },
    });
    const run = (await succeeds(job)).latestRuns[0]?.id ?? "";
    const download = async (name: string) =>
      buffer((await client.download(downloadOutputFile, { node, run, name })).content);
    expect((await download("out.bin")).equals(content)).toBe(true);
    expect((await download("sum")).toString()).toContain(hash("sha256", secret));
    await expect(download("link")).rejects.toMatchObject({ code: "NOT_FOUND" });
    expect(await placesWith(secret)).toEqual([]);
  });

  it("a job that can run anywhere gets its secret from the nodes that hold it", async () => {
    const secret = randomBytes(12).toString("hex");
    const script = `printf %s "$TOKEN" | sha256sum | grep -q ${hash("sha256", secret)}`;
    await succeeds(await clientOf(a).call(submitJob, { script, secrets: { TOKEN: secret } }));
    expect(await placesWith(secret)).toEqual([]);
  });
});
