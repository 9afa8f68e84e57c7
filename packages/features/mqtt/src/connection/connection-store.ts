import { hash, randomBytes } from "node:crypto";
import { type Collection, canonicalJson } from "@pi-controller/document";
import { SealedMap } from "@pi-controller/feature/sealed-map";
import { askPeer } from "@pi-controller/mesh";
import type { CallContext } from "@pi-controller/procedures";
import { Reconciler, SerialQueue, Subscriptions, shuffle, VerificationBackoff } from "@pi-controller/runtime";
import { type Access, MeshError } from "@pi-controller/schema";
import * as z from "zod";
import type { MqttSettings } from "../contract/index.ts";
import {
  CONNECTION,
  type ConnectionRecord,
  connectionRecordSchema,
  type Secret,
  secretMethod,
  secretSchema,
} from "../messages.ts";
import type { MqttComponents } from "../ports.ts";
import { rightsOnAllDevices } from "./role-requester.ts";

/** A signature is verified as of the time when it was made, so it need not last. */
const SIGNED_FOR_MS = 1_000;
const SECRET_TIMEOUT_MS = 3_000;
/** While the password is missing, each retry asks every other node. */
const RETRY = { initialMs: 1_000, maximumMs: 8_000, jitterFraction: 0.2 } as const;

const storedSchema = z.object({ record: connectionRecordSchema, secret: secretSchema.optional() });
type Stored = z.infer<typeof storedSchema>;

/** The settings and password for connecting to the broker. */
export interface BrokerAccess {
  readonly settings: MqttSettings;
  readonly password: string | undefined;
}

export interface AcceptedConnection extends BrokerAccess {
  readonly version: number;
  /** It has a password, which no other node has handed over yet. */
  readonly lacksPassword: boolean;
}

export interface ConnectionStoreComponents
  extends Pick<
    MqttComponents,
    "clock" | "logger" | "nodes" | "now" | "operating" | "random" | "seeing" | "vault"
  > {
  readonly network: Pick<MqttComponents["network"], "request">;
  readonly signatures: Pick<MqttComponents["signatures"], "current">;
  readonly records: Collection<ConnectionRecord>;
  readonly onChange: () => void;
}

/**
 * Follows the latest connection that a user has signed, and keeps it in an encrypted file. The document carries only a digest
 * of the password, which this node fetches from any other that has it.
 */
export class ConnectionStore {
  readonly #components: ConnectionStoreComponents;
  readonly #file: SealedMap<Stored>;
  readonly #writes = new SerialQueue();
  readonly #reconciler: Reconciler;
  readonly #checks: VerificationBackoff<ConnectionRecord>;
  readonly #subscriptions = new Subscriptions();
  #rejected: ConnectionRecord | undefined;

