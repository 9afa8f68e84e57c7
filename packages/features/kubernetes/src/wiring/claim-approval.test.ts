import { KubeError } from "@pi-controller/kube";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { allocatedClaim } from "../driver/claims.fixture.ts";
import { awaitApproval } from "./claim-approval.ts";
import { ALLOWED_DEVICES, PIN_BINDINGS } from "./kinds.ts";

interface Facts {
  /** The device that the pod's binding names, or the status with which the list of bindings fails. */
  readonly binding?: string | number;
  /** The controller's verdict, which arrives after the kubelet's request. */
  readonly verdict?: string;
}

/** @returns what pi-a says to a claim */
async function ask({ binding, verdict }: Facts): Promise<string> {
  const clock = new VirtualClock();
  const claim = allocatedClaim(1, "gpio17");
  const spec = {
    namespace: "default",
    kind: "Pod",
    name: "pod-1",
    podPatterns: ["^pod-1$"],
    wirings: [String(binding).split("/")[0]],
    devices: [binding],
  };
  const get = async <T>(path: string) => {
    if (!path.startsWith(PIN_BINDINGS))
      return { metadata: { annotations: { [ALLOWED_DEVICES]: verdict } } } as T;
    if (typeof binding === "number") throw new KubeError(binding, "refused");
    return { items: binding === undefined ? [] : [{ spec }] } as T;
  };
  const answer = awaitApproval({ clock, kube: { get } }, claim).then(
    () => "approved",
    (error: Error) => error.message,
  );
  await clock.advance(60_000);
  return answer;
}

it.each<[string, Facts]>([
  ["is bound to the node, without a controller", { binding: "pi-a/gpio17" }],
  ["is new, once the controller names the node", { verdict: "pi-a/gpio17" }],
  [
    "is bound elsewhere, once the controller adds the node",
    { binding: "pi-b/gpio17", verdict: "pi-a/gpio17" },
  ],
])("approves a workload that %s", async (_, facts) => {
  expect(await ask(facts)).toBe("approved");
});

it.each<[string, Facts, string]>([
  [
    "is bound elsewhere",
    { binding: "pi-b/gpio17" },
    "Pod pod-1 is bound to other pins, on the wiring of pi-b",
  ],
  ["is bound to another pin of the node", { binding: "pi-a/gpio18" }, "does not get pi-a/gpio17"],
  ["may choose a pin of the node, but has not been recorded", { verdict: "pi-a/*" }, "has not recorded"],
  ["may choose, but has not been recorded", { verdict: "*" }, "has not recorded"],
  ["has bindings that cannot be read", { binding: 403 }, "Could not read"],
])("refuses a workload that %s", async (_, facts, message) => {
  expect(await ask(facts)).toContain(message);
});
