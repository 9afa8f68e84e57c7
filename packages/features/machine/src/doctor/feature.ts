import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { DoctorFinding } from "@pi-controller/feature/doctor";
import type { GuardTrial } from "@pi-controller/hardware";
import { type CallContext, implement } from "@pi-controller/procedures";
import { type CertificateNeed, MeshError, type OwnCertificateView } from "@pi-controller/schema";
import { diagnoseNode, listOwnCertificates, testPins } from "../contract/index.ts";
import { machineActions } from "../root/index.ts";
import type { PeerSetup } from "./examine.ts";
import type { TestPins } from "./jumper-test.ts";

export interface DoctorPorts {
  readonly setup: PeerSetup;
  /** The TCP ports on which this peer listens. */
  readonly ports: () => readonly number[];
  /** This node's pins, reserved on behalf of the caller. */
  readonly pins: (context: CallContext) => Promise<TestPins>;
  /** Other features' checks, by name. Each resolves to undefined on a node that does not use its feature. */
  readonly featureChecks: Readonly<Record<string, () => Promise<DoctorFinding | undefined>>>;
  readonly certificateNeed: () => CertificateNeed | undefined;
  readonly ownCertificates: () => OwnCertificateView[];
  /** Trips the output guard once; undefined on a node without pins. */
  readonly testGuard: () => Promise<GuardTrial | undefined>;
}

/** Checks a node. The checks are loaded on first use. */
export function doctorFeature(
  { clock, hasRoot, isSimulated, nodes, rootClient, roster }: FeatureContext,
  { certificateNeed, featureChecks, ownCertificates, pins, ports, setup, testGuard }: DoctorPorts,
): Feature {
  const procedures = [
    implement(diagnoseNode, async () => {
      const { checkGuard, checkMeshCertificate, checkOwnCertificates, diagnose, examineMachine } =
        await import("./index.ts");
      const { board, machines, metrics } = roster.get(nodes.self).value;
      if (!board) throw new MeshError("UNAVAILABLE", "This node has not detected its board yet");
      const machine = await examineMachine(setup, {
        board,
        sample: metrics.value,
        nowMs: clock.now(),
        host: rootClient(machineActions),
        hasRootHelper: hasRoot(),
        isCopied: machines !== undefined,
        isRunning: true,
        ports: ports(),
        user: undefined,
      });
      const [diagnosis, guard] = await Promise.all([
        diagnose(machine, featureChecks),
        checkGuard(machine, testGuard),
      ]);
      return {
        ...diagnosis,
        checks: [
          ...diagnosis.checks,
          ...checkOwnCertificates(ownCertificates()),
          checkMeshCertificate(certificateNeed()),
          guard,
        ],
      };
    }),
    implement(listOwnCertificates, () => ({ items: ownCertificates() })),
    implement(testPins, async (jumper, context) => {
      const { jumperTest } = await import("./jumper-test.ts");
      return { simulated: isSimulated, checks: await jumperTest(await pins(context), jumper) };
    }),
  ];
  return { procedures };
}
