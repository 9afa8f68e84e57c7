import {
  type Difference,
  isBeingReplaced,
  type PartComparison,
  type PartRestoreRequest,
} from "@pi-controller/feature/backup";
import type { NodeId } from "@pi-controller/schema";
import type { DeviceCatalog } from "./catalog.ts";
import { adoptKeyAtOwner } from "./owner-procedures.ts";
import type { DevicesContext } from "./ports.ts";
import type { SavedKey } from "./records.ts";
import type { ReportUrls } from "./report-urls.ts";

interface Components extends Pick<DevicesContext, "calls"> {
  readonly catalog: Pick<DeviceCatalog, "entries">;
  readonly urls: Pick<ReportUrls, "published" | "revocations">;
}

/** Keeps report URLs working when their card is gone. */
export class ReportUrlRecovery {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
  }

  /** Leaves out those that have stopped after a theft, because whoever restores a key becomes its owner. @param node undefined for all */
  toSave(node?: NodeId): SavedKey[] {
    return this.#components.urls
      .published()
      .filter(({ hasLapsed, sensor }) => !hasLapsed && (node ?? sensor.node) === sensor.node)
      .map(({ key: { createdAt, device, sha256 }, sensor }) => ({
        device,
        name: sensor.record.name,
        sha256,
        createdAt,
      }));
  }

  /** A published key replaces its sensor's earlier one, even if it has stopped after a theft. */
  ofNode(node: NodeId, earlier: readonly SavedKey[]): SavedKey[] {
    const published = this.#components.urls.published().filter(({ sensor }) => sensor.node === node);
    const others = earlier.filter(({ device }) => published.every(({ key }) => key.device !== device));
    return [...this.toSave(node), ...others];
  }

  /** A key that was revoked or replaced since does not come back. */
  compare(saved: readonly SavedKey[], request: PartRestoreRequest): PartComparison {
    const { catalog, urls } = this.#components;
    const { calls, context } = request;
    const staying = urls.published().filter(({ sensor }) => !isBeingReplaced(sensor.node, request));
    const differences = saved
      .filter(
        (each) => !urls.revocations.covering(each) && staying.every(({ key }) => key.device !== each.device),
      )
      .map(({ createdAt, device, name, sha256 }): Difference => {
        const change = "Accept reports at its former URL again";
        const sensor = catalog.entries().find(({ record }) => record.id === device);
        if (sensor === undefined)
          return {
            name,
            change,
            problem: "Restore its sensor first. If you have added that again, create a new URL",
          };
        const input = { name: sensor.record.name, node: sensor.node, saved: { createdAt, sha256 } };
        return { name, change, apply: () => calls.call(adoptKeyAtOwner, input, context) };
      });
    return { names: saved.map(({ name }) => name), differences };
  }
}