  constructor(components: ConnectionStoreComponents, { path }: { readonly path: string }) {
    const { clock } = components;
    this.#components = components;
    this.#file = new SealedMap(components, { path, schema: storedSchema });
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#reconcile(),
      failureMessage: "Could not store the MQTT connection",
      retry: RETRY,
    });
    this.#checks = new VerificationBackoff({ clock, onRetryDue: () => this.#reconciler.trigger() });
  }

  async start(): Promise<void> {
    await this.#file.load();
    this.#subscriptions.add(this.#components.records.observe(() => this.#reconciler.trigger()));
    this.#reconciler.trigger();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#checks.stop();
    this.#reconciler.stop();
    await this.#reconciler.settled();
    await this.#writes.drained();
  }

  current(): AcceptedConnection | undefined {
    const stored = this.#stored();
    if (stored === undefined || stored.record.settings === null) return undefined;
    const { secretDigest, settings, version } = stored.record;
    const password = stored.secret?.password;
    return { version, settings, password, lacksPassword: secretDigest !== null && password === undefined };
  }

  /** Whether the document has a newer record whose signature did not verify. */
  hasRejected(): boolean {
    return this.#rejected !== undefined && isNewer(this.#rejected, this.#stored()?.record);
  }

  /**
   * @param access undefined removes the connection
   * @throws MeshError PERMISSION_DENIED for a login that cannot sign; storage errors
   */
  async set(access: BrokerAccess | undefined, author: Pick<CallContext, "signIntent">): Promise<void> {
    const { now, records } = this.#components;
    const password = access?.password;
    const secret =
      password === undefined ? undefined : { salt: randomBytes(32).toString("base64"), password };
    const unsigned = {
      version: Math.max((this.#stored()?.record.version ?? 0) + 1, Math.floor(now())),
      settings: access?.settings ?? null,
      secretDigest: secret === undefined ? null : digestOfSecret(secret),
    };
    const record = { ...unsigned, signature: await author.signIntent(digestOf(unsigned), SIGNED_FOR_MS) };
    // The password has to be here before other nodes ask for it.
    await this.#accept({ record, secret });
    await records.put(CONNECTION, record);
  }

  /** Answers another member's request for the password. @throws MeshError NOT_FOUND */
  secretFor(digest: string): Secret {
    const stored = this.#stored();
    if (stored?.secret === undefined || stored.record.secretDigest !== digest) {
      throw new MeshError("NOT_FOUND", "This node does not have that password");
    }
    return stored.secret;
  }

  #stored(): Stored | undefined {
    return this.#file.get(CONNECTION);
  }

  async #reconcile(): Promise<void> {
    await this.#syncRecord();
    await this.#fetchSecret();
  }

  async #syncRecord(): Promise<void> {
    const { records } = this.#components;
    const shared = records.get(CONNECTION);
    const accepted = this.#stored()?.record;
    // The document may have kept the older of two simultaneous changes, or a member may have put an old record back.
    if (accepted !== undefined && isNewer(accepted, shared)) return records.put(CONNECTION, accepted);
    if (shared === undefined || !isNewer(shared, accepted) || !this.#checks.isDue(shared)) return;
    if (await this.#isSigned(shared)) return this.#accept({ record: shared });
    this.#rejected = shared;
    this.#checks.failed(shared);
  }

  /** Checks the same rights as the procedures, because the signer's node may have skipped that. */
  async #isSigned(record: ConnectionRecord): Promise<boolean> {
    const { signatures } = this.#components;
    const rights: readonly Access[] =
      record.settings === null
        ? [{ verb: "delete", resource: "mqtt" }]
        : [{ verb: "update", resource: "mqtt" }, ...rightsOnAllDevices(this.#components)];
    const checks = rights.map((right) => signatures.current(right)(record.signature, digestOf(record)));
    return (await Promise.all(checks)).every(Boolean);
  }

  async #fetchSecret(): Promise<void> {
    const { network, nodes, random } = this.#components;
    const stored = this.#stored();
    if (stored === undefined || stored.record.secretDigest === null || stored.secret !== undefined) return;
    const digest = stored.record.secretDigest;
    const others = nodes.all().filter((node) => node !== nodes.self && nodes.isAlive(node));
    for (const node of shuffle(random, others)) {
      if (this.#reconciler.isStopped) return;
      // It may not have the password yet, or run an older version.
      const secret = await askPeer(
        network,
        node,
        secretMethod,
        { digest },
        { timeoutMs: SECRET_TIMEOUT_MS },
      ).catch(() => undefined);
      if (secret !== undefined && digestOfSecret(secret) === digest)
        return this.#accept({ ...stored, secret });
    }
    this.#reconciler.retryLater();
  }

  /** Ignores a record that has been overtaken meanwhile. */
  async #accept(next: Stored): Promise<void> {
    await this.#writes.run(async () => {
      const stored = this.#stored();
      if (stored === undefined || !isNewer(stored.record, next.record))
        await this.#file.set(CONNECTION, next);
    });
    this.#components.onChange();
  }
}

/** The digest breaks ties, so that all nodes choose the same record. */
function isNewer(one: ConnectionRecord, other: ConnectionRecord | undefined): boolean {
  if (other === undefined) return true;
  return one.version === other.version ? digestOf(one) > digestOf(other) : one.version > other.version;
}

function digestOf({ secretDigest, settings, version }: Omit<ConnectionRecord, "signature">): string {
  return hash("sha256", canonicalJson({ kind: "mqtt connection", secretDigest, settings, version }));
}

function digestOfSecret({ password, salt }: Secret): string {
  return hash("sha256", JSON.stringify([salt, password]));
}
