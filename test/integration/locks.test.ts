// Features: locks
import { spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Grant } from "@pi-controller/locks/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { repositoryRoot } from "../../scripts/processes.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type JsonAnswer, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const UNDECIDED = [503, 504];
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let a: PeerProcess;
let b: PeerProcess;
let c: PeerProcess;
let env: NodeJS.ProcessEnv;

const send = (peer: PeerProcess, name: string, verb: string, body: object = {}) =>
  peer.send("POST", `/api/v2/locks/${encodeURIComponent(name)}/${verb}`, body);

/** Repeats a request while the voters are too slow to decide it, as a client should. */
function decided(request: () => Promise<JsonAnswer>): Promise<JsonAnswer> {
  const ask = async () => {
    const answer = await request();
    return UNDECIDED.includes(answer.status) ? undefined : answer;
  };
  return waitFor("the voters decide", ask);
}

const post = (...request: Parameters<typeof send>) => decided(() => send(...request));

function hold(peer: PeerProcess, name: string): Promise<Grant> {
  const acquire = async () => {
    const { body, status } = await send(peer, name, "acquire", { ttlMs: 300_000, waitMs: 1_000 });
    if (status !== 200) throw new Error(JSON.stringify(body));
    return body as Grant;
  };
  return waitFor(`lock ${name} is granted`, acquire);
}

function pictl(...args: readonly string[]) {
  const child = spawn(process.execPath, [join(repositoryRoot, "dist/pictl.mjs"), ...args], { env });
  cleanup.add(() => child.kill("SIGKILL"));
  const output = { stdout: "", stderr: "" };
  for (const stream of ["stdout", "stderr"] as const) {
    child[stream].setEncoding("utf8").on("data", (text: string) => {
      output[stream] += text;
    });
  }
  const ended = once(child, "close").then(([code]) => ({ code: code as number, ...output }));
  return { child, output, ended };
}

/** Runs a command under a lock. It starts a child that ignores SIGTERM, if `isStubborn`. */
async function startLocked(name: string, ttl: string, { isStubborn = false } = {}) {
  const child = `${isStubborn ? 'trap "" TERM; ' : ""}echo $$; exec sleep 300`;
  const run = pictl("mesh", "locks", "run", name, "--ttl", ttl, "--", "sh", "-c", `sh -c '${child}' & wait`);
  const pid = await waitFor("the command starts", () => /^(\d+)\n/.exec(run.output.stdout)?.[1]);
  return { ...run, isChildGone: () => hasEnded(pid) };
}

function hasEnded(pid: string): boolean {
  try {
    return readFileSync(`/proc/${pid}/stat`, "utf8").includes(") Z ");
  } catch {
    return true;
  }
}

beforeAll(async () => {
  [a, b, c] = await startMesh(cleanup, 3);
  env = {
    ...process.env,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_PASSWORD: a.access.password,
  };
  const { fingerprint256 } = new X509Certificate(await (await fetch(`${a.url}/root.pem`)).text());
  const url = a.url.replace("http:", "https:");
  const login = pictl("login", url, "--user", "admin", "--fingerprint", fingerprint256);
  expect(await login.ended).toMatchObject({ code: 0 });
});

it("stores nothing until a lock is used, and then lets any peer renew and release it", async () => {
  expect((await a.request("/api/v2/locks")).body).toEqual({ items: [] });
  expect((await a.request("/api/v2/lock-voters")).body).toMatchObject({ epoch: 0 });
  expect([a, b, c].filter((peer) => existsSync(join(peer.dataDirectory, "lock-voter")))).toEqual([]);

  const { lease, token } = await hold(a, "garden/pump");
  // Voters that were slow at first join later, and no test here is about a change of voters.
  await expect
    .poll(async () => (await a.request("/api/v2/lock-voters")).body)
    .toMatchObject({ toleratedFailures: 1 });
  await expect
    .poll(() => send(b, "garden/pump", "acquire"))
    .toMatchObject({ status: 409, body: { detail: "Lock garden/pump is held by admin" } });
  expect(await post(b, "garden/pump", "renew", { lease })).toMatchObject({ status: 200, body: { token } });
  expect(await post(c, "garden/pump", "release", { lease })).toMatchObject({ status: 204 });
  expect((await hold(c, "garden/pump")).token).toBeGreaterThan(token);
  expect(await post(a, "garden/pump", "renew", { lease })).toMatchObject({ status: 409 });
  expect(await post(a, "jobs/mine", "acquire")).toMatchObject({ status: 400 });
  for (const peer of [a, b, c]) expect(peer.log).not.toContain(lease);
});

