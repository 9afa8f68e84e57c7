import type { Sensors } from "@pi-controller/device-model";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { implement } from "@pi-controller/procedures";
import { listChips, scanSensors } from "./contract/index.ts";
import type { SensorDriver } from "./driver.ts";
import type { manifest } from "./manifest.ts";
import type { SensorsPorts } from "./ports.ts";

export type SensorsContext = Pick<
  FeatureContext<typeof manifest>,
  "clock" | "isSimulated" | "logger" | "paths" | "random" | "rootClient"
>;

export interface SensorsFeature extends Feature {
  readonly sensors: Sensors;
}

/** This node's sensor chips. Their code is loaded when the first one is used. */
export function sensorsFeature(context: SensorsContext, ports: SensorsPorts): SensorsFeature {
  const service = new LazyService("sensors", async () => {
    const { NodeSensors } = await import("./node-sensors.ts");
    return new NodeSensors(await createDriver(context, ports), context.logger);
  });
  return {
    // Devices open their sensors while they start, which may be before the ordinary services do.
    earlyServices: [service],
    sensors: {
      describe: async (source) => (await service.load()).describe(source),
      open: async (source) => (await service.load()).open(source),
    },
    procedures: [
      implement(listChips, async () => {
        const [{ chipOf }, { chipRows }] = await Promise.all([
          import("./chips/describe.ts"),
          import("./chips/table.ts"),
        ]);
        return { items: chipRows.map(chipOf) };
      }),
      implement(scanSensors, async ({ oneWireGpio }, call) => (await service.load()).scan(oneWireGpio, call)),
    ],
  };
}

async function createDriver(context: SensorsContext, ports: SensorsPorts): Promise<SensorDriver> {
  if (context.isSimulated) {
    const { simulatedDriver } = await import("./simulated/simulated-driver.ts");
    return simulatedDriver(context.clock, context.paths.simulation);
  }
  const [{ LinuxDriver }, { sensorActions }] = await Promise.all([
    import("./linux/linux-driver.ts"),
    import("./root/index.ts"),
  ]);
  const { clock, random, rootClient } = context;
  return new LinuxDriver({ ...ports, clock, random, root: rootClient(sensorActions) });
}
