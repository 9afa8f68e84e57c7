import { hostname } from "node:os";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { Introduction } from "@pi-controller/mesh";
import type { Service } from "@pi-controller/runtime";
import { MeshError, type NodeId, type NodeMachine } from "@pi-controller/schema";
import { askUnverified } from "@pi-controller/trust";
import { contestFormat } from "./contest.ts";
import { createIdentity, type Identity } from "./identity.ts";
import type { manifest } from "./manifest.ts";

const SIGN_OF_LIFE = "/api/v2/enrolment/sign-of-life";
const MAX_URLS = 16;

export interface IdentityPorts {
  /** The handshake with which members open a connection. This feature extends it. */
  readonly introduction: Introduction;
  /** May be called before the API is listening. */
  readonly apiUrls: () => readonly string[];
  /** Puts this node's outputs into their safe states, and refuses all requests for them with `reason`. */
  readonly suspendPins: (reason: MeshError) => Promise<void>;
  /** Called once an admin has decided whether this machine keeps the identity. */
  readonly onSettled: (outcome: "kept" | "dismissed") => void;
}

export interface IdentityOptions {
  /** Random, and new for each start of the peer. */
  readonly runId: string;
  /** Unix time in ms. */
  readonly startedAtMs: number;
}

/** The part of this feature that the peer's network, roster and HTTP edge call. */
export type IdentityCheck = Pick<Identity, "answer" | "introduction" | "machinesOf" | "meet">;

/** Detects another machine with this node's identity, and keeps the pins safe until an admin has chosen one. */
export function identityFeature(
  context: FeatureContext<typeof manifest>,
  ports: IdentityPorts,
  { runId, startedAtMs }: IdentityOptions,
): Feature & { readonly identity: IdentityCheck } {
  const { events, logger, network } = context;
  const { self } = network;
  const suspendPins = (others: readonly NodeMachine[]) => {
    ports
      .suspendPins(duplicateIdentityError(others))
      .catch((error: unknown) =>
        logger.error({ error }, "Could not put this node's pins into their safe states"),
      );
  };
  const report = (node: NodeId, machines: readonly NodeMachine[]) => {
    const hostNames = machines.map(({ hostName }) => hostName);
    events.emit("security.identity.duplicated", { node, data: { hostNames } });
  };
  const identity = createIdentity(
    {
      ...context,
      contestFile: context.state.open("contest", contestFormat),
      introduction: ports.introduction,
      onSettled: ports.onSettled,
      describe: () => ({
        hostName: hostname(),
        urls: ports.apiUrls().slice(0, MAX_URLS),
        startedAt: new Date(startedAtMs).toISOString(),
      }),
      ask: (url, question, signal) => askUnverified(url, SIGN_OF_LIFE, { ...question }, signal),
      onContested(others) {
        suspendPins(others);
        report(self, others);
      },
      // Each node logs this itself, from the proof: gossip from two machines with one identity is unreliable.
      onFound({ machines, node }) {
        if (node !== self) report(node, machines);
      },
    },
    { self, runId },
  );
  identity.serve(network);
  // It starts before the pins, so that a node in an undecided conflict never drives an output.
  const earlierConflict: Service = {
    name: "earlier identity conflict",
    async start() {
      if (await identity.wasContested()) suspendPins([]);
    },
    stop: async () => {},
  };
  return {
    identity,
    problems: { current: () => identity.problems() },
    procedures: identity.procedures,
    earlyServices: [earlierConflict],
    services: identity.services,
    signedRecords: identity.signedRecords,
  };
}

/** The error for pin requests while several machines have this node's identity. */
function duplicateIdentityError(others: readonly NodeMachine[]): MeshError {
  const where = others.flatMap(({ urls }) => urls.slice(0, 1)).join(", ");
  return new MeshError(
    "FAILED_PRECONDITION",
    `Another machine${where === "" ? "" : ` (${where})`} has the identity of this node, probably because a memory card was copied. ` +
      "The outputs of both stay in their safe states until an admin chooses in the web UI which machine to keep.",
  );
}
