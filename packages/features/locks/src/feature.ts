import type { Feature, FeatureContext, MeshContext } from "@pi-controller/feature";
import type { ProblemSource } from "@pi-controller/feature/problems";
import { backgroundService, type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ClusterLocks } from "./backend.ts";
import type { Voters } from "./contract/index.ts";
import type { LockEngine } from "./engine.ts";
import type { Locks } from "./locks.ts";
import type { manifest } from "./manifest.ts";
import { MeshLocks } from "./mesh-locks.ts";
import { LockMetrics } from "./metrics.ts";
import { ownVoterProblems, quorumProblems } from "./problems.ts";
import { lockProcedures } from "./procedures.ts";
import { LOCKS_METHOD } from "./protocol/names.ts";
import { defaultTiming, type LockTiming } from "./protocol/timing.ts";
import { isNewer, voterSetsCollection } from "./protocol/voter-set.ts";
import type { VoterStorage } from "./storage/storage.ts";

export interface LocksPorts {
  readonly storage: VoterStorage;
  /** Checks the calling user's password. */
  readonly confirm: FeatureContext["confirm"];
  readonly clusterLocks?: ClusterLocks | undefined;
}

export interface LocksOptions extends Partial<LockTiming> {
  /** By default the engine is imported on first use, so that it costs no memory in a mesh without locks. */
  readonly loadEngine?: () => Promise<typeof LockEngine>;
}

export interface LocksFeature extends Feature {
  readonly locks: Locks;
  /** As the procedure `locks.voters`. */
  readonly voters: () => Promise<Voters>;
  /** As the procedure `locks.reset-voters`, without its password. */
  readonly resetVoters: () => Promise<Voters>;
}

const importEngine = async () => (await import("./engine.ts")).LockEngine;
const handovers = async () => [(await import("./voters/replacement.ts")).onlyVoterHandover];

/** Locks with fencing tokens, granted by a majority of voters. Its services must start before those that use `locks`. */
export function locksFeature(
  context: MeshContext<typeof manifest>,
  ports: LocksPorts,
  { loadEngine = importEngine, ...options }: LocksOptions = {},
): LocksFeature {
  const { clock, documents, documentSync, logger, network, trust } = context;
  const timing = { ...defaultTiming, ...options };
  const sets = documents.mesh.collection(voterSetsCollection);
  const subscriptions = new Subscriptions();
  const metrics = new LockMetrics();
  let startedAtMs: number | undefined;
  let loading: Promise<LockEngine> | undefined;
  let loaded: LockEngine | undefined;
  let isOldCopy = context.isCardChanged;
  const started = Promise.withResolvers<void>();

  async function createEngine(): Promise<LockEngine> {
    const Engine = await loadEngine();
    if (startedAtMs === undefined) throw notRunning();
    const components = {
      ...context,
      storage: ports.storage,
      sets,
      startedAtMs,
      admissions: () => trust.view.members.values(),
      hasMet: (node: string) => documentSync.syncedPeers.has(node),
      announceChange: () => locks.announceChange(),
    };
    loaded = new Engine(components, timing);
    loaded.start();
    if (isOldCopy) void noteOldCopy();
    return loaded;
  }

  /** Never rejects, so that a failing disk does not hold up the exchange of documents. */
  async function noteOldCopy(): Promise<void> {
    isOldCopy = true;
    await loaded?.noteOldCopy().catch((error: unknown) => {
      logger.warn({ error }, "Could not record that the lock voter's data was restored from a copy");
    });
  }

  async function engine(): Promise<LockEngine> {
    if (startedAtMs === undefined) throw notRunning();
    return (loading ??= createEngine());
  }

  /** A voter has to maintain its set even if it gets no requests. */
  function wakeIfVoter(): void {
    if (!sets.all().some(({ voters }) => voters.some(({ node }) => node === network.self))) return;
    engine().catch((error: unknown) => logger.warn({ error }, "Could not start the lock voter"));
  }

  const service: Service = {
    name: "locks",
    async start() {
      startedAtMs = clock.monotonic();
      subscriptions.add(
        network.handle(LOCKS_METHOD, async (request) => (await engine()).handle(request)),
        sets.observe(wakeIfVoter),
      );
      wakeIfVoter();
      started.resolve();
    },
    async stop() {
      startedAtMs = undefined;
      subscriptions.end();
      await loaded?.stop();
    },
  };

  const isInUse = () => loaded?.set !== undefined || sets.all().length > 0;
  const locks = new MeshLocks({ ...context, engine, isInUse, metrics, set: () => loaded?.set }, timing);
  const voters = async () => (await engine()).voters();
  const resetVoters = async () => (await engine()).resetVoters();
  return {
    locks,
    voters,
    resetVoters,
    procedures: lockProcedures({ ...context, ...ports, mesh: locks.backend, voters, resetVoters }),
    // Before the network, because the first exchange may bring the newer copy.
    storageServices: [
      backgroundService("old copies of the lock voter", (own) =>
        own.add(documentSync.observeNewerCopy(noteOldCopy)),
      ),
    ],
    services: [service],
    problems: problemSource(context, () => loaded),
    handovers,
    oldCardPart: {
      name: "locks",
      async applyChangedCard() {
        await started.promise;
        await (await loading)?.noteOldCopy();
      },
    },
    metrics: () => metrics.collect(loaded),
  };
}

function problemSource(
  context: MeshContext<typeof manifest>,
  engine: () => LockEngine | undefined,
): ProblemSource {
  const sets = context.documents.mesh.collection(voterSetsCollection);
  const newestSet = () =>
    sets.all().reduce((newest, set) => (isNewer(set, newest) ? set : newest), engine()?.set);
  // Before this node has caught up, voters that are up may not have been heard from.
  let isCaughtUp = false;
  void context.caughtUp.then(() => {
    isCaughtUp = true;
  });
  return {
    current: () => [
      ...(isCaughtUp ? quorumProblems(context, newestSet()) : []),
      ...ownVoterProblems(context, engine()?.voterFault),
    ],
  };
}

function notRunning(): MeshError {
  return new MeshError("UNAVAILABLE", "This peer is starting or shutting down");
}
