// Features: all
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import type { NodePage, SessionStatus } from "@pi-controller/schema";
import { hasSoftwareTpm, startSoftwareTpm } from "@pi-controller/trust/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { loadConfig } from "../../peer/src/config/config.ts";
import { createPeer, type Peer } from "../../peer/src/create-peer.ts";
import { createLog } from "../../peer/src/log.ts";
import {
  type AskApi,
  askAt,
  bearer,
  claimMesh,
  createJoinToken,
  joinByToken,
  type MeshAccess,
  setupCodeIn,
} from "../../scripts/mesh-setup.ts";
import { k3sProgram } from "../support/k3s-program.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

/** Damage that a power cut, a failing card or a mistaken `mv` can do to a file. */
const damages: Readonly<Record<string, (path: string, bytes: number) => void>> = {
  empty: (path) => truncateSync(path),
  "cut short": (path, bytes) => truncateSync(path, Math.floor(bytes / 2)),
  "full of zeros": (path, bytes) => writeFileSync(path, Buffer.alloc(bytes)),
  // Can be opened, and gives an input/output error when it is read, as a bad block does.
  unreadable(path) {
    rmSync(path);
    symlinkSync("/proc/self/mem", path);
  },
  missing: (path) => rmSync(path),
  "a folder": (path) => {
    rmSync(path);
    mkdirSync(path);
  },
};

/** Files whose loss only an admin can repair. */
const MEMBERSHIP = /^(identity\.key|trust\.db)/;

interface Running {
  readonly peer: Peer;
  readonly ask: AskApi;
  readonly directory: string;
  /** Where others connect. */
  readonly address: string;
  readonly log: string[];
}

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Starts a peer in this process, which takes a tenth of the time of a process of its own. */
const start = (directory: string, ...flags: readonly string[]) => startWith({}, directory, ...flags);

async function startWith(
  env: Readonly<Record<string, string>>,
  directory: string,
  ...flags: readonly string[]
): Promise<Running> {
  const config = await loadConfig({
    argv: [
      ...["--data-dir", directory, "--name", directory.endsWith("keeper") ? "keeper" : "victim"],
      ...["--listen", "127.0.0.1", "--no-mdns", "--port", "0", "--mesh-port", "0"],
      ...["--board", "simulated-pi-4", "--log-format", "json", ...flags],
    ],
    env: {},
  });
  const lines: string[] = [];
  const log = await createLog(config, {}, { write: (line) => void lines.push(line) });
  const peer = await createPeer(config, { log, version: "0.0.0", env }, (error) => lines.push(String(error)));
  await peer.start(new AbortController().signal);
  const address = /"addresses":\["([^"]+)"/.exec(lines.join(""))?.[1] ?? "";
  return { peer, ask: (path, init) => askAt(peer.url())(path, init), directory, address, log: lines };
}

/** Uses `--recover` only if the peer asks for it. */
function startOrRecover(directory: string, ...flags: readonly string[]): Promise<Running> {
  return start(directory, ...flags).catch((error: unknown) => {
    const text = error instanceof Error ? error.message : String(error);
    if (!text.includes("--recover") || !text.includes(directory)) throw error;
    return start(directory, ...flags, "--recover");
  });
}

