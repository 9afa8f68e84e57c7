import { join } from "node:path";
import type { Network, PendingAnnouncer } from "@pi-controller/mesh";
import {
  type Clock,
  type Random,
  type Service,
  Subscriptions,
  systemRandom,
  type Timer,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { fingerprintOf, type JoinTokenSecret, toBase64Url } from "../../crypto/index.ts";
import type { Envelope } from "../../statements/statements.ts";
import type { TrustView } from "../../statements/view.ts";
import type { LoginGate, ReadOwnerLogin } from "../pi-login/login-gate.ts";
import { AttemptLimits, type LockOutStore, lockOutFile } from "./attempt-limits.ts";
import { EnrolmentResponder } from "./enrolment-responder.ts";
import {
  type EnrolmentSecrets,
  type EnrolmentSecretsOptions,
  LOCK_OUT_FILE,
  wipeEnrolmentSecrets,
} from "./enrolment-secrets.ts";
import { type httpsJoinRequest, sendJoinRequests } from "./join-request-sender.ts";
import { MeshBinding, verifyAdmission } from "./mesh-binding.ts";
import { createSetup, type Setup, type SetupComponents, type SetupOptions } from "./setup.ts";

export interface UnclaimedNodeComponents
  extends Pick<SetupComponents, "nodeKey" | "logger" | "hasher" | "createRoot" | "signFirst" | "store"> {
  /** The network of unclaimed nodes, with this node's identity. It starts before this service and stops after it. */
  readonly network: Pick<Network, "self" | "handle" | "observe" | "status">;
  readonly clock: Clock;
  /** Jitters the join request retries. Defaults to the system's source. */
  readonly random?: Random | undefined;
  /** From `loadEnrolmentSecrets`. */
  readonly secrets: EnrolmentSecrets;
  /** Omitted if only the set-up code can claim this node. */
  readonly readOwnerLogin?: ReadOwnerLogin | undefined;
  /** Omitted if multicast is unavailable. */
  readonly announcer?: Pick<PendingAnnouncer, "announce"> | undefined;
  /** Sends a join request to a member's API. Defaults to `httpsJoinRequest`. */
  readonly sendJoinRequest?: typeof httpsJoinRequest;
  /** Persists lockouts across restarts. Defaults to a file in the data directory. */
  readonly lockOuts?: LockOutStore | undefined;
  /** Deletes the enrolment secrets. Defaults to `wipeEnrolmentSecrets`. Never rejects. */
  readonly forgetSecrets?: (() => Promise<void>) | undefined;
  /** Creates this node's signed request for a CA certificate. Omitted if certificates are not used. */
  readonly certificateRequest?: (() => Promise<Envelope>) | undefined;
  /** Gets this node its first certificate after a token has admitted it. Omitted if certificates are not used. */
  readonly certifyWithToken?: ((view: TrustView, token: JoinTokenSecret) => Promise<void>) | undefined;
}

export interface UnclaimedNodeOptions extends EnrolmentSecretsOptions, Omit<SetupOptions, "setupCode"> {
  /** Model of the board; empty when it is not known. */
  readonly board: string;
  /**
   * Members' API origins, such as `https://192.168.1.20:8080`, to send join requests to if this node has a join token.
   */
  readonly joinOrigins?: readonly string[];
}

/** How this node came to belong to a mesh. */
export interface Enrolled {
  readonly meshId: string;
  readonly by: "set-up" | "setup-code" | "join-token";
  /** The name that was entered at the set-up. */
  readonly nodeName: string | undefined;
}

/** Time for the response to the enrolling request to be sent before the node becomes a full peer. */
const ANSWER_MS = 500;

/**
 * A node without a mesh, which only waits to be admitted to one or to found one. `enrolled` then resolves, and the
 * caller stops the service.
 */
export class UnclaimedNode implements Service {
  readonly name = "unclaimed-node";
  readonly #enrolled = Promise.withResolvers<Enrolled>();
  /** Never rejects. */
  readonly enrolled: Promise<Enrolled> = this.#enrolled.promise;
  /** The actions of the set-up page. */
  readonly setup: Setup;
  readonly #components: UnclaimedNodeComponents;
  readonly #options: UnclaimedNodeOptions;
  readonly #limits: AttemptLimits;
  /** Imported only if a login can claim this node, because members load this file too. */
  readonly #gate: Promise<LoginGate> | undefined;
  readonly #responder: EnrolmentResponder;
  readonly #subscriptions = new Subscriptions();
  #stopping = new AbortController();
  #joining: Promise<void> | undefined;
  #timer: Timer | undefined;
  #done: Enrolled | undefined;
  #member: NodeId | undefined;

  constructor(components: UnclaimedNodeComponents, options: UnclaimedNodeOptions) {
    this.#components = components;
    this.#options = options;
    const { clock, logger, nodeKey, readOwnerLogin, secrets } = components;
    const store = components.lockOuts ?? lockOutFile({ logger }, join(options.dataDirectory, LOCK_OUT_FILE));
    this.#limits = new AttemptLimits({ clock, logger, store });
    const shared = { ...components, binding: new MeshBinding(), limits: this.#limits };
    const gate =
      readOwnerLogin &&
      import("../pi-login/login-gate.ts").then(
        ({ LoginGate }) => new LoginGate({ ...shared, readOwnerLogin }),
      );
    this.#gate = gate;
    const { setupCode, joinToken } = secrets;
    this.setup = createSetup(
      {
        ...shared,
        gate: gate && { check: async (...args) => (await gate).check(...args) },
        onCreated: ({ meshId, nodeName }) => this.#onEnrolled({ meshId, nodeName, by: "set-up" }, undefined),
      },
      { ...options, setupCode },
    );
    this.#responder = new EnrolmentResponder(
      {
        ...shared,
        joinToken,
        application: async () => ({
          boxKey: toBase64Url(nodeKey.box.publicKey),
          certificateRequest: (await components.certificateRequest?.()) ?? null,
        }),
        accept: async (meshId, envelopes, by) => {
          const token = by === "join-token" ? joinToken : undefined;
          const verified = verifyAdmission(meshId, envelopes, nodeKey, token);
          await components.store(meshId, verified.envelopes);
          if (token === undefined) return;
          // The node is a member by now, and an admin's next login certifies it in any case.
          await components.certifyWithToken?.(verified.view, token).catch((error: unknown) => {
            logger.warn({ error }, "Failed to get a certificate with the join token");
          });
        },
        onAdmitted: ({ by, meshId, member }) => this.#onEnrolled({ meshId, by, nodeName: undefined }, member),
      },
      { setupCode, name: options.name, board: options.board, acceptsLogin: this.#gate !== undefined },
    );
  }

  /** For the console and a label: anyone who has it can make this node a member of their mesh. */
  get setupCode(): string {
    return this.#components.secrets.setupCode;
  }

  /** For people to compare. */
  get fingerprint(): string {
    return fingerprintOf(this.#components.nodeKey.node);
  }

  /**
   * The URL for the QR code on the console. The set-up code is in the fragment, which browsers do not send.
   *
   * @param origin the origin of this node's page, such as `https://192.168.1.20:8080`
   */
  setupUrl(origin: string): string {
    return `${origin}/#setup=${this.setupCode}`;
  }

  async start(): Promise<void> {
    const { announcer, network } = this.#components;
    await this.#limits.load();
    this.#subscriptions.add(
      this.#responder.listen(),
      network.observe((event) => {
        if (event.kind === "addresses-changed") announcer?.announce(event.addresses);
        if (event.kind === "disconnected" && event.peer === this.#member) this.#finish();
      }),
    );
    if (this.#gate !== undefined) {
      const { answerLogins } = await import("../pi-login/login-responder.ts");
      const gate = await this.#gate;
      this.#subscriptions.add(answerLogins({ network, limits: this.#limits, gate }, this.setupCode));
    }
    announcer?.announce(network.status().addresses);
    this.#stopping = new AbortController();
    this.#joining = this.#sendJoinRequests();
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#subscriptions.end();
    this.#stopping.abort();
    await this.#joining;
    await this.#limits.saved();
  }

  /** Sends join requests to members that multicast cannot reach. */
  #sendJoinRequests(): Promise<void> | undefined {
    const { network, random = systemRandom(), secrets } = this.#components;
    const { buildDateMs, joinOrigins: origins = [], name } = this.#options;
    if (secrets.joinToken === undefined || origins.length === 0) return undefined;
    return sendJoinRequests(
      { ...this.#components, random, addresses: () => network.status().addresses },
      { self: network.self, name, token: secrets.joinToken, origins, buildDateMs },
      this.#stopping.signal,
    );
  }

  #onEnrolled(enrolled: Enrolled, member: NodeId | undefined): void {
    const { clock, logger } = this.#components;
    logger.info({ ...enrolled }, "This node has joined a mesh");
    this.#done = enrolled;
    this.#member = member;
    this.#timer = clock.setTimer(() => this.#finish(), ANSWER_MS);
  }

  /** Discards the enrolment secrets before it reports that enrolment is over. */
  #finish(): void {
    const enrolled = this.#done;
    if (enrolled === undefined) return;
    this.#done = undefined;
    this.#timer?.cancel();
    const { forgetSecrets, logger } = this.#components;
    const forgotten = forgetSecrets?.() ?? wipeEnrolmentSecrets(this.#options, logger);
    void forgotten.then(() => this.#enrolled.resolve(enrolled));
  }
}
