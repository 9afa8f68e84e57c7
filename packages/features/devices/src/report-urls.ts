import { hash, randomBytes } from "node:crypto";
import { isIPv4 } from "node:net";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { type StateList, stateList } from "@pi-controller/feature/state";
import { answerRequest, askPeer, peerMethod } from "@pi-controller/mesh";
import { type CallContext, demand } from "@pi-controller/procedures";
import { Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type NodeId, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { CatalogEntry, DeviceCatalog } from "./catalog.ts";
import { type getReportUrl, type ReportedValues, reportValues } from "./contract/index.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import type { DevicesContext, ReportUrlPorts } from "./ports.ts";
import type { DeviceRecord, SavedKey } from "./records.ts";
import type { Revocations } from "./report-revocations.ts";
import { deviceNotFound, deviceTakesNoReports, KEYED_REPORT_METHOD } from "./states.ts";

interface Components extends ReportUrlPorts, DevicesContext {
  readonly catalog: Pick<DeviceCatalog, "entries">;
  /** Undefined on a node without devices. */
  readonly local: () => Pick<LocalDevices, "acceptReport" | "listed"> | undefined;
  readonly revocations: Revocations;
}

interface Placed {
  readonly name: string;
  readonly node: NodeId;
}

/** Short, because weather stations have little room for a path. */
const KEY_BYTES = 16;
const LAPSED = "The report URL no longer works, because it ended with its creator's access. Create a new one";

/** A key belongs to a device's id, so a later device of the same name does not inherit it. */
const keySchema = z.object({
  device: z.string(),
  sha256: z.string(),
  createdBy: z.string(),
  /** Null if the creator is not one of the mesh's own users. */
  userId: z.string().nullable(),
  createdAt: timestampSchema,
  /** When a restore gave it to that user. */
  adoptedAt: timestampSchema.optional(),
});
type Key = z.infer<typeof keySchema>;

export const reportKeysFormat = stateList(keySchema);

/** The node signs its copy, because any member can write to its document. */
const copySchema = keySchema.extend({ signature: z.base64url().max(256) });
type Copy = z.infer<typeof copySchema>;

/** In each node's document, by device id. It is a copy, from which a sensor's next node takes its key. */
export const keysCollection = defineCollection({
  name: "report-keys",
  backup: { part: "report-urls" },
  schema: copySchema,
});

/** Passes on a report for a sensor that has moved. Its new node checks the key itself. */
const keyedReportMethod = peerMethod({
  name: KEYED_REPORT_METHOD,
  input: z.object({ key: z.string().max(256), values: reportValues.input.shape.values }),
  output: z.null(),
});
const FORWARD_WITHIN_MS = 5_000;

/** The keys with which devices report to this node's sensors, or to those that it had. Only their hashes are stored. */
export class ReportUrls implements Service {
  readonly name = "report URLs";
  readonly revocations: Revocations;
  readonly #components: Components;
  readonly #file: StateList<Key>;
  readonly #erasing: Reconciler;
  readonly #subscriptions = new Subscriptions();

  constructor(components: Components) {
    this.#components = components;
    this.#file = components.state.open("reportKeys", reportKeysFormat);
    this.revocations = components.revocations;
    this.#erasing = new Reconciler(components, {
      pass: () => this.#eraseRevoked(),
      failureMessage: "Could not erase the keys of revoked report URLs",
    });
  }

  async start(): Promise<void> {
    const { store } = this.revocations;
    await store.log.adopt();
    this.#subscriptions.add(store.observe(() => this.#erasing.trigger()));
    this.#erasing.trigger();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#erasing.stop();
    await this.#erasing.settled();
  }

  async create(name: string, { beginChange, requester }: CallContext): Promise<{ url: string }> {
    const { apiUrls, now } = this.#components;
    demand(requester, { verb: "update", resource: "device-readings", name });
    const { id, settings } = this.#recordOf(name);
    if (settings.source !== "api") throw deviceTakesNoReports(this.#components.names.nameOf(name));
    const key = randomBytes(KEY_BYTES).toString("hex");
    // Revocations go by this time, so it has to rise whatever the clock says.
    const earlier = (await this.#read())
      .filter(({ device }) => device === id)
      .map(({ createdAt }) => Date.parse(createdAt));
    const lastMs = Math.max(this.revocations.latest(id)?.upToMs ?? 0, ...earlier);
    const stored = {
      device: id,
      sha256: hash("sha256", key),
      createdBy: requester.userName,
      userId: requester.userId,
      createdAt: new Date(Math.max(now(), lastMs + 1)).toISOString(),
    };
    beginChange?.();
    await this.#edit((keys) => [...keys.filter(({ device }) => device !== id), stored]);
    // Few such devices can resolve a name in .local, or use IPv6.
    const urls = apiUrls().map((url) => new URL(url));
    const best = urls.find(({ hostname }) => isIPv4(hostname)) ?? urls[0];
    return { url: `http://${best?.hostname ?? "localhost"}:${best?.port || 443}/report/${key}` };
  }

  /**
   * Gives a sensor without a key its saved one, and makes the caller the key's owner.
   *
   * @throws MeshError NOT_FOUND if that key is revoked
   */
  async adopt(
    name: string,
    saved: Pick<SavedKey, "createdAt" | "sha256">,
    { beginChange, requester }: CallContext,
  ): Promise<void> {
    demand(requester, { verb: "update", resource: "device-readings", name });
    const { id } = this.#recordOf(name);
    const owner = { device: id, createdBy: requester.userName, userId: requester.userId };
    beginChange?.();
    await this.#edit((keys) => {
      const current = this.#unrevoked(keys).find(({ device }) => device === id) ?? saved;
      const key = { ...current, ...owner, adoptedAt: new Date(this.#components.now()).toISOString() };
      if (this.revocations.covering(key))
        throw new MeshError("NOT_FOUND", `${this.#components.names.nameOf(name)} has no report URL`);
      return [...keys.filter(({ device }) => device !== id), key];
    });
  }

  /** The keys that the sensors' nodes have published, unless they are revoked. */
  published(): { readonly key: Key; readonly sensor: CatalogEntry; readonly hasLapsed: boolean }[] {
    return this.#components.catalog.entries().flatMap((sensor) => {
      const key = this.copyOf(sensor.record.id, sensor.node);
      if (key === undefined || this.revocations.covering(key)) return [];
      return { key, sensor, hasLapsed: this.#hasLapsed(key) };
    });
  }

  async status(name: string): Promise<z.infer<typeof getReportUrl.output>> {
    const { id } = this.#recordOf(name);
    const key = (await this.#read()).find(({ device }) => device === id);
    if (key === undefined) return { exists: false };
    const { createdAt, createdBy } = key;
    return { exists: true, createdBy, createdAt, ...(this.#hasLapsed(key) && { problem: LAPSED }) };
  }

  async revoke(name: string, { beginChange }: CallContext): Promise<void> {
    const { id } = this.#recordOf(name);
    if (!(await this.status(name)).exists)
      throw new MeshError("NOT_FOUND", `${this.#components.names.nameOf(name)} has no report URL`);
    beginChange?.();
    await this.#edit((keys) => keys.filter(({ device }) => device !== id));
  }

  /** For an old card, whose keys may have been revoked since. */
  async revokeAll(): Promise<void> {
    if ((await this.#read()).length > 0) await this.#edit(() => []);
  }

  /** See `DevicesFeature.acceptKeyedReport`. */
  async accept(key: string, readValues: () => Promise<ReportedValues>): Promise<void> {
    const { local, network } = this.#components;
    await this.#sensorOf(key);
    const values = await readValues();
    // The key may have been revoked while the body arrived.
    const { name, node } = await this.#sensorOf(key);
    if (node === network.self) await local()?.acceptReport(name, values);
    else await askPeer(network, node, keyedReportMethod, { key, values }, { timeoutMs: FORWARD_WITHIN_MS });
  }

  answerForwarded(payload: Uint8Array): Promise<Uint8Array> {
    return answerRequest(keyedReportMethod, payload, async ({ key, values }) => {
      const { name, node } = await this.#sensorOf(key);
      if (node !== this.#components.network.self) throw unknownKey();
      await this.#components.local()?.acceptReport(name, values);
      return null;
    });
  }

  /** Gives a sensor that has just arrived the key that it had on its former node, or none. @param from undefined if it is restored */
  async inherit(id: string, from: NodeId | undefined): Promise<void> {
    const key = from === undefined ? undefined : this.copyOf(id, from);
    if (key === undefined && (await this.#read()).every(({ device }) => device !== id)) return;
    await this.#edit((keys) => [
      ...keys.filter(({ device }) => device !== id),
      ...(key === undefined || this.revocations.covering(key) ? [] : [key]),
    ]);
  }

  /** Never rejects: the file is what counts. */
  async publish(): Promise<void> {
    const { documents, logger, signer } = this.#components;
    try {
      const keys = (await this.#read()).map((key) => ({
        ...key,
        signature: Buffer.from(signer.sign(signedBytesOf(key))).toString("base64url"),
      }));
      const published = documents.own.collection(keysCollection).all();
      const textOf = (list: readonly Copy[]) =>
        canonicalJson(Object.fromEntries(list.map((each) => [each.device, each])));
      if (textOf(keys) === textOf(published)) return;
      await documents.own.transact((transaction) => {
        for (const { device } of published) transaction.delete(keysCollection, device);
        for (const key of keys) transaction.put(keysCollection, key.device, key);
      });
    } catch (error) {
      logger.warn({ error }, "Could not publish the report URLs of this node's sensors");
    }
  }

  /** The key that a node has signed for a sensor. It may be revoked. */
  copyOf(id: string, node: NodeId): Key | undefined {
    const { documents, logger, signer } = this.#components;
    const copy = documents.node(node).collection(keysCollection).get(id);
    if (copy?.device !== id) return undefined;
    const { signature, ...key } = copy;
    if (signer.verify(node, signedBytesOf(key), Buffer.from(signature, "base64url"))) return key;
    logger.warn({ device: id, node }, "Ignoring the copy of a report key that its node did not sign");
    return undefined;
  }

  async #sensorOf(key: string): Promise<Placed> {
    const digest = hash("sha256", key);
    const found = (await this.#read()).find(({ sha256 }) => sha256 === digest);
    const sensor = found && this.#find(found.device);
    if (found === undefined || sensor === undefined) throw unknownKey();
    // A former node does not learn that the key has a new owner.
    if (sensor.node === this.#components.network.self && this.#hasLapsed(found))
      throw new MeshError("UNAUTHENTICATED", LAPSED);
    return sensor;
  }

  #find(id: string): Placed | undefined {
    const { catalog, network } = this.#components;
    const own = this.#records().find((record) => record.id === id);
    if (own !== undefined) return { name: own.name, node: network.self };
    return catalog.entries().find(({ record }) => record.id === id)?.info;
  }

  #hasLapsed({ createdAt, adoptedAt = createdAt, userId }: Key): boolean {
    return userId !== null && !this.#components.isInForce(userId, Date.parse(adoptedAt));
  }

  #records(): readonly DeviceRecord[] {
    return this.#components.local()?.listed() ?? [];
  }

  #recordOf(name: string): DeviceRecord {
    const record = this.#records().find((each) => each.name === name);
    if (record === undefined) throw deviceNotFound(name);
    return record;
  }

  async #read(): Promise<readonly Key[]> {
    await this.#file.load();
    return this.#unrevoked(this.#file.all());
  }

  #unrevoked(keys: readonly Key[]): readonly Key[] {
    return keys.filter((key) => this.revocations.covering(key) === undefined);
  }

  /** Also takes their copies out of the document, from which a new node or a backup would get them. */
  async #eraseRevoked(): Promise<void> {
    if ((await this.#read()).length === this.#file.all().length) return;
    await this.#file.update((keys) => this.#unrevoked(keys));
    await this.publish();
  }

  async #edit(change: (keys: readonly Key[]) => readonly Key[]): Promise<void> {
    await this.#file.update((keys) => change(keys.filter(({ device }) => this.#find(device) !== undefined)));
    await this.publish();
  }
}

/** The prefix separates these signatures from the node's other ones. */
function signedBytesOf(key: Key): Uint8Array {
  return Buffer.from(`pi-controller/report-key/1\n${canonicalJson(key)}`);
}

function unknownKey(): MeshError {
  return new MeshError("UNAUTHENTICATED", "No sensor of this node has this report URL");
}
