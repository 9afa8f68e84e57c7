import type { Caller } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { jobSpecSchema } from "../contract/index.ts";
import { wouldReplace } from "./replacement.ts";

it.each([
  { service: true, existing: "service", replaces: true },
  { service: true, existing: "once", replaces: false },
  { service: true, existing: undefined, replaces: false },
  { service: false, existing: "service", replaces: false },
])("detects whether a job would replace an existing one: %j", async ({ existing, replaces, service }) => {
  const call = async (_definition: { readonly name: string }) => {
    if (existing === undefined) throw new MeshError("NOT_FOUND", "Job svc not found");
    return { kind: existing };
  };
  const spec = jobSpecSchema.parse({ name: "svc", command: ["date"], placement: { kind: "all" }, service });
  expect(await wouldReplace({ call } as Caller, spec)).toBe(replaces);
});
