import { spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Grant } from "@pi-controller/locks/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { repositoryRoot } from "../../scripts/processes.ts";
import { Cleanup, type PeerProcess, startMesh } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const PATIENT = { withinMs: 60_000, everyMs: 100 };
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let a: PeerProcess;
let b: PeerProcess;
let c: PeerProcess;
let env: NodeJS.ProcessEnv;

const post = (peer: PeerProcess, name: string, verb: string, body: object = {}) =>
  peer.send("POST", `/api/v1/locks/${encodeURIComponent(name)}/${verb}`, body);

async function hold(peer: PeerProcess, name: string): Promise<Grant> {
  const answer = await post(peer, name, "acquire", { ttlMs: 120_000, waitMs: 8_000 });
  expect(answer).toMatchObject({ status: 200 });
  return answer.body as Grant;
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

/** Runs a command under a lock that ignores SIGTERM if told to, and that has started a process of its own. */
async function startLocked(name: string, flags: readonly string[], prelude = "") {
  const run = pictl("lock", name, ...flags, "--", "sh", "-c", `${prelude} sleep 300 & echo $!; wait`);
  const pid = await waitFor("the command starts", () => /^(\d+)\n/.exec(run.output.stdout)?.[1], PATIENT);
  const stat = `/proc/${pid}/stat`;
  const isGone = () => !existsSync(stat) || readFileSync(stat, "utf8").includes(") Z ");
  return { ...run, gone: () => waitFor("the command's own child is gone", isGone, PATIENT) };
}

beforeAll(async () => {
  [a, b, c] = (await startMesh(cleanup, 3, { meshName: "home" })) as [PeerProcess, PeerProcess, PeerProcess];
  env = {
    ...process.env,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_PASSWORD: a.access.password,
  };
  const { fingerprint256 } = new X509Certificate(await (await fetch(`${a.url}/root.pem`)).text());
  const url = a.url.replace("http:", "https:");
  const login = pictl("login", url, "--user", "admin", "--fingerprint", fingerprint256);
  expect(await login.ended).toMatchObject({ code: 0 });
}, 120_000);

it("stores nothing until a lock is used, and then lets any peer renew and release it", async () => {
  expect((await a.request("/api/v1/locks")).body).toEqual({ items: [] });
  expect((await a.request("/api/v1/lock-voters")).body).toMatchObject({ epoch: 0 });
  expect([a, b, c].filter((peer) => existsSync(join(peer.dataDirectory, "lock-voter")))).toEqual([]);

  const { lease, token } = await hold(a, "garden/pump");
  expect(await post(b, "garden/pump", "acquire")).toMatchObject({
    status: 409,
    body: { detail: "Lock garden/pump is held by admin" },
  });
  expect(await post(b, "garden/pump", "renew", { lease })).toMatchObject({ status: 200, body: { token } });
  expect(await post(c, "garden/pump", "release", { lease })).toMatchObject({ status: 204 });
  expect((await hold(c, "garden/pump")).token).toBeGreaterThan(token);
  expect(await post(a, "garden/pump", "renew", { lease })).toMatchObject({ status: 409 });
  expect(await post(a, "jobs/mine", "acquire")).toMatchObject({ status: 400 });
  for (const peer of [a, b, c]) expect(peer.log).not.toContain(lease);
});

describe.concurrent("pictl lock", () => {
  it("waits for the lock, and passes on the token and the exit code", async () => {
    const { lease, token } = await hold(b, "deploy");
    const run = pictl("lock", "deploy", "--", "sh", "-c", "echo $PI_CONTROLLER_FENCING_TOKEN; exit 42");
    await waitFor("pictl waits", () => run.output.stderr.includes("held by admin. Waiting"), PATIENT);
    await post(b, "deploy", "release", { lease });
    const { code, stdout } = await run.ended;
    expect(code).toBe(42);
    expect(Number(stdout)).toBeGreaterThan(token);
    expect(await b.request("/api/v1/locks/deploy")).toMatchObject({ status: 404 });
  });

  it("passes on a signal", async () => {
    const run = await startLocked("signal", []);
    run.child.kill("SIGTERM");
    expect(await run.ended).toMatchObject({ code: 143 });
  });

  it("kills a stubborn command when an admin revokes the lock, which is audited", async () => {
    const run = await startLocked("stubborn", ["--ttl", "8s"], "trap '' TERM;");
    expect(await post(b, "stubborn", "revoke")).toMatchObject({ status: 200, body: { isRevoked: true } });
    expect(await run.ended).toMatchObject({ code: 6, stderr: expect.stringContaining("Lost lock stubborn") });
    await run.gone();
    expect(JSON.stringify((await b.request("/api/v1/audit")).body)).toContain("locks.revoke");
  });

  it("kills the command even if pictl itself is suspended", async () => {
    const run = await startLocked("suspended", ["--ttl", "8s"]);
    run.child.kill("SIGSTOP");
    await run.gone();
    run.child.kill("SIGCONT");
    expect(await run.ended).toMatchObject({ code: 6 });
  });
});

it("keeps a lease while two of three voters are killed and one comes back", async () => {
  const { lease, token } = await hold(a, "boiler");
  // A voter that has missed the grant adopts the lease at a renewal, and stores it at the next.
  await waitFor(
    "the voter has stored the lease",
    async () => {
      await post(a, "boiler", "renew", { lease });
      return [a, b].every((peer) =>
        readFileSync(join(peer.dataDirectory, "lock-voter"), "utf8").includes(lease),
      );
    },
    PATIENT,
  );
  await Promise.all([b.kill("SIGKILL"), c.kill("SIGKILL")]);
  expect(await post(a, "boiler", "renew", { lease })).toMatchObject({ status: 503 });
  cleanup.peer(await b.again());
  const renewed = await waitFor(
    "a majority answers again",
    async () => {
      const answer = await post(a, "boiler", "renew", { lease });
      return answer.status !== 503 && answer;
    },
    PATIENT,
  );
  expect(renewed).toMatchObject({ status: 200, body: { token } });
});
