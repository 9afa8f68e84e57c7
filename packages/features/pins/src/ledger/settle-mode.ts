import type { GpioMode } from "@pi-controller/hardware/schemas";
import { conflictOf, type Ledger, type PwmMethod, type ResourceRules } from "./ledger.ts";

/**
 * Resolves the PWM method `auto` before `decide`. The result is recorded, visible to the holder, and fixed until the
 * mode is changed, across restarts too. Prefers hardware, unless another pin holds or is queued for the channel.
 * Other modes are returned unchanged.
 *
 * @throws MeshError as `ResourceRules.claims`
 */
export function settleMode(ledger: Ledger, rules: ResourceRules, resource: string, mode: GpioMode): GpioMode {
  if (mode.kind !== "pwm" || mode.method !== "auto") return mode;
  const methods = rules.pwmMethods(resource, mode);
  const [best, ...rest] = methods;
  if (best === undefined || rest.length === 0) return best === undefined ? mode : { ...mode, method: best };
  const claimsOf = (method: PwmMethod) => rules.claims(resource, { ...mode, method });
  // Ignore reservations of the pin itself: they block every method, and free the channel along with the pin.
  const others = [...ledger.entries.values()].filter(({ claims }) =>
    methods.some((method) => conflictOf(claimsOf(method), claims) === undefined),
  );
  const free = methods.find((method) =>
    others.every(({ claims }) => conflictOf(claimsOf(method), claims) === undefined),
  );
  return { ...mode, method: free ?? best };
}
