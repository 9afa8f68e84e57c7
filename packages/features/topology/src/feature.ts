import type { Feature, MeshContext } from "@pi-controller/feature";
import { implement, pollState, type Requester } from "@pi-controller/procedures";
import { announcementsCollection, labelMatcher } from "@pi-controller/roster";
import { RecentMap, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId, type NodeView } from "@pi-controller/schema";
import {
  getRing,
  getTopology,
  lookUpKey,
  REPLICAS_FLAG,
  type RingLayout,
  type RingQuery,
  type Sections,
  sectionSchemas,
  watchTopology,
} from "./contract/index.ts";
import { HashRing } from "./hash-ring.ts";
import type { TopologyPorts } from "./ports.ts";
import { ringLayout } from "./ring-layout.ts";
import { changeSince, snapshotOf } from "./snapshot.ts";

export type TopologyContext = Pick<MeshContext, "clock" | "documents" | "membership" | "roster">;

/** Rings that stay in memory, for programs that use different selectors. */
const CACHED_RINGS = 4;

/** The hash ring and the snapshot. Both are derived on request: nothing is stored, and nothing runs in between. */
export function topologyFeature(context: TopologyContext, { flags, locks }: TopologyPorts): Feature {
  const { clock, documents, membership, roster } = context;
  const rings = new RecentMap<string, HashRing>(CACHED_RINGS);

  const members = (): NodeView[] => roster.all().filter(({ kind }) => kind === "peer");
  const summaryOf = (id: NodeId) => ({ id, name: membership.nameOf(id), state: membership.stateOf(id) });

  async function layoutOf({ labels, replicas }: RingQuery): Promise<RingLayout> {
    const wanted = replicas ?? (await flags.list()).find(({ name }) => name === REPLICAS_FLAG)?.value;
    return ringLayout(members().filter(labelMatcher(labels, "labels")), wanted);
  }

  function ringOf(layout: RingLayout): HashRing {
    const ring = rings.get(layout.version) ?? new HashRing(layout.members);
    rings.set(layout.version, ring);
    return ring;
  }

  /** @returns undefined without a majority of voters */
  async function heldLocks(): Promise<readonly object[] | undefined> {
    try {
      return await locks.list();
    } catch (error) {
      if (error instanceof MeshError && error.code === "UNAVAILABLE") return undefined;
      throw error;
    }
  }

  async function sectionsFor(requester: Requester): Promise<Sections> {
    const mayList = (resource: string) => requester.refusal({ verb: "list", resource }) === undefined;
    const nodes = () => members().map(({ apiUrls, id, labels }) => ({ ...summaryOf(id), labels, apiUrls }));
    const held = mayList("locks") ? await heldLocks() : null;
    // Parsing drops other fields, such as a lease's remaining time, which would change the version all the time.
    return {
      nodes: mayList("nodes") ? nodes() : null,
      ring: mayList("nodes") ? await layoutOf({}) : null,
      locks: held ? sectionSchemas.locks.parse(held) : null,
      flags: mayList("flags") ? sectionSchemas.flags.parse(await flags.list()) : null,
      unknown: held === undefined ? ["locks"] : [],
    };
  }

  function observe(listener: () => void): Unsubscribe {
    const subscriptions = new Subscriptions();
    subscriptions.add(
      membership.observe(listener),
      roster.observe(listener),
      documents.mesh.collection(announcementsCollection).observe(listener),
      locks.observe(listener),
      flags.observe(listener),
    );
    return () => subscriptions.end();
  }

  return {
    procedures: [
      implement(getRing, async (query) => {
        const layout = await layoutOf(query);
        const shares = ringOf(layout).shares();
        const shown = layout.members.map((each) => ({
          ...summaryOf(each.id),
          ...each,
          share: shares.get(each.id) ?? 0,
        }));
        return { ...layout, members: shown };
      }),
      implement(lookUpKey, async ({ key, ...query }) => {
        const layout = await layoutOf(query);
        return {
          version: layout.version,
          owners: ringOf(layout).ownersOf(key, layout.replicas).map(summaryOf),
        };
      }),
      implement(getTopology, async (_input, call) => {
        const snapshot = snapshotOf(await sectionsFor(call.requester));
        call.tell?.({ revision: snapshot.version });
        return snapshot;
      }),
      implement(watchTopology, (poll, { requester, signal }) => {
        const read = async (seen: string | undefined) => changeSince(seen, await sectionsFor(requester));
        return pollState({ read, observe }, poll, { clock, signal });
      }),
    ],
  };
}
