// Makes a mesh of the demo's peers and adds the samples, or resumes the mesh that their data directories hold.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  claimMesh,
  createAccess,
  createJoinToken,
  FIRST_USER,
  joinByToken,
  type MeshAccess,
  randomPassword,
  setupCodeIn,
} from "../mesh-setup.ts";
import { loadPreparation } from "./build.ts";
import type { DemoClusters } from "./clusters.ts";
import { createDemoHome, type DemoDevice, greenhouseDevices, houseDevices } from "./home.ts";
import type { DemoOptions } from "./options.ts";
import type { DemoPeer } from "./peer.ts";
import { createDemoCluster, holdDemoPins } from "./rack.ts";

/** The login of the mesh, for the next start with the same `--data-dir`. */
const LOGIN_FILE = "login.json";
/** Exists until all peers of a new mesh have joined. Later, a peer that is no member has left or was added, and needs approval. */
const UNFINISHED_FILE = "first-start-unfinished";

type Login = Pick<MeshAccess, "userName" | "password">;
type Standing = "member" | "waiting for approval" | "did not start: see above";

export interface MeshSetup extends Pick<DemoOptions, "directory" | "isEmpty"> {
  readonly first: DemoPeer;
  readonly others: readonly DemoPeer[];
  readonly clusters: DemoClusters;
  /** Reports a failure after which the mesh is still worth having. */
  readonly warn: (message: string) => void;
}

export interface StartedMesh {
  /** In the order of the peers. */
  readonly standings: readonly Standing[];
  /** The sentence that tells the user how to log in. */
  readonly loginText: string;
  /** Starts to create the sample cluster of a new mesh. That keeps the processor busy, so the login comes first. Never rejects. */
  readonly addCluster: () => Promise<void>;
}

/** Starts all peers. @throws Error if the first one does not start, or a request is refused */
export async function startMesh(setup: MeshSetup): Promise<StartedMesh> {
  const { directory, first, isEmpty, others, warn } = setup;
  const access = await startFirst(setup);
  if (access !== undefined) {
    writeFileSync(join(directory, "api-token"), access.apiToken, { mode: 0o600 });
    const joinToken = await createJoinToken(first.ask, access);
    for (const { joinTokenFile } of others) writeFileSync(joinTokenFile, joinToken, { mode: 0o600 });
  }
  const standings = await Promise.all(others.map((peer) => startOther(peer, first, access)));
  const hasSamples = access !== undefined && !isEmpty;
  const joined = others.filter((_, index) => standings[index] === "member").map(({ ask }) => ask);
  const [second = first.ask, third = second] = joined;
  if (hasSamples) {
    await Promise.all([holdDemoPins(third, access), createDemoHome(first.ask, second, access)]).catch(
      (error: unknown) => warn(`Cannot create the sample pins and devices: ${String(error)}`),
    );
  }
  return {
    standings: ["member", ...standings],
    loginText: loginText(directory, access),
    async addCluster() {
      if (!hasSamples) return;
      await createDemoCluster([first.ask, ...joined], access, setup.clusters.firstVersion).catch(
        (error: unknown) => warn(`Cannot create the sample cluster: ${String(error)}`),
      );
    },
  };
}

/** Records that the first start ran to its end, so that later starts do not resume it. */
export function finishFirstStart(directory: string): void {
  rmSync(join(directory, UNFINISHED_FILE), { force: true });
}

/**
 * Starts the first peer and founds a mesh on it, unless it has one. Meanwhile, gets the others ready to start.
 *
 * @returns the admin's access if the mesh is new, or its first start was interrupted
 */
async function startFirst(setup: MeshSetup): Promise<MeshAccess | undefined> {
  const { first, isEmpty, others, warn } = setup;
  const needsPast = !isEmpty && !existsSync(first.dataDirectory);
  const [second] = others;
  first.load();
  const { prepareForStandIn } = await loadPreparation();
  for (const { dataDirectory } of [first, ...others])
    prepareForStandIn(dataDirectory, setup.clusters.environment);
  first.showsOnlyProblems = true;
  const starting = first.start().then((state) => {
    if (state === undefined) throw new Error(`${first.name} did not start.`);
    // The first peer is the bottleneck, so the others load only now.
    for (const peer of others) peer.load();
    return state;
  });
  // A peer opens its devices and its history only as a member, so these are written while it starts.
  const devices = second ? houseDevices : [...houseDevices, ...greenhouseDevices];
  const [state] = await Promise.all([starting, needsPast && addPast(first, devices, warn)]);
  const [access] = await Promise.all([
    state === "unclaimed" ? foundMesh(setup) : resumeFirstStart(setup),
    needsPast && second && addPast(second, greenhouseDevices, warn),
  ]);
  first.showsOnlyProblems = false;
  return access;
}

/** Gives a new peer the history of its sample devices. */
async function addPast(
  peer: DemoPeer,
  devices: readonly DemoDevice[],
  warn: MeshSetup["warn"],
): Promise<void> {
  const { seedDemo } = await loadPreparation();
  await seedDemo(peer.dataDirectory, devices).catch((error: unknown) =>
    warn(`Cannot create the sample history: ${String(error)}`),
  );
}

async function foundMesh({ directory, first }: MeshSetup): Promise<MeshAccess> {
  const login: Login = { userName: FIRST_USER, password: randomPassword() };
  // Before the mesh exists, so that an interruption cannot lose its password.
  writeFileSync(join(directory, LOGIN_FILE), JSON.stringify(login), { mode: 0o600 });
  writeFileSync(join(directory, UNFINISHED_FILE), "");
  const code = await setupCodeIn(first.dataDirectory);
  return claimMesh(first.ask, { code, meshName: "home", password: login.password });
}

async function resumeFirstStart({ directory, first, warn }: MeshSetup): Promise<MeshAccess | undefined> {
  const login = existsSync(join(directory, UNFINISHED_FILE)) ? storedLogin(directory) : undefined;
  if (login === undefined) return undefined;
  return createAccess(first.ask, login).catch((error: unknown) => {
    warn(`Cannot finish the interrupted first start: ${String(error)}`);
    return undefined;
  });
}

/** @param access lets the peer join without approval, while the mesh is new */
async function startOther(
  peer: DemoPeer,
  first: DemoPeer,
  access: MeshAccess | undefined,
): Promise<Standing> {
  const state = await peer.start();
  if (state === undefined) return "did not start: see above";
  if (state === "member") return "member";
  if (access === undefined) return "waiting for approval";
  await joinByToken({ ask: first.ask, access }, peer);
  return "member";
}

/** @param access of a mesh that was made just now */
function loginText(directory: string, access: Login | undefined): string {
  const login = access ?? storedLogin(directory);
  if (login === undefined) return "Log in as before.";
  const note = access === undefined ? "\n(or with your own, if you have changed it)" : "";
  return `Log in as ${login.userName} with the password ${login.password}${note}`;
}

function storedLogin(directory: string): Login | undefined {
  try {
    return JSON.parse(readFileSync(join(directory, LOGIN_FILE), "utf8")) as Login;
  } catch {
    // Made by a version that did not keep it.
    return undefined;
  }
}
