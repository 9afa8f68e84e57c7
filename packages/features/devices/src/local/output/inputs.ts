import { Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import type { Demands } from "../../demands.ts";
import type { DevicesContext } from "../../ports.ts";
import type { Intent } from "./intent.ts";
import type { Passes } from "./passes.ts";

interface Components extends Pick<DevicesContext, "names"> {
  readonly demands: Pick<Demands, "follow">;
}

/** Requests a pass of an output for each demand of a rule, and for each rename. */
export function followInputs(
  { demands, names }: Components,
  output: string,
  intent: Pick<Intent, "setDemand">,
  passes: Pick<Passes, "request">,
): Unsubscribe {
  const subscriptions = new Subscriptions();
  subscriptions.add(
    demands.follow(output, (rule, demand) => {
      intent.setDemand(rule, demand);
      passes.request();
    }),
    // The output's reason may name a thermostat or another output. That pass finds nothing to write.
    names.observe(() => passes.request()),
  );
  return () => subscriptions.end();
}
