import { ResourceStore, secretDigestOf } from "@pi-controller/feature/resources";
import { PLACEHOLDER, secretsFormat } from "@pi-controller/feature/secrets";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import { alertChannels, type ChannelSpec, type ChannelView, type Destination } from "../contract/index.ts";
import { formerChannels } from "../migrations/old-channels.ts";
import type { AlertsContext } from "../ports.ts";

export interface ChannelRecord extends Omit<ChannelSpec, "destination"> {
  /** The key of its journal. */
  readonly id: string;
  readonly secretDigest: string;
}

/** A channel that this node trusts. It has the destination if this node is a holder. */
export interface StoredChannel {
  readonly record: ChannelRecord;
  readonly destination: Destination | undefined;
}

/** No name below `invalid` resolves (RFC 6761). */
const NOWHERE = `${PLACEHOLDER}.invalid`;

/** The channels, and the nodes that have their destinations. */
export class ChannelStore {
  readonly resources: ResourceStore<ChannelSpec, ChannelView>;
  readonly #nodes: AlertsContext["nodes"];
  /** The senders ask several times a second, and opening a destination parses it. */
  #all: readonly StoredChannel[] | undefined;

  /** @param show describes a channel with the state of its deliveries */
  constructor(context: AlertsContext, show: (name: string) => Promise<ChannelView>) {
    this.#nodes = context.nodes;
    this.resources = new ResourceStore<ChannelSpec, ChannelView>(context, alertChannels, {
      check,
      // A node cannot tell a creation from a change by the edit alone.
      rightsOf: (_name, spec) =>
        spec === undefined
          ? [{ verb: "delete", resource: "alerts" }]
          : { anyOf: (["update", "create"] as const).map((verb) => ({ verb, resource: "alerts" })) },
      // Whoever reads the previous destination must not get alerts again.
      isCautious: (spec, before) => before !== undefined && secretDigestOf(spec) !== secretDigestOf(before),
      // A backup of 0.4.0 may have the recipients only inside the destination.
      restorable: (spec) => {
        const current = this.resources.find(spec.name)?.spec;
        return spec.to.length === 0 && current?.kind === spec.kind ? { ...spec, to: current.to } : spec;
      },
      show: ({ name }) => show(name),
      describe: ({ kind, name }) => `Alert channel ${name} (${kind})`,
      secret: { context, file: context.state.open("destinations", secretsFormat), placeholder },
      file: {
        check(spec, before, { requester }) {
          const refusal = before ? undefined : requester.refusal({ verb: "create", resource: "alerts" });
          if (refusal === undefined) return spec;
          throw new MeshError("PERMISSION_DENIED", refusal);
        },
        secretOf: async (text, { kind }) => (await import("./destination.ts")).readDestination(kind, text),
      },
      backup: { name: "alerts", list: () => this.#saved() },
      formerly: formerChannels(context.documents.mesh),
    });
    const forget = () => void (this.#all = undefined);
    this.resources.observe(forget);
    this.resources.secret?.secrets.observe(forget);
  }

  /** With the destinations that this node holds. Replacing the mesh's keys opens no sealed copy, and alerts must go on afterwards. */
  #saved(): ChannelSpec[] {
    return this.resources.all().map(({ spec }) => this.resources.secret?.reveal(spec) ?? spec);
  }

  /** In order of name. */
  all(): readonly StoredChannel[] {
    const { resources } = this;
    this.#all ??= resources.all().map(({ id, spec }) => ({
      record: { ...spec, id, secretDigest: secretDigestOf(spec) ?? "" },
      destination: resources.secret?.reveal(spec).destination,
    }));
    return this.#all;
  }

  /** @throws MeshError NOT_FOUND */
  get(name: string): StoredChannel {
    const { id } = this.resources.require(name);
    return this.all().find(({ record }) => record.id === id) as StoredChannel;
  }

  /** The members that have the destination, alive or not. They send in this order. */
  holdersOf({ record }: StoredChannel): readonly NodeId[] {
    return this.resources.secret?.holdersOf(record) ?? [];
  }

  /** The first holder that is alive. */
  senderOf(channel: StoredChannel): NodeId | undefined {
    return this.holdersOf(channel).find((node) => this.#nodes.isAlive(node));
  }

  isSender(channel: StoredChannel): boolean {
    return this.senderOf(channel) === this.#nodes.self;
  }
}

function check(spec: ChannelSpec, before: ChannelSpec | undefined): ChannelSpec {
  const { destination, kind } = spec;
  const kept = secretDigestOf(spec) === undefined ? before : undefined;
  if ((destination ?? kept ?? spec).kind !== kind)
    throw fieldError(
      "Invalid alert channel: destination",
      "destination",
      `must be that of a ${kind} channel`,
    );
  if (destination === undefined) return { ...spec, to: (kept ?? spec).to };
  return { ...spec, to: destination.kind === "email" ? destination.to : [] };
}

function placeholder({ kind, to }: ChannelSpec): Destination {
  if (kind !== "email") return { kind, url: `https://${NOWHERE}/alerts` };
  const from = `nobody@${NOWHERE}`;
  return { kind, host: NOWHERE, port: 587, security: "starttls", from, to: to.length > 0 ? to : [from] };
}
