import { fieldError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { withoutDirect } from "./direct-jobs.ts";

const request = { command: ["true"], direct: true };
const refusalOf = (field: string): Error => fieldError("Invalid job", field, "in any words");

it("replaces a refused direct job with one that is not rescheduled", () => {
  expect(withoutDirect(request, refusalOf("direct"))).toEqual({ command: ["true"], reschedule: false });
});

it.each([{ service: true }, { schedule: { cron: "@daily" } }])(
  "lets the refusal of a direct job with %j stand",
  (fields) => {
    expect(withoutDirect({ ...request, ...fields }, refusalOf("direct"))).toBeUndefined();
  },
);

it("lets the refusal of another field stand", () => {
  expect(withoutDirect(request, refusalOf("command"))).toBeUndefined();
});
