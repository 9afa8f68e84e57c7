import type { GpioMode } from "@pi-controller/hardware/schemas";
import { conflictOf, type Ledger, type PwmMethod, type ResourceRules } from "./ledger.ts";

/**
 * Makes `auto` of a PWM one of its methods, before `decide`: what the record then says stands for its whole life, over
 * restarts too, and its holder sees it. Hardware, unless another pin has or waits for the channel. Other modes come back as
 * they are.
 *
 * @throws MeshError as `ResourceRules.claims`
 */
export function settleMode(ledger: Ledger, rules: ResourceRules, resource: string, mode: GpioMode): GpioMode {
  if (mode.kind !== "pwm" || mode.method !== "auto") return mode;
  const methods = rules.pwmMethods(resource, mode);
  const [best, ...rest] = methods;
  if (best === undefined || rest.length === 0) return best === undefined ? mode : { ...mode, method: best };
  const claimsOf = (method: PwmMethod) => rules.claims(resource, { ...mode, method });
  // A reservation of the pin itself is in the way of each method, and leaves the channel together with the pin.
  const others = [...ledger.entries.values()].filter(({ claims }) =>
    methods.some((method) => conflictOf(claimsOf(method), claims) === undefined),
  );
  const free = methods.find((method) =>
    others.every(({ claims }) => conflictOf(claimsOf(method), claims) === undefined),
  );
  return { ...mode, method: free ?? best };
}
