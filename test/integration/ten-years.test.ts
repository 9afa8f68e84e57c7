// Features: all
// A mesh is set up with a token like that of `pictl login`, and then left alone. Each test builds on the one before it.
import { rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { NewApiToken } from "@pi-controller/schema";
import { listSignatures } from "@pi-controller/signatures/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ownState } from "../../peer/src/storage/data-directory.ts";
import type { MeshAccess } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { bearerOf, makeJoinToken } from "../support/acts.ts";
import { SettableClock } from "../support/fake-time.ts";
import { allConnected, Cleanup, joinByToken, PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { trustOf } from "../support/revocations.ts";
import { kindsTestedElsewhere, type Send, sendWith, signedKinds } from "../support/signed-kinds.ts";
import { startScene } from "../support/signed-scene.ts";
import { PATIENCE_MS } from "../support/wait.ts";

const DAY_SECONDS = 86_400;
/** Just short of the longest life of a token, because the test watches the mesh with one. */
const TEN_YEARS = 3_649;
const SLOW = { timeout: 5 * PATIENCE_MS };
const lastingKinds = Object.keys(signedKinds).filter((kind) => signedKinds[kind]?.whenLapsed !== "history");

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let home: PeerProcess;
let office: PeerProcess;
let login: NewApiToken;
/** Its token signs nothing. */
let observer: MeshAccess;
let env: Readonly<Record<string, string>>;
let storesOnDay122: object;

const asObserver = (peer: PeerProcess): Send => sendWith(peer, bearerOf(observer.apiToken));

describe.skipIf(skipWithout(capabilities.fakeTime))("a mesh that was set up with a 90-day token", () => {
  beforeAll(async () => {
    const { scene } = await startScene(cleanup);
    ({ home, office } = scene);
    const { password, userName } = scene.author;
    const createToken = async (name: string, expiresInDays: number) =>
      (await scene.send("POST", "api-tokens", { name, expiresInDays, password })) as NewApiToken;
    login = await createToken("pictl", 90);
    observer = { ...home.access, userName, password, apiToken: (await createToken("observer", 3_650)).token };
    const send = sendWith(home, bearerOf(login.token));
    await addDoorbell(send, scene.homeId, (await office.session()).node);
    for (const { make } of Object.values(signedKinds)) await make?.({ ...scene, send });
  }, 10 * PATIENCE_MS);

  it("covers every declared kind of record that such a mesh can make", async () => {
    const { kinds } = await clientOf(home).call(listSignatures, {});
    expect([...Object.keys(signedKinds), ...kindsTestedElsewhere].sort()).toEqual(kinds.toSorted());
  });

  it("announces the token when it is used on day 80", SLOW, async () => {
    await restartOnDay(80);
    await sendWith(home, bearerOf(login.token))("GET", "devices");
    await expect
      .poll(() => asObserver(office)("GET", "events?type=security.credential.expiring"))
      .toMatchObject({
        items: [{ data: { name: "pictl", userName: "bob", message: expect.stringContaining("14 days") } }],
      });
  });

  it("has every kind of record in effect on day 122", SLOW, async () => {
    await restartOnDay(122);
    for (const peer of [home, office]) await expectAllInEffect(peer);
    storesOnDay122 = storesOf(home);
  });

  it("has every kind of record in effect after ten years", SLOW, async () => {
    await restartOnDay(TEN_YEARS);
    for (const peer of [home, office]) await expectAllInEffect(peer);
  });

  it("stores no more signatures or tokens than on day 122", () => {
    expect(storesOf(home)).toEqual(storesOnDay122);
  });

  it("still lets a rule run a job whose role switches a device on another node", async () => {
    // After the restart, outputs refuse commands until their node has heard from the others.
    await expect.poll(() => asObserver(home)("POST", "devices/button/state", { value: "on" })).toBeDefined();
    await expect
      .poll(() => asObserver(office)("GET", "devices/bell"))
      .toMatchObject({ state: { values: { on: 1 } } });
  });

  it("still opens the window for Debian's updates", async () => {
    expect(await asObserver(home)("GET", "debian-updates")).toHaveProperty(
      "window.nextAt",
      expect.any(String),
    );
  });

  it("tells the token's holder that it has expired", async () => {
    await expect(sendWith(home, bearerOf(login.token))("GET", "devices")).rejects.toThrow("has expired");
  });

  it("puts every kind of record into effect on a new node", SLOW, async () => {
    const directory = cleanup.temporaryDirectory();
    const file = join(directory, "join-token");
    writeFileSync(file, (await makeJoinToken(home)).token, { mode: 0o600 });
    const attic = await start({ name: "attic", dataDirectory: join(directory, "attic") }, [
      "--join-token-file",
      file,
    ]);
    await joinByToken(home, attic);
    await expectAllInEffect(attic);
  });

  it("ends the signatures on other nodes when the expired token is revoked as stolen", async () => {
    await asObserver(home)("POST", `api-tokens/${login.id}/revoke`, {
      password: observer.password,
      stolen: true,
    });
    const problems = async () =>
      (await clientOf(office).call(listSignatures, { user: "bob" })).items.map(
        ({ problem }) => problem?.code,
      );
    await expect.poll(async () => [...new Set(await problems())]).toEqual(["credential-revoked"]);
  });
});

/** A button whose rule runs a job, which uses its role to switch a bell on. */
async function addDoorbell(send: Send, buttonNode: string, bellNode: string): Promise<void> {
  await send("POST", "devices", { name: "button", node: buttonNode, kind: "switch", virtual: true });
  await send("POST", "devices", { name: "bell", node: bellNode, kind: "switch", virtual: true });
  const program = `fetch(process.env.PICTL_URL + "/api/v2/devices/bell/state", { method: "POST", body: '{"value":"on"}',
    headers: { authorization: "Bearer " + process.env.PICTL_TOKEN, "content-type": "application/json" } })`;
  await send("POST", "jobs", {
    name: "ring",
    role: "operator",
    command: [process.execPath, "--eval", program],
    schedule: { cron: "@yearly" },
    paused: true,
    placement: { kind: "nodes", nodes: [buttonNode] },
  });
  const when = { type: "change", device: "button", to: "on" };
  await send("POST", "rules", { name: "ring", when, actions: [{ type: "job", job: "ring" }] });
}

async function start(
  { dataDirectory, name }: Pick<PeerProcess, "dataDirectory" | "name">,
  flags: readonly string[] = [],
): Promise<PeerProcess> {
  const options = { name, dataDirectory, env, access: observer, flags: ["--no-mdns", ...flags] };
  return cleanup.peer(await PeerProcess.start(options));
}

async function restartOnDay(day: number): Promise<void> {
  await Promise.all([home.kill("SIGTERM"), office.kill("SIGTERM")]);
  // Without its note, a node deletes old data at once instead of after a day.
  for (const { dataDirectory } of [home, office]) rmSync(join(dataDirectory, ownState.stateFiles.clock.name));
  const clock = new SettableClock(join(cleanup.temporaryDirectory(), "clock"), day * DAY_SECONDS);
  // The offset never changes, so the file need not be reread.
  env = { ...clock.env, FAKETIME_NO_CACHE: "0" };
  home = await start(home);
  office = await start(office, ["--join", home.meshAddress]);
  await allConnected([home, office]);
}

async function expectAllInEffect(peer: PeerProcess): Promise<void> {
  async function state(): Promise<object> {
    const { items } = await clientOf(peer).call(listSignatures, {});
    return {
      lapsed: items.filter(({ problem }) => problem !== null).map(({ description }) => description),
      missing: lastingKinds.filter((kind) => !items.some((each) => each.kind === kind && each.inEffect)),
    };
  }
  await expect.poll(state, { message: peer.name }).toEqual({ lapsed: [], missing: [] });
}

function storesOf(peer: PeerProcess): object {
  return {
    acceptedBytes: statSync(join(peer.dataDirectory, "accepted-signatures")).size,
    tokens: trustOf(cleanup, peer).apiTokens.size,
  };
}
