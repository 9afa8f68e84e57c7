import type { Feature, FeatureContext } from "@pi-controller/feature";
import { type CallContext, implement } from "@pi-controller/procedures";
import { diagnoseNode, testPins } from "../contract/index.ts";
import type { ExaminedMachine } from "./examined-machine.ts";
import type { TestPins } from "./jumper-test.ts";

export interface DoctorPorts {
  readonly machine: () => Promise<ExaminedMachine>;
  /** This node's pins, reserved on behalf of the caller. */
  readonly pins: (context: CallContext) => Promise<TestPins>;
}

/** Checks a node. The checks are loaded on first use. */
export function doctorFeature(
  { isSimulated }: Pick<FeatureContext, "isSimulated">,
  { machine, pins }: DoctorPorts,
): Feature {
  const procedures = [
    implement(diagnoseNode, async () => {
      const { diagnose } = await import("./diagnose.ts");
      return diagnose(await machine());
    }),
    implement(testPins, async (jumper, context) => {
      const { jumperTest } = await import("./jumper-test.ts");
      return { simulated: isSimulated, checks: await jumperTest(await pins(context), jumper) };
    }),
  ];
  return { procedures };
}
