import { AddressBook, Connector, Membership, type Network, openGater } from "@pi-controller/mesh";
import { type LinkConditions, SimulatedNetwork, simulatedSigner } from "@pi-controller/mesh/simulated";
import {
  type CallContext,
  Dispatcher,
  type MeshNodes,
  type ProcedureDefinition,
  type Requester,
} from "@pi-controller/procedures";
import { silentLogger as logger, seededRandom, ulidFactory } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { MembershipState, NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { LinkPorts } from "../ports.ts";
import { linksFeature } from "./feature.ts";
import { releaseTest } from "./protocol.ts";

interface Options {
  readonly link?: Partial<LinkConditions>;
  /** Indexes of the peers that lack this feature. */
  readonly older?: readonly number[];
  /** Pairs in which a firewall blocks the first peer from dialling the second. */
  readonly blocked?: readonly (readonly [number, number])[];
  /** Runs real failure detection. Without it, `states` says who is alive. */
  readonly hasMembership?: boolean;
}

export interface TestPeer {
  readonly network: Network;
  readonly dispatcher: Dispatcher;
  readonly membership: Membership | undefined;
}

export const id = (index: number): NodeId => `node-${String(index).padStart(4, "0")}`;

const requester: Requester = { userName: "ada", userId: null, refusal: () => undefined };
export const call: CallContext = {
  requester,
  correlationId: "01ARZ3NDEKTSV4RRFFQ69G5FAV",
  idempotencyKey: undefined,
  timeoutMs: 8_000,
  evidence: async () => "evidence",
  signIntent: async () => "intent",
};
const evidence = { verify: async () => requester };

/** Peers with real connectors and dispatchers, on a simulated network. */
export class TestMesh {
  readonly clock = new VirtualClock();
  readonly hub: SimulatedNetwork;
  readonly states = new Map<NodeId, MembershipState>();
  readonly #random = seededRandom(31);
  readonly #peers: TestPeer[] = [];
  readonly #ids: readonly NodeId[];
  readonly #options: Options;

  private constructor(size: number, options: Options) {
    this.hub = new SimulatedNetwork({ clock: this.clock, random: this.#random }, options.link);
    this.#ids = Array.from({ length: size }, (_, index) => id(index));
    this.#options = options;
  }

  /** Starts `size` peers, and gives them time to connect. */
  static async start(size: number, options: Options = {}): Promise<TestMesh> {
    const mesh = new TestMesh(size, options);
    for (const [from, to] of options.blocked ?? []) mesh.hub.links.blockDials(id(from), id(to));
    for (let index = 0; index < size; index++) mesh.#peers.push(await mesh.#startPeer(index));
    await mesh.clock.advance(5_000);
    return mesh;
  }

  peer(index: number): TestPeer {
    const peer = this.#peers[index];
    if (peer === undefined) throw new Error(`There is no peer ${index}`);
    return peer;
  }

  /** Starts a call at a peer. It makes progress only while the clock advances. */
  begin<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    at = 0,
  ): Promise<z.output<Output>> {
    return this.peer(at).dispatcher.call(definition, input, call);
  }

  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    at = 0,
  ): Promise<z.output<Output>> {
    return this.settle(this.begin(definition, input, at));
  }

  /** Advances the clock until `work` has ended. */
  async settle<T>(work: Promise<T>): Promise<T> {
    const progress = { isDone: false };
    void Promise.allSettled([work]).then(() => Object.assign(progress, { isDone: true }));
    while (!progress.isDone) await this.clock.advance(10);
    return work;
  }

  async #startPeer(index: number): Promise<TestPeer> {
    const { hasMembership = false, older = [] } = this.#options;
    const addressBook = new AddressBook();
    for (const peer of this.#ids) addressBook.add(peer, [this.hub.addressOf(peer)]);
    const { clock, gossip, network } = this.hub.createPeer(id(index), { addressBook, logger });
    const signer = simulatedSigner(id(index));
    const common = { clock, gater: openGater, logger, network, random: this.#random, signer };
    const nodes: MeshNodes = {
      all: () => this.#ids,
      nameOf: (node) => node.replace("node-0", "pi-"),
      stateOf: (node) => this.states.get(node) ?? "alive",
      observe: () => () => {},
    };
    const members = () => this.#ids;
    const connector = new Connector({ ...common, addressBook, members, lookUpHost: async () => [] });
    const membership = hasMembership ? new Membership({ ...common, gossip }, { bootEpoch: 1 }) : undefined;
    const dispatcher = new Dispatcher({ ...common, nodes, evidence, audit: { record() {} } });
    dispatcher.serve();
    await network.start(new AbortController().signal);
    await connector.start();
    await membership?.start();
    if (!older.includes(index)) await addFeature({ ...common, connector }, dispatcher, nodes);
    return { dispatcher, membership, network };
  }
}

async function addFeature(
  components: LinkPorts & Pick<Parameters<typeof linksFeature>[0], "clock" | "logger" | "signer">,
  dispatcher: Dispatcher,
  membership: MeshNodes,
): Promise<void> {
  const newId = ulidFactory({ clock: components.clock, random: seededRandom(1) });
  const feature = linksFeature({ ...components, calls: dispatcher, membership, newId }, components);
  dispatcher.add(feature.procedures ?? []);
  for (const service of feature.services ?? []) await service.start(new AbortController().signal);
  // Loads the feature's code now, because an import takes real time, during which the virtual clock would run away.
  const { self } = components.network;
  await dispatcher.call(releaseTest, { id: "none", from: self, to: self }, call);
}
