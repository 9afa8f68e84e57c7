import {
  answerRequest,
  askPeer,
  ConcurrencyLimiter,
  type ConnectionStatus,
  type IncomingRequest,
} from "@pi-controller/mesh";
import { RecentMap } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { LinkView } from "../contract/index.ts";
import type { Components } from "./components.ts";
import { PORT_TIMEOUT_MS, shortReason } from "./probe.ts";
import {
  MAX_LINKS,
  REPORT_TIMEOUT_MS,
  type Report,
  type ReportRequest,
  reportMethod,
  signReport,
} from "./report.ts";

/** How long the result of a port check is reused. A failure is checked again sooner, because somebody is probably fixing it. */
const OPEN_PORT_MS = 60_000;
const CLOSED_PORT_MS = 4_000;

interface PortCheck {
  readonly failure: Promise<string | undefined>;
  /** Monotonic. */
  expiresMs: number;
}

type LinkReporterComponents = Pick<Components, "clock" | "connector" | "network" | "signer">;

/** Reports this node's links, and relays requests for the reports of other nodes. */
export class LinkReporter {
  readonly #components: LinkReporterComponents;
  readonly #portChecks = new RecentMap<NodeId, PortCheck>(MAX_LINKS);
  readonly #requests = new ConcurrencyLimiter({ perSender: 64, inAll: 128 });

  constructor(components: LinkReporterComponents) {
    this.#components = components;
  }

  /** This node's connections, and the neighbours to which it should have one. */
  async report(): Promise<Report> {
    const { connector, network } = this.#components;
    const connections = new Map(network.status().connections.map((each) => [each.peer, each]));
    const missing = connector
      .missingNeighbours()
      .filter(({ peer }) => !connections.has(peer))
      .map(({ peer, reason }) => ({
        peer,
        state: reason === undefined ? ("connecting" as const) : ("unreachable" as const),
        roundTripMs: null,
        reason: shortReason(reason),
      }));
    const connected = await Promise.all(
      [...connections.values()].map(async (each) => ({ peer: each.peer, ...(await this.#viewOf(each)) })),
    );
    return [...missing, ...connected].slice(0, MAX_LINKS);
  }

  /** @throws MeshError INVALID_ARGUMENT, RESOURCE_EXHAUSTED, or the error of the next hop */
  answer({ from, payload, signal }: IncomingRequest): Promise<Uint8Array> {
    return answerRequest(reportMethod, payload, ({ survey, route: [next, ...route] }) =>
      this.#requests.run(from, async () =>
        next === undefined
          ? signReport(this.#components.signer, survey, await this.report())
          : this.#relay(next, { survey, route }, signal),
      ),
    );
  }

  async #relay(next: NodeId, request: ReportRequest, signal: AbortSignal): Promise<Uint8Array> {
    const { network } = this.#components;
    // The request would dial otherwise, and a survey must not change what it measures.
    if (!network.status().connections.some(({ peer }) => peer === next)) {
      throw new MeshError("UNAVAILABLE", "This node is not connected to the next hop");
    }
    return askPeer(network, next, reportMethod, request, { timeoutMs: REPORT_TIMEOUT_MS, signal });
  }

  async #viewOf({ direction, peer, roundTripMs }: ConnectionStatus): Promise<LinkView> {
    if (this.#components.network.isSilent(peer)) {
      return { state: "unreachable", roundTripMs: null, reason: "the connection stopped responding" };
    }
    // An inbound connection does not show that this node could have opened one.
    const failure = direction === "inbound" ? await this.#checkPort(peer) : undefined;
    return {
      state: failure === undefined ? "connected" : "inbound-only",
      roundTripMs: roundTripMs === null ? null : Math.round(roundTripMs * 100) / 100,
      reason: shortReason(failure),
    };
  }

  async #checkPort(peer: NodeId): Promise<string | undefined> {
    const { clock, network } = this.#components;
    const nowMs = clock.monotonic();
    const recent = this.#portChecks.get(peer);
    if (recent !== undefined && nowMs < recent.expiresMs) return recent.failure;
    const check = { failure: network.checkPort(peer, PORT_TIMEOUT_MS), expiresMs: nowMs + CLOSED_PORT_MS };
    this.#portChecks.set(peer, check);
    const failure = await check.failure;
    if (failure === undefined) check.expiresMs = nowMs + OPEN_PORT_MS;
    return failure;
  }
}