describe("a peer whose files are damaged", () => {
  let keeper: Running;
  let access: MeshAccess;
  /** Data directory of a peer that was killed, so nothing was flushed by a clean shutdown. */
  let sound: string;

  beforeAll(async () => {
    const directory = cleanup.temporaryDirectory();
    keeper = await start(join(directory, "keeper"));
    cleanup.add(() => keeper.peer.stop());
    access = await claimMesh(keeper.ask, { code: await setupCodeIn(keeper.directory), meshName: "damage" });
    const tokenFile = join(directory, "join-token");
    writeFileSync(tokenFile, await createJoinToken(keeper.ask, access), { mode: 0o600 });
    const joining = await start(join(directory, "victim"), "--join-token-file", tokenFile);
    await joinByToken({ ask: keeper.ask, access }, joining);
    // LevelDB turns its log into a table file when it is opened again.
    await joining.peer.stop();
    const victim = await start(joining.directory, "--join", keeper.address);
    const sent = await fetch(`${victim.peer.url()}/api/v2/k3s-releases/v1.37.2+k3s1/k3s-arm64`, {
      method: "PUT",
      headers: bearer(access),
      // Three pieces of the file store, and small enough to copy for every case.
      body: k3sProgram(2_500_000),
    });
    expect(sent.status).toBe(201);
    const { node } = (await victim.ask("/api/v2/session")).body as SessionStatus;
    const pin = { node, resource: "GPIO17", mode: { kind: "output" }, ttlMs: null };
    expect(await send(victim.ask, "/api/v2/pins", pin)).toBe(201);
    expect(await send(keeper.ask, "/api/v2/nodes", { address: "127.1.0.7", name: "printer" })).toBe(201);
    await waitFor("the victim knows the printer", () => knowsPrinter(victim.ask));
    sound = join(directory, "sound");
    cpSync(victim.directory, sound, { recursive: true });
    await victim.peer.stop();
    expect(filesOf(sound)).toContainEqual(expect.stringMatching(/\.ldb$/));
    // Files that only some nodes have. A damaged one has no content that matters.
    for (const name of ["restored.json", "shared-backup-targets", "cluster-keys", "accepted-signatures"])
      writeFileSync(join(sound, name), "{ ... }");
  });

  const send = async (ask: AskApi, path: string, body: object) => {
    const headers = { ...bearer(access), "content-type": "application/json" };
    return (await ask(path, { method: "POST", headers, body: JSON.stringify(body) })).status;
  };
  const knowsPrinter = async (ask: AskApi) => {
    const { status, body } = await ask("/api/v2/nodes", { headers: bearer(access) });
    return status === 200 && (body as NodePage).items.some(({ name }) => name === "printer");
  };
  const tellsOfTpm = async (ask: AskApi) => {
    const { body } = await ask("/api/v2/nodes?name=victim", { headers: bearer(access) });
    return (body as NodePage).items.some(({ keysInTpm }) => keysInTpm === true);
  };
  const filesOf = (directory: string) =>
    readdirSync(directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name).slice(directory.length + 1))
      // Files of the simulated machine represent the operating system's.
      .filter((file) => !file.startsWith("simulated-machine"))
      .sort();

  it("starts, with --recover if it asks for that, and gets the shared state back", async () => {
    const problems: string[] = [];
    // A regular expression that selects files, for debugging.
    const only = process.env.DAMAGE;
    const files = filesOf(sound).filter((file) => only === undefined || new RegExp(only).test(file));
    expect(files.length).toBeGreaterThan(0);
    for (const [index, file] of files.entries()) {
      for (const [damage, spoil] of Object.entries(damages)) {
        const directory = join(sound, "..", `case-${index}-${damage.replaceAll(" ", "-")}`);
        cpSync(sound, directory, { recursive: true });
        spoil(join(directory, file), statSync(join(directory, file)).size);
        const problem = await problemAfter(directory, file).catch((error: unknown) => String(error));
        if (problem !== undefined) problems.push(`${file}, ${damage}: ${problem}`);
        rmSync(directory, { recursive: true });
      }
    }
    expect(problems).toEqual([]);
  }, 600_000);

  it("also starts if it is unclaimed, with --recover if necessary", async () => {
    const unclaimed = await start(join(sound, "..", "unclaimed"));
    await unclaimed.peer.stop();
    const files = filesOf(unclaimed.directory);
    expect(files).toContain("identity.key");
    for (const file of files) {
      for (const [damage, spoil] of Object.entries(damages)) {
        const directory = join(sound, "..", "unclaimed-case");
        cpSync(unclaimed.directory, directory, { recursive: true });
        spoil(join(directory, file), statSync(join(directory, file)).size);
        const outcome = await startOrRecover(directory).then(({ peer }) => peer.stop(), String);
        expect.soft(outcome, `${file}, ${damage}`).toBeUndefined();
        rmSync(directory, { recursive: true });
      }
    }
  });

  it.each(["trust.db", "identity.key"])("is admitted to its mesh again after %s was lost", async (file) => {
    const directory = join(sound, "..", `without-${file}`);
    cpSync(sound, directory, { recursive: true });
    for (const name of readdirSync(directory)) if (name.startsWith(file)) rmSync(join(directory, name));
    const tokenFile = join(directory, "..", `token-without-${file}`);
    writeFileSync(tokenFile, await createJoinToken(keeper.ask, access), { mode: 0o600 });
    const running = await start(directory, "--recover", "--join-token-file", tokenFile);
    try {
      await joinByToken({ ask: keeper.ask, access }, running);
      await waitFor("it knows the printer", () => knowsPrinter(running.ask));
    } finally {
      await running.peer.stop();
    }
  });

  it.skipIf(!hasSoftwareTpm())(
    "starts with the TPM that sealed its keys, and only as a new node without it",
    async () => {
      const directory = join(sound, "..", "in-tpm");
      cpSync(sound, directory, { recursive: true });
      const identity = () => readFileSync(join(directory, "identity.key"), "utf8");
      const plain = identity();
      const place = join(sound, "..", "tpm");
      mkdirSync(place);
      const tpm = await startSoftwareTpm(place);
      cleanup.add(() => tpm.stop());
      const flags = ["--tpm", "--join", keeper.address];
      for (const _start of ["seals them", "opens them"]) {
        const running = await startWith(tpm.env, directory, ...flags);
        try {
          expect(identity()).not.toContain(plain.trim());
          await waitFor("others are told", () => tellsOfTpm(keeper.ask));
        } finally {
          await running.peer.stop();
        }
      }
      await expect(start(directory, ...flags)).rejects.toThrow(/its original machine.*--recover/);
      const anew = await start(directory, ...flags, "--recover");
      const { state } = (await anew.ask("/api/v2/session")).body as SessionStatus;
      await anew.peer.stop();
      expect(state).toBe("unclaimed");
    },
  );

  /** @returns the expectation that a peer with this damage fails to meet */
  async function problemAfter(directory: string, file: string): Promise<string | undefined> {
    const running = await startOrRecover(directory, "--join", keeper.address);
    try {
      const { state } = (await running.ask("/api/v2/session")).body as SessionStatus;
      if (state === "unclaimed") return MEMBERSHIP.test(file) ? undefined : "it has left its mesh";
      await waitFor("it knows the printer", () => knowsPrinter(running.ask));
      return undefined;
    } finally {
      await running.peer.stop();
    }
  }
});
