import { KubeError } from "@pi-controller/kube";
import { expect, it } from "vitest";
import { refusalHealth } from "./apply-errors.ts";

it.each([
  [403, "exceeded quota: apps", "Degraded", "QuotaExceeded"],
  [403, "denied by a policy", "Degraded", "Forbidden"],
  [422, "spec.ports: Required value", "Degraded", "Invalid"],
  [500, "failed calling webhook", "Applying", "ApplyFailed"],
])("reports %i (%s) as %s with the reason %s", (status, message, state, reason) => {
  expect(refusalHealth("Service web", new KubeError(status, message))).toEqual({
    state,
    reason,
    message: `Service web: ${message}`,
  });
});

it.each([0, 401, 409, 429])("does not attribute status %i to the child", (status) => {
  const error = new KubeError(status, "try again");
  expect(() => refusalHealth("Service web", error)).toThrow(error);
});
