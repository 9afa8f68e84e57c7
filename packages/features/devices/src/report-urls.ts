import { hash, randomBytes } from "node:crypto";
import { isIPv4 } from "node:net";
import { type StateList, stateList } from "@pi-controller/feature/state";
import { type CallContext, demand } from "@pi-controller/procedures";
import { MeshError, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { getReportUrl, ReportedValues } from "./contract/index.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import type { DevicesContext, ReportUrlPorts } from "./ports.ts";
import type { DeviceRecord } from "./records.ts";
import { deviceNotFound, deviceTakesNoReports } from "./states.ts";

interface Components extends ReportUrlPorts, Pick<DevicesContext, "state"> {
  /** Undefined on a node without devices. */
  readonly local: () => Pick<LocalDevices, "acceptReport" | "listed"> | undefined;
  readonly now: () => number;
}

/** Short, because weather stations have little room for a path. */
const KEY_BYTES = 16;
const LAPSED = "The report URL no longer works, because its creator is disabled or deleted";

/** A key belongs to a device's id, so a later device of the same name does not inherit it. */
const keySchema = z.object({
  device: z.string(),
  sha256: z.string(),
  createdBy: z.string(),
  /** Null if the creator is not one of the mesh's own users. */
  userId: z.string().nullable(),
  createdAt: timestampSchema,
});
type Key = z.infer<typeof keySchema>;

export const reportKeysFormat = stateList(keySchema);

/** The keys with which devices report to this node's sensors. Only their hashes are stored, and only on this node. */
export class ReportUrls {
  readonly #components: Components;
  readonly #file: StateList<Key>;

  constructor(components: Components) {
    this.#components = components;
    this.#file = components.state.open("reportKeys", reportKeysFormat);
  }

  async create(name: string, { beginChange, requester }: CallContext): Promise<{ url: string }> {
    const { apiUrls, now } = this.#components;
    demand(requester, { verb: "update", resource: "device-readings", name });
    const { id, settings } = this.#recordOf(name);
    if (settings.source !== "api") throw deviceTakesNoReports(name);
    const key = randomBytes(KEY_BYTES).toString("hex");
    const stored = {
      device: id,
      sha256: hash("sha256", key),
      createdBy: requester.userName,
      userId: requester.userId,
      createdAt: new Date(now()).toISOString(),
    };
    beginChange?.();
    await this.#edit((keys) => [...keys.filter(({ device }) => device !== id), stored]);
    // Few such devices can resolve a name in .local, or use IPv6.
    const urls = apiUrls().map((url) => new URL(url));
    const best = urls.find(({ hostname }) => isIPv4(hostname)) ?? urls[0];
    return { url: `http://${best?.hostname ?? "localhost"}:${best?.port || 443}/report/${key}` };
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
    if (!(await this.status(name)).exists) throw new MeshError("NOT_FOUND", `${name} has no report URL`);
    beginChange?.();
    await this.#edit((keys) => keys.filter(({ device }) => device !== id));
  }

  /** For an old card, whose keys may have been revoked since. */
  async revokeAll(): Promise<void> {
    if ((await this.#read()).length > 0) await this.#edit(() => []);
  }

  /** See `DevicesFeature.acceptKeyedReport`. */
  async accept(key: string, readValues: () => Promise<ReportedValues>): Promise<void> {
    await this.#sensorOf(key);
    const values = await readValues();
    // The key may have been revoked while the body arrived.
    await this.#components.local()?.acceptReport(await this.#sensorOf(key), values);
  }

  async #sensorOf(key: string): Promise<string> {
    const digest = hash("sha256", key);
    const found = (await this.#read()).find(({ sha256 }) => sha256 === digest);
    if (found !== undefined && this.#hasLapsed(found)) throw new MeshError("UNAUTHENTICATED", LAPSED);
    const record = this.#records().find(({ id }) => id === found?.device);
    if (record !== undefined) return record.name;
    throw new MeshError("UNAUTHENTICATED", "No sensor of this node has this report URL");
  }

  #hasLapsed({ userId }: Key): boolean {
    return userId !== null && !this.#components.isActiveUser(userId);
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
    return this.#file.all();
  }

  #edit(change: (keys: readonly Key[]) => readonly Key[]): Promise<void> {
    const isUsed = ({ device }: Key): boolean => this.#records().some(({ id }) => id === device);
    return this.#file.update((keys) => change(keys.filter(isUsed)));
  }
}
