import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { Cleanup, type PeerProcess, startMesh } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const WITHIN = { withinMs: 45_000 };
const SECRET = "correct horse battery";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let peers: readonly PeerProcess[];
let directory: string;
let env: NodeJS.ProcessEnv;

/** Starts pictl. @param line its own arguments @param command what follows `--` */
function start(line: string, ...command: readonly string[]) {
  const args = [...line.split(" "), ...(command.length === 0 ? [] : ["--", ...command])];
  const child = spawn(join(bundleDirectory, "pictl"), args, {
    cwd: directory,
    env,
    stdio: ["ignore", "pipe", "pipe"],
  });
  cleanup.add(() => child.kill("SIGKILL"));
  const output = { stdout: "", stderr: "" };
  for (const stream of ["stdout", "stderr"] as const) {
    child[stream].setEncoding("utf8").on("data", (text: string) => {
      output[stream] += text;
    });
  }
  const ended = new Promise<typeof output & { readonly code: number | null }>((resolve) => {
    child.on("close", (code) => resolve({ ...output, code }));
  });
  return { child, ended, output };
}

const pictl = (line: string, ...command: readonly string[]) => start(line, ...command).ended;
const sortedLines = (text: string): string[] => text.trimEnd().split("\n").toSorted();

beforeAll(async () => {
  peers = await startMesh(cleanup, 3, { meshName: "home" });
  const [first] = peers;
  if (first === undefined) throw new Error("Three peers were started");
  directory = cleanup.temporaryDirectory();
  env = {
    ...process.env,
    NODE: process.execPath,
    PICTL_CONFIG: join(directory, "config.json"),
    PICTL_PASSWORD: first.access.password,
    API_KEY: SECRET,
  };
  expect(await pictl(`login ${first.url} --user ${first.access.userName}`)).toMatchObject({ code: 0 });
}, 120_000);

describe("pictl run", { timeout: 60_000 }, () => {
  it("passes arguments unchanged to all nodes, and prefixes every line", async () => {
    const { code, stderr, stdout } = await pictl(
      "run --all",
      "printf",
      "%s\r\x1b[2K%s",
      "$HOME; *",
      "--help",
    );
    expect({ code, stderr }).toEqual({
      code: 0,
      stderr: expect.stringContaining("Succeeded on 3 of 3 nodes\n"),
    });
    expect(sortedLines(stdout)).toEqual(
      peers.flatMap(({ name }) => [`${name} | $HOME; *`, `${name} | --help`]),
    );
  });

  it("exits with the job's code, and keeps its output for later", async () => {
    const { code, stderr } = await pictl(
      "run pi-b pi-c --name failing --shell",
      "echo out; echo oops >&2; exit 3",
    );
    expect(code).toBe(3);
    expect(stderr).toContain("pi-b | oops\n");
    expect(stderr).toMatch(/pi-b: failed \(.*3.*\)\npi-c: failed \(.*3.*\)\nSucceeded on 0 of 2 nodes\n$/);
    expect(await pictl("jobs logs failing --node pi-c")).toEqual({
      code: 0,
      stdout: "pi-c | out\n",
      stderr: "pi-c | oops\n",
    });
  });

  it("runs a job file with a script, a secret and files", async () => {
    writeFileSync(join(directory, "in.txt"), "key: ");
    writeFileSync(join(directory, "job.sh"), 'cp in.txt out.txt\r\necho "$API_KEY" >> out.txt\r\n');
    writeFileSync(
      join(directory, "job.yaml"),
      "name: files\nnode: pi-b\nscript: job.sh\nsecret: API_KEY\ninput-file: in.txt\noutput-file: out.txt\n",
    );
    expect(await pictl("run -f job.yaml")).toMatchObject({ code: 0 });
    expect(readFileSync(join(directory, "out.txt"), "utf8")).toBe(`key: ${SECRET}\n`);
    const { stdout } = await pictl("jobs get files -o json");
    expect(stdout).toContain("API_KEY");
    expect([stdout, ...peers.map(({ log }) => log)].join()).not.toContain(SECRET);
  });

  it("passes Ctrl-C on to a job that runs anywhere", async () => {
    const script =
      'trap "echo bye; exit 7" INT; echo "token $PI_CONTROLLER_FENCING_TOKEN"; while :; do sleep 0.2; done';
    const { child, ended, output } = start("run --shell", script);
    await waitFor("the job's first line", () => /token \d+\n/.test(output.stdout), WITHIN);
    child.kill("SIGINT");
    expect(await ended).toMatchObject({ code: 7, stdout: expect.stringMatching(/^pi-. \| bye$/m) });
  });

  it("says why a job fits nowhere, and cancels it at Ctrl-C", async () => {
    const { child, ended, output } = start("run --memory 900G", "true");
    const plan = await pictl("run --memory 900G --dry-run", "true");
    expect(plan).toMatchObject({ code: 1, stdout: expect.stringMatching(/^pi-c .*not enough memory/m) });
    await waitFor("the reason", () => output.stderr.includes("pi-c: not enough memory"), WITHIN);
    child.kill("SIGINT");
    expect(await ended).toMatchObject({ code: 130 });
  });

  it("starts a service, which runs until it is deleted", async () => {
    expect(await pictl("run pi-c --service --name idle --shell", "echo up; exec sleep 600")).toMatchObject({
      code: 0,
      stdout: "idle\n",
    });
    const { child, ended, output } = start("jobs logs idle --follow");
    await waitFor("the service's output", () => output.stdout === "pi-c | up\n", WITHIN);
    child.kill("SIGINT");
    await ended;
    expect((await pictl("jobs list")).stdout).toMatch(/^idle +running +pi-c +always/m);
    expect(await pictl("jobs delete idle --yes")).toMatchObject({ code: 0 });
  });
});
