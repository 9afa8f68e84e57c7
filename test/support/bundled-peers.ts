import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runtimeEnvironment, runtimeFlags } from "../../scripts/build.ts";
import {
  askAt,
  bearer,
  claimMesh,
  createJoinToken,
  joinByToken,
  type MeshAccess,
  setupCodeIn,
} from "../../scripts/mesh-setup.ts";
import { bundleDirectory } from "../../scripts/processes.ts";
import { freePort } from "./free-ports.ts";
import { waitFor } from "./wait.ts";

/** A peer's location on this machine, which stays the same across restarts. */
export interface Place {
  readonly name: string;
  readonly dataDirectory: string;
  readonly port: number;
  readonly meshPort: number;
}

export interface BundledPeer {
  readonly child: ChildProcess;
  readonly url: string;
  /** Measured from the spawn. */
  readonly servingMs: number;
}

export interface StartOptions {
  /** The Node command, including any wrapper; defaults to this process's Node. */
  readonly command?: readonly string[];
  /** Starts it by the launcher, as its unit does, with this Node. Replaces `command`. */
  readonly launchedNode?: string;
  readonly logLevel?: string;
  /** File descriptor for its log; discarded by default. */
  readonly log?: number;
  readonly env?: Readonly<Record<string, string>>;
}

/** Bundled peers for benchmarks: started from dist/, on loopback, without multicast. */
export class BundledPeers {
  readonly #directory: string;
  readonly #board: string | undefined;
  readonly #bundle: string;
  readonly #children: ChildProcess[] = [];

  /**
   * @param directory in which peers keep their data, unless their place says otherwise
   * @param board the name of a simulated board. It applies to every start, since a peer whose board changes takes its card for a copy.
   * @param bundle the directory with the program, such as that of a release
   */
  constructor(directory: string, board?: string, bundle = bundleDirectory) {
    this.#directory = directory;
    this.#board = board;
    this.#bundle = bundle;
  }

  async place(name: string, dataDirectory = join(this.#directory, name)): Promise<Place> {
    return { name, dataDirectory, port: await freePort(), meshPort: await freePort() };
  }

  async start(place: Place, options: StartOptions = {}): Promise<BundledPeer> {
    const { command = [process.execPath], env, launchedNode, log = "ignore", logLevel = "warn" } = options;
    const { dataDirectory, meshPort, name, port } = place;
    const peer =
      launchedNode === undefined
        ? [...command, ...runtimeFlags, join(this.#bundle, "peer.mjs")]
        : [join(this.#bundle, "pi-controller")];
    const startedMs = performance.now();
    const [program = "", ...args] = [
      ...peer,
      ...["--data-dir", dataDirectory, "--name", name, "--listen", "127.0.0.1"],
      ...["--port", String(port), "--mesh-port", String(meshPort), "--no-mdns", "--log-level", logLevel],
    ];
    const child = spawn(program, args, {
      stdio: ["ignore", log, log],
      env: {
        ...process.env,
        ...runtimeEnvironment,
        NODE: launchedNode,
        PI_CONTROLLER_BOARD: this.#board,
        ...env,
      },
    });
    this.#children.push(child);
    const url = `http://127.0.0.1:${port}`;
    await answers(`${url}/readyz`, 30_000);
    return { child, url, servingMs: performance.now() - startedMs };
  }

  /** Creates a mesh and stops its peers, so that benchmarks measure members rather than enrolment. */
  async makeMesh(places: readonly Place[]): Promise<MeshAccess> {
    const [first, ...others] = places;
    if (first === undefined) throw new Error("A mesh has a first peer");
    const founder = await this.start(first);
    const ask = askAt(founder.url);
    const access = await claimMesh(ask, { code: await setupCodeIn(first.dataDirectory), meshName: "bench" });
    const joinToken = await createJoinToken(ask, access);
    const joined = [founder];
    for (const place of others) {
      mkdirSync(place.dataDirectory, { recursive: true });
      writeFileSync(join(place.dataDirectory, "join-token"), joinToken, { mode: 0o600 });
      const peer = await this.start(place);
      await joinByToken({ ask, access }, { ask: askAt(peer.url), address: `127.0.0.1:${place.meshPort}` });
      joined.push(peer);
    }
    await allAlive(joined, access);
    await Promise.all(joined.map(({ child }) => stop(child)));
    return access;
  }

  /** Kills all running peers. */
  kill(): void {
    for (const child of this.#children) child.kill("SIGKILL");
  }
}

/** Waits until a program answers at a URL. */
export function answers(url: string, withinMs: number): Promise<unknown> {
  return waitFor(
    `${url} answers`,
    async () => {
      const answer = await fetch(url).catch(() => undefined);
      await answer?.body?.cancel();
      return answer?.ok;
    },
    { withinMs, everyMs: 2 },
  );
}

/** Waits until each of the peers sees all of them. */
export async function allAlive(peers: readonly BundledPeer[], access: MeshAccess): Promise<void> {
  await waitFor(
    "all are alive everywhere",
    async () => {
      const totals = await Promise.all(
        peers.map(async ({ url }) => {
          const page = await askAt(url)("/api/v2/nodes?state=alive", { headers: bearer(access) });
          return (page.body as { total: number }).total;
        }),
      );
      return totals.every((total) => total === peers.length);
    },
    { withinMs: 60_000, everyMs: 10 },
  );
}

/** Stops a program gracefully. */
export function stop(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    child.on("exit", () => resolve());
    child.kill("SIGTERM");
  });
}
