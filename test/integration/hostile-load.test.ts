import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { PROTOCOL } from "@pi-controller/schema";
import { toBase64Url } from "@pi-controller/trust";
import { encodeMessage, HELLO_METHOD, NONCE_BYTES, PROVE_METHOD } from "@pi-controller/trust/testing";
import { afterAll, describe, expect, it } from "vitest";
import type { ApiAnswer } from "../../scripts/mesh-setup.ts";
import { json, logIn, nodeOf } from "../support/acts.ts";
import { askFrom } from "../support/from-address.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { startStranger } from "../support/strangers.ts";

/** Each attacker has its own address; the honest user is at 127.0.0.1. */
const ATTACKERS = ["127.0.0.21", "127.0.0.22", "127.0.0.23"];
const WARM_UP_MS = 3_000;
const LOAD_MS = 6_000;
const MIN_ATTEMPTS = 500;
const MIN_REQUESTS = 50;
/** Allows under 4 kB for each of ten thousand attempts. */
const MAX_GROWTH_BYTES = 40 * 1024 * 1024;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** As on the smallest Pi, so that garbage is collected early. */
const SMALL_HEAP = { NODE_OPTIONS: "--max-semi-space-size=1 --max-old-space-size=64" };

/** Resident memory of a process. */
function rssOf({ pid }: PeerProcess): number {
  const kilobytes = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  return Number(kilobytes) * 1024;
}

interface Tally {
  attempts: number;
  /** Requests that succeeded but should have been rejected. */
  readonly admitted: string[];
}

function note(tally: Tally, what: string, answer: ApiAnswer | undefined): void {
  tally.attempts++;
  if (answer !== undefined && answer.status < 400) tally.admitted.push(`${what} ${answer.status}`);
}

describe("under attack from three unauthenticated connections", () => {
  it("a member keeps serving its users, admits no one, and its memory stays flat", async () => {
    const [member] = await startMesh(cleanup, 1, { env: SMALL_HEAP });
    const options = { name: "pi-p", dataDirectory: cleanup.temporaryDirectory(), flags: ["--no-mdns"] };
    const pending = cleanup.peer(await PeerProcess.start({ ...options, env: SMALL_HEAP }));
    const tally: Tally = { attempts: 0, admitted: [] };
    const tryApi = async (from: string, url: string, request: Parameters<typeof askFrom>[2], what: string) =>
      note(tally, what, await askFrom(from, url, request).catch(() => undefined));
    const [one = "", two = "", three = ""] = ATTACKERS;
    const { request: askPending, node } = await pendingContact(pending);
    const attacks = [
      async () => {
        const body = { userName: "admin", password: randomBytes(9).toString("hex") };
        await tryApi(one, `${member.url}/api/v2/session`, json("POST", body), "login");
        const authorization = `Bearer pic_${"0".repeat(16)}_${toBase64Url(randomBytes(32))}`;
        await tryApi(one, `${member.url}/api/v2/nodes`, { headers: { authorization } }, "token");
        await knock(one, Number(/\/tcp\/(\d+)/.exec(member.meshAddress)?.[1]));
      },
      async () => {
        const code = randomBytes(10).toString("hex").toUpperCase();
        const setUp = { code, meshName: "evil", userName: "eve", password: "correct-horse-battery" };
        await tryApi(two, `${pending.url}/api/v2/setup`, json("POST", setUp), "set-up");
        const approval = { code, password: "correct-horse-battery" };
        const path = `/api/v2/pending-nodes/${node}/approve`;
        await tryApi(two, member.url + path, json("POST", approval), "approval");
      },
      async () => {
        const nonce = toBase64Url(randomBytes(NONCE_BYTES));
        const proof = toBase64Url(randomBytes(32));
        const hello = { version: PROTOCOL, meshId: "0".repeat(32), nonce };
        const answer = await askPending(HELLO_METHOD, hello);
        await askPending(PROVE_METHOD, { attempt: answer?.["nonce"] ?? nonce, proof }).then((proven) => {
          tally.attempts++;
          if (proven?.["proof"] !== undefined) tally.admitted.push("proof");
        });
        await tryApi(three, `${member.url}/api/v2/mesh/leave`, json("POST", { password: "x" }), "leave");
      },
    ];

    const failures: string[] = [];
    /** Lasts longer on a busy machine, until there are enough samples. */
    const useHonestly = async (forMs: number): Promise<void> => {
      let requests = 0;
      const untilMs = performance.now() + forMs;
      const untilAttempts = tally.attempts + MIN_ATTEMPTS;
      while (performance.now() < untilMs || tally.attempts < untilAttempts || requests < MIN_REQUESTS) {
        const { status } = await member.request("/api/v2/nodes");
        requests++;
        if (status !== 200) failures.push(`nodes ${status}`);
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    };

    // Memory is measured between attacks, because each password check holds 64 MB while it runs.
    await during(attacks, () => useHonestly(WARM_UP_MS));
    const before = { member: rssOf(member), pending: rssOf(pending) };
    await during(attacks, async () => {
      await useHonestly(LOAD_MS);
      // Password logins work too: a queue of wrong passwords does not lock the user out.
      await expect(logIn(member, member.access)).resolves.toHaveProperty("cookie");
    });
    expect(rssOf(member) - before.member).toBeLessThan(MAX_GROWTH_BYTES);
    expect(rssOf(pending) - before.pending).toBeLessThan(MAX_GROWTH_BYTES);
    expect(failures).toEqual([]);
    expect(tally.admitted).toEqual([]);
    expect((await pending.session()).state).toBe("unclaimed");
    expect((await member.nodes()).map(({ name }) => name)).toEqual(["pi-a"]);
  });
});

/** Repeats each attack while `work` runs, and waits for the last attempts to end. */
async function during<T>(attacks: readonly (() => Promise<void>)[], work: () => Promise<T>): Promise<T> {
  const stop = new AbortController();
  const loops = attacks.map(async (attack) => {
    while (!stop.signal.aborted) await attack();
  });
  try {
    return await work();
  } finally {
    stop.abort();
    await Promise.all(loops);
  }
}

/** Sends a request to a pending node over libp2p. An error counts as no answer. */
async function pendingContact(pending: PeerProcess) {
  const { addressBook, network } = await startStranger(cleanup, { meshName: "pending" });
  const node = await nodeOf(pending);
  addressBook.add(node, [pending.meshAddress]);
  const request = async (method: string, message: object): Promise<Record<string, string> | undefined> => {
    try {
      const answer = await network.request(node, method, encodeMessage(message), { timeoutMs: 3_000 });
      return JSON.parse(Buffer.from(answer).toString()) as Record<string, string>;
    } catch {
      return undefined;
    }
  };
  return { request, node };
}

/** Sends some garbage to the mesh port, and hangs up. */
function knock(localAddress: string, port: number): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: "127.0.0.1", localAddress }, () => socket.end(randomBytes(300)));
    socket.setTimeout(500, () => socket.destroy());
    socket.on("error", () => resolve());
    socket.on("close", () => resolve());
    socket.resume();
  });
}
