import { type CallContext, isAway } from "@pi-controller/procedures";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { NEEDS_PENDING } from "@pi-controller/schema/save-pending";
import type * as z from "zod";
import type { CatalogEntry } from "../catalog.ts";
import { createReportUrl, getReportUrl, revokeReportUrl, type SensorTarget } from "../contract/index.ts";
import type { DevicesContext } from "../ports.ts";
import type { ReportUrls } from "../report-urls.ts";

interface Components extends Pick<DevicesContext, "calls" | "logger" | "membership" | "now"> {
  readonly urls: Pick<ReportUrls, "copyOf" | "revocations">;
}

type Sensor = Pick<CatalogEntry, "node" | "record">;

/** Handles one sensor's report URL on the node that the user has called, which alone can sign a revocation. */
export class ReportUrlRequests {
  readonly #components: Components;
  readonly #sensor: Sensor;
  readonly #target: SensorTarget;

  constructor(components: Components, sensor: Sensor) {
    this.#components = components;
    this.#sensor = sensor;
    this.#target = { name: sensor.record.name, node: sensor.node };
  }

  create(call: CallContext): Promise<{ url: string }> {
    return this.#endingKey(call, () => this.#components.calls.call(createReportUrl, this.#target, call));
  }

  async status(call: CallContext): Promise<z.infer<typeof getReportUrl.output>> {
    const { calls, membership, urls } = this.#components;
    try {
      return await calls.call(getReportUrl, this.#target, call);
    } catch (error) {
      const key = this.#copyAfter(error);
      const since = urls.revocations.covering(key)?.savedAt;
      const nodeName = membership.nameOf(this.#sensor.node);
      const { createdAt, createdBy } = key;
      return {
        exists: true,
        createdAt,
        createdBy,
        ...(since !== undefined && { pendingRevocation: { nodeName, since } }),
      };
    }
  }

  /** @throws MeshError UNAVAILABLE if the sensor's node is down, unless the revocation may be pending */
  async revoke(allowPending: boolean, call: CallContext): Promise<void> {
    const { calls, now, urls } = this.#components;
    try {
      await this.#endingKey(call, () => calls.call(revokeReportUrl, this.#target, call));
    } catch (error) {
      const { createdAt } = this.#copyAfter(error);
      if (!allowPending) throw new MeshError("UNAVAILABLE", errorMessage(error), NEEDS_PENDING);
      // A node that is only cut off may have a newer key than its copy shows.
      await urls.revocations.add(this.#sensor.record, Math.max(now(), Date.parse(createdAt)), call);
      call.tell?.({ isPending: true });
    }
  }

  /** Runs a change that ends the current key, and then signs its revocation, so that no old copy can bring it back. */
  async #endingKey<Result>(call: CallContext, change: () => Promise<Result>): Promise<Result> {
    const { calls, logger, urls } = this.#components;
    const { node, record } = this.#sensor;
    // The user may lack the right to ask the node.
    const before = await calls
      .call(getReportUrl, this.#target, call)
      .catch(() => urls.copyOf(record.id, node));
    const result = await change();
    if (before?.createdAt === undefined) return result;
    // The node has erased the key, so a login that cannot sign still succeeds.
    await urls.revocations
      .add(record, Date.parse(before.createdAt), call)
      .catch((error: unknown) =>
        logger.warn({ error }, "Could not tell other nodes that a report URL is revoked"),
      );
    return result;
  }

  /** @throws the error of a call to the sensor's node, unless that node is down and has published a key */
  #copyAfter(error: unknown): NonNullable<ReturnType<ReportUrls["copyOf"]>> {
    const { membership, urls } = this.#components;
    const { node, record } = this.#sensor;
    const key = isAway(error, membership.stateOf(node)) ? urls.copyOf(record.id, node) : undefined;
    if (key === undefined) throw error;
    return key;
  }
}
