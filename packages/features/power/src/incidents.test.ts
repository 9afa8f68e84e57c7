import { expect, it } from "vitest";
import { powerIncidentOf } from "./incidents.ts";
import { manifest } from "./manifest.ts";

it("makes an incident of a failed shutdown, but of no other power event", () => {
  const titles = Object.keys(manifest.events).flatMap(
    (type) => powerIncidentOf({ node: "id", type }, { nameOf: () => "shed" })?.title ?? [],
  );
  expect(titles).toEqual(["shed did not restart or shut down"]);
});
