import { Fixture, type Peer } from "@pi-controller/document/testing";
import { TestSignatures } from "@pi-controller/feature/testing";
import type { CallContext, ProcedureDefinition } from "@pi-controller/procedures";
import { nodesCollection } from "@pi-controller/roster";
import { seededRandom, silentLogger, startAll } from "@pi-controller/runtime";
import { type Labels, MeshError, parseInput, type Rule, rulesAllow } from "@pi-controller/schema";
import type * as z from "zod";
import { type FlagsContext, type FlagsFeature, flagsFeature } from "../feature.ts";

export interface FlagsPeer extends Peer {
  readonly feature: FlagsFeature;
  readonly events: { readonly type: string; readonly data: unknown }[];
  /** Calls a procedure as ada, and lets virtual time pass until it has answered. */
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    context?: Partial<CallContext>,
  ): Promise<z.output<Output>>;
  /** Like `call`, but leaves the clock alone. */
  begin: FlagsPeer["call"];
}

/** Peers with real documents on a simulated network. They are cut off from each other until `connectAll`. */
export class FlagsMesh {
  readonly world = new Fixture();
  readonly #users = new TestSignatures();

  /** Sets a user's rights, which also decide whether their signatures are valid. */
  grant(user: string, rules: readonly Rule[]): void {
    this.#users.setRights(user, (access) => rulesAllow(rules, access));
  }

  as(userName: string): CallContext {
    return this.#users.signer(userName);
  }

  async add(name: string, labels: Labels = {}): Promise<FlagsPeer> {
    const peer = await this.world.add(name);
    await this.label(peer, labels);
    const events: FlagsPeer["events"] = [];
    const calls: FlagsContext["calls"] = { call: (...args) => begin(...args) };
    const feature = flagsFeature({ ...this.#contextOf(peer, events), calls });
    await startAll(feature.services ?? [], new AbortController().signal);
    const begin: FlagsPeer["call"] = async (definition, input, context) => {
      const implementation = feature.procedures?.find((each) => each.definition.name === definition.name);
      const parsed = parseInput(definition.input, input, "request");
      return definition.output.parse(await implementation?.run(parsed, { ...this.as("ada"), ...context }));
    };
    return { ...peer, feature, events, begin, call: (...args) => this.world.finish(begin(...args)) };
  }

  label({ documents, id }: Peer, labels: Labels): Promise<void> {
    const time = new Date(this.world.clock.now()).toISOString();
    const record = { id, kind: "peer", name: id, labels, createdAt: time, updatedAt: time } as const;
    return this.world.finish(documents.mesh.collection(nodesCollection).put(id, record));
  }

  /** Connects all peers, and waits until their documents agree. */
  async connectAll(): Promise<void> {
    await this.world.connectAll();
    await this.world.run(5_000);
  }

  #contextOf({ documents, id: self }: Peer, events: FlagsPeer["events"]): Omit<FlagsContext, "calls"> {
    const { clock } = this.world;
    const nodes = documents.mesh.collection(nodesCollection);
    return {
      clock,
      documents,
      logger: silentLogger,
      random: seededRandom(1),
      now: () => clock.now(),
      trust: this.#users,
      events: { emit: (type, { data }) => void events.push({ type, data }) },
      nodes: { self, all: () => nodes.all().map(({ id }) => id), nameOf: (id) => nodes.get(id)?.name ?? id },
      roster: {
        get(id) {
          const value = nodes.get(id);
          if (value === undefined) throw new MeshError("NOT_FOUND", "Node not found");
          return { value };
        },
      },
      signatures: this.#users.forNode(),
    };
  }
}
