import type { RootClientFactory } from "@pi-controller/hosts";
import type { CallContext } from "@pi-controller/procedures";
import { expect, it } from "vitest";
import { showProtection } from "./contract/index.ts";
import { type MachineContext, machineFeature } from "./index.ts";

it.each([true, false])(
  "reports in advance whether the machine can be changed (root helper: %s)",
  async (has) => {
    const protection = { available: true, protected: false, afterRestart: false, problem: null };
    const refuse = () => Promise.reject(new Error("nobody asked for that"));
    const { procedures = [] } = machineFeature({
      host: { reboot: refuse },
      rootClient: (() => ({
        systemProtection: async () => protection,
        protectSystem: refuse,
      })) as RootClientFactory,
      hasRoot: () => has,
      calls: { call: refuse },
      confirm: refuse,
    } as unknown as MachineContext);
    const show = procedures.find(({ definition }) => definition === showProtection);
    const shown = await show?.run({ id: "pi-a" }, {} as CallContext);
    const obstacle = expect.stringContaining("needs the root helper") as string;
    expect(shown).toEqual(has ? protection : { ...protection, obstacle });
  },
);