describe.concurrent("pictl mesh locks run", () => {
  it("waits for the lock, and passes on the token and the exit code", async () => {
    const { lease, token } = await hold(b, "deploy");
    const script = "echo $PI_CONTROLLER_FENCING_TOKEN; exit 42";
    const run = pictl("mesh", "locks", "run", "deploy", "--ttl", "5m", "--", "sh", "-c", script);
    await waitFor("pictl waits", () => run.output.stderr.includes("Waiting..."));
    expect(run.output.stdout).toBe("");
    await post(b, "deploy", "release", { lease });
    const { code, stdout } = await run.ended;
    expect(code).toBe(42);
    expect(Number(stdout)).toBeGreaterThan(token);
    await waitFor("it is released", async () => (await b.request("/api/v2/locks/deploy")).status === 404);
  });

  it("leaves the taking and releasing of a lock in the audit log", async () => {
    const { body } = await post(b, "traced", "acquire");
    await post(b, "traced", "release", { lease: (body as { lease: string }).lease });
    const records = ["locks.acquire", "locks.release"].map((action) =>
      expect.objectContaining({ action, target: "traced", outcome: "allowed" }),
    );
    await expect
      .poll(async () => (await b.request("/api/v2/audit")).body)
      .toMatchObject({ items: expect.arrayContaining(records) });
  });

  it("passes on a signal, and kills a child that ignores it", async () => {
    const run = await startLocked("signal", "5m", { isStubborn: true });
    run.child.kill("SIGTERM");
    expect(await run.ended).toMatchObject({ code: 143 });
    expect(run.isChildGone()).toBe(true);
  });

  // These two last a third of their TTL and nearly all of it. A busy machine must start the command well within that TTL.
  it("stops the command when an admin revokes the lock, which is audited", async () => {
    const run = await startLocked("revoked", "45s");
    expect(await post(b, "revoked", "revoke")).toMatchObject({ status: 200, body: { isRevoked: true } });
    expect(await run.ended).toMatchObject({ code: 6, stderr: expect.stringContaining("Lost lock revoked") });
    expect(run.isChildGone()).toBe(true);
    expect(JSON.stringify((await b.request("/api/v2/audit")).body)).toContain("locks.revoke");
  });

  it("kills the command even if pictl itself is suspended", async () => {
    const run = await startLocked("suspended", "18s");
    run.child.kill("SIGSTOP");
    await waitFor("the command's child is gone", run.isChildGone);
    run.child.kill("SIGCONT");
    expect(await run.ended).toMatchObject({ code: 6 });
  });
});

it("keeps a lease while two of three voters are killed and one comes back", async () => {
  const { lease, token } = await hold(a, "boiler");
  // A voter that has missed the grant adopts the lease at a renewal, and stores it at the next.
  await waitFor("the voter has stored the lease", async () => {
    await post(a, "boiler", "renew", { lease });
    return [a, b].every((peer) =>
      readFileSync(join(peer.dataDirectory, "lock-voter"), "utf8").includes(lease),
    );
  });
  await Promise.all([b.kill("SIGKILL"), c.kill("SIGKILL")]);
  expect(UNDECIDED).toContain((await send(a, "boiler", "renew", { lease })).status);
  cleanup.peer(await b.again(["--join", a.meshAddress]));
  expect(await post(a, "boiler", "renew", { lease })).toMatchObject({ status: 200, body: { token } });
});
