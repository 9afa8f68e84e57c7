import type { Feature, KnownNodes, MeshContext } from "@pi-controller/feature";
import type { Finding } from "@pi-controller/feature/problems";
import type { Clock } from "@pi-controller/runtime";
import type { OwnCertificateView, StorageProblem } from "@pi-controller/schema";
import { certificateFindings } from "./own-certificates.ts";
import { ownNode } from "./own-node.ts";
import { storageFinding, type Wear, wearProblems } from "./storage.ts";
import { VitalSigns } from "./vital-signs.ts";

export interface MachineProblemsContext extends Pick<MeshContext, "timeZone"> {
  readonly clock: Pick<Clock, "monotonic">;
  readonly nodes: Pick<KnownNodes, "nameOf" | "self">;
}

export interface MachineProblemsPorts {
  /** Why changes cannot be stored now; null if they can. */
  readonly storageProblem: () => StorageProblem | null;
  /** The certificates of the setting `tls-cert`. */
  readonly ownCertificates: () => readonly OwnCertificateView[];
  readonly wear: { current(): Promise<Wear> };
}

/** Reports what is wrong with this machine: its power supply, temperature, disk and certificate files. */
export function machineProblemsFeature(
  { clock, nodes, timeZone }: MachineProblemsContext,
  { ownCertificates, storageProblem, wear }: MachineProblemsPorts,
): Feature {
  const vitalSigns = new VitalSigns(clock);
  function current(): Finding[] {
    const node = ownNode(nodes);
    return [
      ...vitalSigns.findings(node),
      storageFinding(node, storageProblem()),
      ...ownCertificates().flatMap((each) => certificateFindings(node, each, timeZone())),
    ];
  }
  return {
    onMetricsSample: (sample) => vitalSigns.record(sample),
    problems: { current, onRequest: async () => wearProblems(ownNode(nodes), await wear.current()) },
  };
}
